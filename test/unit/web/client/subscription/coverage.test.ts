import { describe, expect, onTestFinished, test, vi } from 'vitest'
import { subscriptionGroup } from '../../../../../web/bindings/store/index.ts'
import { environmentOf } from '../../../../../web/client/browser-environment.ts'
import { connected, pass, WAYS } from '../../../../support/client/loads-bed.ts'
import { seededRandom } from '../../../../support/model/random.ts'

/** A page with a list that has loaded once. `rows` is the version of the database. */
async function start(way, options = {}, seed = 1) {
  const page = { rows: 0, shown: -1, queryMs: 300, isHidden: false, startsMs: [], statuses: [] }
  const { server, client } = connected({
    random: seededRandom(seed),
    isHidden: () => page.isHidden,
    onWake: (wake) => ((page.wake = wake), () => {}),
  })
  const view = WAYS[way](client, {
    async onChange() {
      const read = page.rows
      page.startsMs.push(Date.now())
      await new Promise((resolve) => setTimeout(resolve, page.queryMs))
      page.shown = read
    },
    onStatus: (status) => page.statuses.at(-1) === status || page.statuses.push(status),
    ...options,
  })
  await pass(2000)
  page.startsMs = []
  page.statuses = ['live']
  return Object.assign(page, {
    ...view,
    server,
    client,
    status: () => view.state().status,
    change: () => (page.rows++, server.publish('a', '1')),
    show: () => ((page.isHidden = false), page.wake()),
  })
}

describe.each(Object.keys(WAYS))('after a message, a %s', (way) => {
  test('is pending from 5 s until a slow load has succeeded', async () => {
    const page = await start(way)
    page.queryMs = 20_000
    page.change()
    await pass(4900)
    expect(page.status()).toBe('live')
    await pass(200)
    expect(page.status()).toBe('pending')
    await pass(15_000)
    expect([page.status(), page.shown]).toEqual(['live', 1])
  })

  test('loads within 10 s while it is hidden, and then at most every 30 s', async () => {
    const page = await start(way)
    page.isHidden = true
    page.change()
    await pass(10_000)
    expect([page.shown, page.status()]).toEqual([1, 'live'])
    page.change()
    await pass(5100)
    expect([page.shown, page.status()]).toEqual([1, 'pending'])
    for (let second = 0; second < 120; second++) await pass(page.change() && 1000)
    const intervals = page.startsMs.slice(1).map((ms, at) => ms - page.startsMs[at])
    expect(new Set(intervals)).toEqual(new Set([30_000]))
    page.show()
    await pass(1300)
    expect([page.shown, page.status()]).toEqual([page.rows, 'live'])
  })
})

describe.each(['client', 'binding'])('in a %s', (way) => {
  test.each([
    [300, 100, 0],
    [1800, 100, 2],
    [3000, 100, 2],
    [1800, 1500, 2],
    [3000, 1500, 2],
  ])(
    'a query of %i ms with a change about every %i ms changes the status at most %i times a minute',
    async (queryMs, intervalMs, most) => {
      const page = Object.assign(await start(way), { queryMs })
      const random = seededRandom(queryMs)
      for (const endMs = Date.now() + 120_000; Date.now() < endMs;)
        await pass(page.change() && 2 * intervalMs * random())
      expect(page.statuses.length - 1).toBeLessThanOrEqual(most)
      await pass(5 * queryMs)
      expect([page.status(), page.shown]).toEqual(['live', page.rows])
    },
  )

  test('a busy list is live again after one slow query', async () => {
    const page = await start(way)
    for (let count = 0; count < 200; count++) {
      page.queryMs = count === 0 ? 6000 : 300
      await pass(page.change() && 100)
    }
    expect(page.statuses).toEqual(['live', 'pending', 'live'])
  })

  test.each([1, 2, 3, 4])(
    'a change without a message shows within a minute, for a query a minute (seed %i)',
    async (seed) => {
      const page = await start(way, {}, seed)
      for (let minute = 0; minute < 10; minute++) {
        page.rows++
        await pass(60_400)
        expect(page.shown).toBe(page.rows)
      }
      expect(page.startsMs.length).toBeLessThanOrEqual(12)
      expect(page.statuses).toEqual(['live'])
    },
  )

  test("the minute's load makes it pending if it hangs", async () => {
    const page = Object.assign(await start(way), { queryMs: 1e9 })
    await pass(63_100)
    expect([page.startsMs.length > 0, page.status()]).toEqual([true, 'pending'])
  })

  test.each([
    ['is hidden', (page) => (page.isHidden = true), (page) => page.show()],
    ['is offline', (page) => page.client.disconnect(), (page) => page.client.retry()],
    ['is denied', (page) => page.server.deny('a'), (page) => page.server.allow('a')],
  ])('a page that %s does not load, and is live only after a load', async (_name, leave, back) => {
    const page = await start(way)
    leave(page)
    page.rows++
    await pass(60_000)
    expect(page.status()).not.toBe('live')
    await pass(600_000)
    expect(page.startsMs).toEqual([])
    back(page)
    await pass(200)
    expect([page.startsMs.length, page.statuses.lastIndexOf('live')]).toEqual([1, 0])
    await pass(200)
    expect([page.status(), page.shown]).toEqual(['live', 1])
  })

  test.each([
    ['an event', (page) => page.wake(), 0],
    ['no event', () => {}, 10_000],
  ])('a device that wakes with %s is pending until it has loaded', async (_name, wake, ms) => {
    const page = Object.assign(await start(way), { rows: 1, queryMs: 4000 })
    // Timers stand still during a sleep.
    vi.setSystemTime(Date.now() + 3_600_000)
    wake(page)
    await pass(ms)
    expect(page.statuses[1]).toBe('pending')
    await pass(4000)
    expect([page.status(), page.shown]).toEqual(['live', 1])
  })

  test('the 5 s count from the arrival of a message that waits for onStale', async () => {
    let staleMs = 0
    const page = await start(way, {
      onStale: () => new Promise((resolve) => setTimeout(resolve, staleMs)),
    })
    page.queryMs = staleMs = 4500
    page.state().reload()
    await pass(100)
    await pass(page.change() && 5100)
    expect([page.shown, page.status()]).toEqual([0, 'pending'])
  })

  test('a response after the timeout is pending until it is replaced', async () => {
    const page = Object.assign(await start(way), { queryMs: 35_000 })
    page.change()
    await pass(1000)
    page.queryMs = 300
    page.change()
    await pass(34_100)
    expect([page.shown, page.status()]).toEqual([1, 'pending'])
    await pass(1000)
    expect([page.shown, page.status()]).toEqual([2, 'live'])
  })
})

