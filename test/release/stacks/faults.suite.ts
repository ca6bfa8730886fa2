import { expect, test } from 'vitest'
import { PATIENCE } from './application.ts'
import type { useApplication } from './tabs.ts'

/** Registers the tests that a page which says `live` equals the database, once a fault has ended. */
export function describeFaults({ stack, deploy, open }: ReturnType<typeof useApplication>) {
  async function openLive(user = 'ann') {
    const { server, database } = await deploy()
    const tab = await open(server, user)
    // A message shows that the first load is over, so that it cannot hide the fault.
    await tab.expectLive(['first'])
    await server.control('add=second')
    await tab.expectLive(['first', 'second'])
    return { server, database, tab }
  }

  test('a row that is stored during a clean restart appears', async () => {
    const { server, database, tab } = await openLive()
    await tab.page.evaluate('window.isSamePage = true')
    await server.stop('SIGTERM')
    database.add('unpublished')
    server.launch()
    await tab.expectLive(['first', 'second', 'unpublished'])
    expect(await tab.page.evaluate('window.isSamePage')).toBe(true)
  })

  test('a load that fails after a deploy is repeated, and the page is not live until then', async () => {
    const { server, database, tab } = await openLive()
    const [repeated, checked] = [Promise.withResolvers(), Promise.withResolvers()]
    let requests = 0
    await tab.page.route('**/api/orders/**', async (route) => {
      if (++requests <= (stack.attempts ?? 1))
        return route.fulfill({ status: 502, json: { message: 'Bad gateway' } })
      repeated.resolve()
      await checked.promise
      await route.continue()
    })
    await server.stop('SIGTERM')
    for (const title of ['third', 'fourth', 'fifth']) database.add(title)
    server.launch()

    await repeated.promise
    expect(await tab.status()).not.toBe('live')
    expect(await tab.rows()).toEqual(['first', 'second'])
    checked.resolve()
    await tab.expectLive(['first', 'second', 'third', 'fourth', 'fifth'])
  })

  test('concurrent updates of a row that publish in reverse order leave the last commit', async () => {
    const { server, database, tab } = await openLive()
    const updates = []
    for (const title of ['a', 'b', 'c', 'd']) {
      const publish = database.hold(title)
      updates.push({ publish, published: server.control(`update=1&title=${title}`) })
      await expect.poll(() => database.titles(), PATIENCE).toEqual([title, 'second'])
    }
    for (const { publish, published } of updates.toReversed()) {
      publish()
      await published
    }
    await tab.expectLive(['d', 'second'])
    // The page has taken all four messages when it shows the next row.
    await server.control('add=third')
    await tab.expectLive(['d', 'second', 'third'])
  })

  test('a member who is removed and added again sees the current list', async () => {
    const { server, database, tab } = await openLive('bob')
    const notices = () => tab.page.getByText(/denied|do not have access/i).count()
    await server.control('remove=bob')
    await expect.poll(notices, PATIENCE).toBe(1)
    await tab.expectRows()
    await server.control('add=meanwhile')
    database.readmit('bob')
    await server.control('recheck=bob')
    await tab.expectLive(['first', 'second', 'meanwhile'])
    expect(await notices()).toBe(0)
    // Only the recipes of the full-stack guide list viewers.
    if (stack.section) await tab.expectViewers('bob')
  })
}
