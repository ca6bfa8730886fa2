import { setTimeout as sleep } from 'node:timers/promises'
import { describe, expect, test } from 'vitest'
import { seededRandom } from '../../support/model/random.ts'
import { RUNS_ALL_VARIANTS, variant, variants } from '../../support/variants.ts'
import { describeInChromium } from '../chromium.ts'
import { MAX_ROWS, RELOADS, startBoard } from './board.ts'
import { gate } from './site.ts'

const RANGE = process.env['RESPCAST_FUZZ_SEEDS'] ?? (RUNS_ALL_VARIANTS ? '1..2' : '1')
const [FIRST, LAST] = RANGE.split('..').map(Number)
const SEEDS = Array.from({ length: (LAST ?? FIRST) - FIRST + 1 }, (_, at) => FIRST + at)
const SWAPS = ['innerHTML', 'outerHTML']

/** Longer than any view takes, and than the first wait before a repeat. */
const SILENCE_MS = 1_100

/** Waits until the page has sent no request for a while, and then shows the database and is live. */
async function assertConverges(site) {
  const state = async () => {
    const before = site.requests.length
    await sleep(SILENCE_MS)
    return {
      rows: await site.shown(),
      notLive: await site.page.locator('respcast-channel:not([status=live])').count(),
      requests: site.requests.slice(before).map(({ url }) => url),
    }
  }
  await expect
    .poll(state, { timeout: 20_000, interval: 1 })
    .toEqual({ rows: site.stored(), notLive: 0, requests: [] })
}

describeInChromium('a page with <respcast-channel>', (browser) => {
  describe.each(Object.keys(RELOADS))('that reloads with %s', (way) => {
    variant.each(SWAPS)('falls silent with live rows in a live list, for %s', async (swap) => {
      const layout = { isNested: true, listSwap: swap, rowSwap: swap }
      const site = await startBoard(browser(), way, layout)
      await site.open()
      await site.save(2)
      await assertConverges(site)
      expect(site.requests.filter(({ query }) => query)).toEqual([])
    })

    test.each(SEEDS)('equals the database, and falls silent: seed %i', async (seed) => {
      const random = seededRandom(seed * 10 + Object.keys(RELOADS).indexOf(way))
      const pick = (items) => items[Math.floor(random() * items.length)]
      const site = await startBoard(browser(), way, {
        isNested: random() < 0.75,
        listSwap: pick(SWAPS),
        rowSwap: pick(SWAPS),
        refreshMethod: pick(['replace', 'morph']),
      })
      const delays = seededRandom(seed)
      site.delay = () => sleep(delays() < 0.5 ? 0 : delays() * 400)
      const anyRow = () => 1 + Math.floor(random() * MAX_ROWS)
      const sockets = new Set()
      site.server.on('upgrade', (_request, socket) => sockets.add(socket))
      const save = () => site.save(anyRow())
      const actions = [
        ...Array.from({ length: 5 }, () => save),
        () => site.remove(anyRow()),
        () => site.visit(pick(['/', '/other'])),
        async () => {
          await Promise.all([site.page.waitForResponse('**/empty'), site.visit('/empty')])
          await sleep(100)
          await site.visit('/')
        },
        () => sockets.forEach((socket) => socket.destroy()),
        () => site.respcast.recheckChannel(`team:${pick(['list', anyRow()])}`),
        () => ((site.isDown = true), void sleep(300).then(() => (site.isDown = false))),
      ]
      await site.open()
      // A later change often repairs the page, so it is compared after each short burst.
      for (let burst = 0; burst < 2; burst++) {
        for (let step = 0; step < 7; step++) {
          await pick(actions)()
          await sleep(random() < 0.4 ? 0 : random() * 250)
        }
        await assertConverges(site)
      }
    })
  })

  describe.each(variants(['Turbo', 'its own fetch']))('that reloads with %s', (way) => {
    test('shows a change that the view has missed, while Turbo Drive previews its cache', async () => {
      const site = await startBoard(browser(), way, {})
      await site.open()
      await site.assertStatus('live')
      await site.visit('/empty')
      await site.page.waitForSelector('respcast-channel', { state: 'detached' })
      const slow = gate()
      site.delay = (url) => url === '/' && (site.values.set(1, 7), slow.pass())
      await site.visit('/')
      await expect.poll(site.shown).toContain('1=7')
      expect(await site.page.getAttribute('html', 'data-turbo-preview')).not.toBeNull()
      slow.open()
      await assertConverges(site)
    })

    test.each(['replace', 'morph'])(
      'shows a change that overtakes a slow refresh that must %s',
      async (refreshMethod) => {
        // With a history rule, the channel would resume after the recheck, without a reload.
        const site = await startBoard(browser(), way, { refreshMethod, hasSenders: false })
        await site.open()
        await expect.poll(() => site.count('/part/list')).toBe(1)
        const slow = gate()
        site.delay = (url) => url === '/' && slow.pass()
        await site.visit('/')
        await slow.reached
        site.values.set(1, 7)
        await site.respcast.recheckChannel('team:list')
        await expect.poll(site.shown).toContain('1=7')
        slow.open()
        await assertConverges(site)
      },
    )
  })
})