test.each([
  ['client', { maxAgeMs: Infinity }, 0],
  ['binding', { maxAgeMs: Infinity }, 0],
  ['client with a list', {}, 0],
  ['binding with a list', {}, 0],
  ['client', { maxAgeMs: 10_000 }, 10],
  ['binding', { maxAgeMs: 10_000 }, 10],
  ['client with a list', { maxAgeMs: 10_000 }, 10],
  ['binding with a list', { maxAgeMs: 10_000 }, 10],
])('a %s with %o loads about %i times in 100 s', async (way, options, count) => {
  const page = await start(way, options)
  await pass(100_000)
  expect(Math.abs(page.startsMs.length - count)).toBeLessThanOrEqual(count / 10)
})

test.each(Object.keys(WAYS))('a %s without onChange has neither rule', async (way) => {
  const onStale = vi.fn<() => void>()
  const page = await start(way, { onChange: undefined, onStale, onMessage() {} })
  page.isHidden = true
  for (let count = 0; count < 20; count++) await pass(page.change() && 7000)
  page.show()
  await pass(200_000)
  expect([page.status(), page.statuses, onStale.mock.calls.length]).toEqual(['live', ['live'], 1])
})

test('a message has its 5 s although a load is due already', async () => {
  const page = Object.assign(await start('client'), { isHidden: true })
  await pass(page.change() && 10_000)
  page.state().invalidate()
  await pass(100)
  await pass(page.change() && 5100)
  expect([page.shown, page.status()]).toEqual([1, 'pending'])
})

test('an onChange that a later rendering passes runs at once, and once a minute', async () => {
  const { client } = connected({ isHidden: () => false })
  const store = subscriptionGroup(client)('a', {})
  onTestFinished(store.subscribe(() => {}))
  await pass(100_000)
  const onChange = vi.fn<() => void>()
  store.options = { onChange }
  await pass(0)
  expect(onChange).toHaveBeenCalledOnce()
  await pass(60_100)
  expect([onChange.mock.calls.length, store.snapshot().status]).toEqual([2, 'live'])
})

test.each([0, -1, NaN, '60'])('maxAgeMs rejects %o', (maxAgeMs) => {
  const { client } = connected()
  expect(() => client.subscribe('a', { onChange() {}, maxAgeMs })).toThrow(/^maxAgeMs must be/)
})

test.each([
  [undefined, 1],
  [{}, 3],
])(
  'with the document %o, a list has loaded %i times after two minutes',
  async (document, count) => {
    vi.stubGlobal('document', document)
    onTestFinished(() => void vi.unstubAllGlobals())
    const { client } = connected({ isHidden: Reflect.get(environmentOf(), 'isHidden') })
    const onChange = vi.fn<() => void>()
    client.subscribe('a', { onChange })
    await pass(120_000)
    expect(Math.min(onChange.mock.calls.length, 3)).toBe(count)
  },
)
