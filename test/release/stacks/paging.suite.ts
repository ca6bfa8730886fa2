import { setTimeout as sleep } from 'node:timers/promises'
import { expect, test } from 'vitest'
import { screenshot } from '../../browser/example.ts'
import { PATIENCE } from './application.ts'
import type { useApplication } from './tabs.ts'

const QUERY_MS = 300
const BUSY = { changes: 200, intervalMs: 100 }
/** The pause outlasts the interval between two loads. */
const SINGLE = { changes: 10, pauseMs: 1200 }

/** Notes each frame that shows other rows or another query than the one before. */
const RECORD_FRAMES = `{
  window.painted = []
  const note = () => {
    const rows = Array.from(document.querySelectorAll('li'), (row) => row.textContent)
    const frame = { rows, search: location.search }
    const { atMs, ...last } = painted.at(-1) ?? {}
    if (JSON.stringify(frame) !== JSON.stringify(last)) painted.push({ ...frame, atMs: Date.now() })
  }
  note()
  new MutationObserver(() => requestAnimationFrame(note))
    .observe(document.body, { subtree: true, childList: true, characterData: true })
}`

/** Registers the tests of a recipe with a filter and paging. @returns A function that opens its list of 60 orders. */
export function describePaging({ stack, deploy, open }: ReturnType<typeof useApplication>) {
  async function openList(variables = {}) {
    const { server, database } = await deploy(variables)
    database.fill()
    const tab = await open(server, 'ann')
    const expectPage = (status, page) => tab.expectLive(database.titles(status, page))
    /** Changes a row that is shown, and waits for it. No load is left in flight then. */
    async function rename(id, title, status = 'all', page = 1) {
      await server.control(`update=${id}&title=${title}`)
      await expectPage(status, page)
    }
    /** Holds the responses to a query, and waits until `cause` has made it read its rows. @returns Releases them. */
    async function holdQuery(query, cause) {
      const [before, release] = [database.queries().length, database.hold(query)]
      await cause()
      await expect.poll(() => database.queries().slice(before), PATIENCE).toContain(query)
      return release
    }
    await expectPage('all', 1)
    await rename(1, 'order 1')
    const frames = () => tab.page.evaluate('painted')
    return { server, database, tab, expectPage, rename, holdQuery, frames }
  }

  test('a filtered page follows rows that change, leave it and move into it', async () => {
    const { server, tab, expectPage, rename } = await openList()
    await tab.click('Open')
    await expectPage('open', 1)
    await tab.click('Next')
    await expectPage('open', 2)
    await rename(25, 'renamed', 'open', 2)
    for (const change of ['update=23&status=paid', 'update=2&status=open']) {
      await server.control(change)
      await expectPage('open', 2)
    }
    await tab.page.goBack()
    await expectPage('open', 1)
    await tab.page.goForward()
    await expectPage('open', 2)
    await tab.page.reload()
    await rename(25, 'reloaded', 'open', 2)
    expect(tab.complaints).toEqual([])
  })

  test('a row that is stored without a publish appears, while the page stays live', async ({
    annotate,
  }) => {
    const { database, tab, expectPage } = await openList()
    const name = stack.name.replace(' ', '-')
    await screenshot(tab.page, `unpublished-before-${name}`)
    const statuses = new Set()
    const startMs = Date.now()
    database.rename(3, 'changed without a publish')
    const rows = async () => (statuses.add(await tab.status()), tab.rows())
    await expect.poll(rows, PATIENCE).toContain('changed without a publish')
    await annotate(`${stack.name} shows an unpublished change after ${Date.now() - startMs} ms`)
    await expectPage('all', 1)
    await screenshot(tab.page, `unpublished-after-${name}`)
    expect([[...statuses], tab.complaints]).toEqual([['live'], []])
  })

  test("a change that overtakes a navigation's load appears", async () => {
    const { server, tab, expectPage, holdQuery } = await openList()
    const release = await holdQuery('all-2', () => tab.click('Next'))
    await server.control('update=12&title=overtaking')
    // Time for the message's own load, which in SvelteKit is still for the first page.
    await sleep(SINGLE.pauseMs)
    release()
    await expectPage('all', 2)
    expect(await tab.rows()).toContain('overtaking')
  })

  test('a late response never shows its rows under another query', async () => {
    const { server, database, tab, expectPage, rename, holdQuery, frames } = await openList()
    const release = await holdQuery('all-1', () => server.control('update=2&title=late'))
    await tab.page.evaluate(RECORD_FRAMES)
    const answered = new Promise((resolve) => {
      for (const end of ['requestfinished', 'requestfailed'])
        tab.page.on(
          end,
          (each) => /api\/orders.*page=1|api\/orders\/acme$/.test(each.url()) && resolve(end),
        )
    })
    await tab.click('Next')
    await tab.page.waitForURL(/page=2/)
    const second = database.titles('all', 2)
    // The next load waits, so that wrong rows would stay for long enough to be painted.
    await expect.poll(tab.rows, PATIENCE).not.toContain('order 1')
    const releaseNext = database.hold('all-2')
    release()
    await answered
    await sleep(200)
    releaseNext()
    await expectPage('all', 2)
    const shown = (await frames()).filter(({ search }) => search.includes('page=2'))
    expect(new Set(shown.flatMap(({ rows }) => rows))).toEqual(new Set(second))
    await rename(12, 'next', 'all', 2)
  })

  test('the list repaints during ten changes a second, and ends equal to the database', async ({
    annotate,
  }) => {
    const { server, database, tab, expectPage, frames } = await openList({ QUERY_MS })
    await tab.click('Open')
    await expectPage('open', 1)
    await tab.click('Next')
    await expectPage('open', 2)
    await sleep(SINGLE.pauseMs)
    await tab.page.evaluate(RECORD_FRAMES)

    const queriesBefore = database.queries().length
    const startMs = Date.now()
    for (let at = 0; at < BUSY.changes; at++) {
      await server.control(`update=${21 + 2 * (at % 10)}&title=change ${at + 1}`)
      await sleep(Math.max(0, startMs + (at + 1) * BUSY.intervalMs - Date.now()))
    }
    const endMs = Date.now()
    const queries = database.queries().length - queriesBefore
    await expectPage('open', 2)
    const repaints = (await frames())
      .map(({ atMs }) => atMs)
      .filter((atMs) => atMs > startMs && atMs < endMs)
    expect(repaints.length).toBeGreaterThan(1)
    await screenshot(tab.page, `busy-${stack.name.replace(' ', '-')}`)

    const extraMs = []
    for (let at = 0; at < SINGLE.changes; at++) {
      await sleep(SINGLE.pauseMs)
      const title = `single ${at + 1}`
      const publishedMs = await server.control(`update=21&title=${title}`)
      const frame = async () => (await frames()).find(({ rows }) => rows.includes(title))
      // Later, so that polling does not compete with the load.
      await sleep(2 * QUERY_MS)
      await expect.poll(frame, PATIENCE).toBeDefined()
      extraMs.push((await frame()).atMs - publishedMs - QUERY_MS)
    }
    await expectPage('open', 2)

    const times = [startMs, ...repaints, endMs]
    const longestMs = Math.max(...times.slice(1).map((atMs, at) => atMs - times[at]))
    const perSecond = (count) => ((count * 1000) / (endMs - startMs)).toFixed(2)
    extraMs.sort((a, b) => a - b)
    const medianMs = (extraMs[SINGLE.changes / 2 - 1] + extraMs[SINGLE.changes / 2]) / 2
    await annotate(
      `${stack.name}, with a query of ${QUERY_MS} ms and ${perSecond(BUSY.changes)} changes a second: ` +
        `at most ${longestMs} ms between repaints, and ${perSecond(queries)} queries a second. ` +
        `A single change takes ${medianMs} ms longer than the query (median), and at most ${extraMs.at(-1)} ms.`,
    )
  })

  return openList
}

/** Registers the tests of a recipe whose page, and not its router, loads the rows of a new query. */
export function describeOwnQueries(openList: ReturnType<typeof describePaging>) {
  test('a query for the next page that fails is repeated, and the page is not live until then', async () => {
    const { tab, expectPage } = await openList()
    let failures = 0
    await tab.page.route('**/api/orders/**', (route) => (failures++, route.abort()))
    await tab.click('Next')
    await expect.poll(() => failures, PATIENCE).toBeGreaterThan(2)
    expect(await tab.status()).not.toBe('live')
    expect(await tab.rows()).toEqual([])
    await tab.page.unrouteAll({ behavior: 'wait' })
    await expectPage('all', 2)
  })

  test('a query that changes during a denial is loaded when that ends', async () => {
    const { server, database, tab, expectPage } = await openList()
    await tab.click('Next')
    await expectPage('all', 2)
    await server.control('remove=ann')
    await tab.page.getByRole('alert').filter({ hasText: 'access' }).waitFor()
    await tab.page.goBack()
    database.readmit('ann')
    await server.control('recheck=ann')
    await expectPage('all', 1)
    expect(await tab.rows()).toContain('order 1')
  })
}
