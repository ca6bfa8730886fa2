import { describe, expect, test, vi } from 'vitest'
import { connected, pass, WAYS } from '../../../../support/client/loads-bed.ts'

const HANDLERS = {
  events: (add) => ({ on: { added: add } }),
  handler: (add) => ({ onMessage: ({ data }) => add(data.data) }),
}

describe.each(Object.keys(WAYS).flatMap((way) => Object.keys(HANDLERS).map((kind) => [way, kind])))(
  'onStale in a %s, with %s',
  (way, kind) => {
    /** A page whose first load is in flight. Each load reads `rows` when it starts. */
    async function start() {
      const { server, client, errors } = connected()
      const [rows, loads, page] = [[], [], { rows: [] }]
      const { end, state } = WAYS[way](client, {
        ...HANDLERS[kind]((row) => page.rows.push(row)),
        async onStale() {
          const read = [...rows]
          await new Promise((resolve, reject) => loads.push({ resolve, reject }))
          page.rows = read
        },
      })
      await pass(0)
      const add = (row, except) => server.emit('a', 'added', rows[rows.push(row) - 1], { except })
      return { server, rows, client, loads, errors, page, add, end, state }
    }

    test.each([
      ['an event overtakes the response', ({ add }) => add(1), 1, 0],
      ["the page's own change does", ({ add, client }) => add(1, client.socketId), 2, 0],
      [
        "the page's own event is stored after the response",
        ({ server, client, rows, loads }) => {
          server.onPublish('a', () =>
            new Promise((resolve) => setTimeout(resolve, 100)).then(() => void rows.push(1)),
          )
          void client.emit('a', 'added', 1)
          loads[0].resolve()
        },
        2,
        0,
      ],
      [
        'the page publishes a message that comes back',
        ({ server, client, add, loads }) => {
          server.onPublish('a', () => new Promise((resolve) => setTimeout(resolve, 100, false)))
          client.publish('a', {}, { retry: true }).catch(() => {})
          loads[0].resolve(add(1))
        },
        1,
        0,
      ],
      ['the load fails', ({ add, loads }) => loads[0].reject(add(1)), 2, 1],
      ['the response comes after the timeout', ({ add }) => add(1) && pass(35_000), 3, 1],
    ])('the page ends equal to the database if %s', async (_name, disturb, count, failures) => {
      const scene = await start()
      await Promise.resolve(disturb(scene))
      for (let round = 0; round < 4; round++) {
        await pass(5000)
        for (const load of scene.loads.toReversed()) load.resolve()
      }
      expect([scene.page.rows, scene.loads.length, scene.errors.length]).toEqual([
        [1],
        count,
        failures,
      ])
      expect(scene.state().status).toBe('live')
    })

    test('an event that has waited for a load does not follow a denial', async () => {
      const { server, add, loads, page, state } = await start()
      add(1)
      await pass(0)
      server.deny('a')
      await pass(1000)
      loads[0].resolve()
      await pass(1000)
      expect([state().status, page.rows]).toEqual(['denied', []])
    })

    test('events pass between failed loads, which end with the subscription', async () => {
      const { add, loads, page, end, state } = await start()
      add(1)
      loads[0].reject(new Error('no database'))
      await pass(0)
      expect(state().status).toBe('pending')
      end()
      await pass(60_000)
      expect([page.rows, loads.length]).toEqual([[1], 1])
    })
  },
)

describe.each(Object.keys(WAYS))('onChange in a %s', (way) => {
  /** A page that has loaded once, and has been quiet since. */
  async function start(queryMs = 300, more = {}) {
    const page = { shown: -1, failures: 0, running: 0, mostRunning: 0 }
    const scene = connected()
    const startsMs = []
    let version = 0
    const view = WAYS[way](scene.client, {
      ...more,
      async onChange() {
        const read = version
        startsMs.push(Date.now())
        page.mostRunning = Math.max(page.mostRunning, ++page.running)
        await new Promise((resolve) => setTimeout(resolve, queryMs))
        page.running--
        if (page.failures-- > 0) throw new Error('no database')
        page.shown = read
      },
    })
    await pass(10_000)
    expect([startsMs.splice(0).length, page.shown]).toEqual([1, 0])
    const change = (payload = '1') => (++version, scene.server.publish('a', payload))
    const intervals = () => startsMs.slice(1).map((ms, at) => ms - startsMs[at])
    return { ...scene, ...view, page, startsMs, intervals, change, version: () => version }
  }

  test.each(['1', 'not JSON'])(
    'runs at once for the messages %j that arrive together',
    async (payload) => {
      const { change, page, startsMs } = await start()
      for (let count = 0; count < 20; count++) change(payload)
      await pass(300)
      expect(page.shown).toBe(20)
      await pass(60_000)
      expect(startsMs.length).toBeLessThanOrEqual(2)
    },
  )

  test.each([
    [300, 1000],
    [2000, 4000],
  ])('with a query of %i ms and ten changes a second, starts every %i ms', async (queryMs, ms) => {
    const onMessage = vi.fn<() => void>()
    const { change, page, intervals } = await start(queryMs, { onMessage })
    for (let count = 1; count <= 200; count++) {
      change()
      await pass(100)
      expect(onMessage).toHaveBeenCalledTimes(count)
    }
    await pass(60_000)
    expect([new Set(intervals()), page.shown, page.mostRunning]).toEqual([new Set([ms]), 200, 1])
  })

  test('follows more messages than a buffer holds', async () => {
    const { change, page } = await start()
    for (let count = 0; count < 2500; count++) change()
    await pass(5000)
    change()
    await pass(5000)
    expect(page.shown).toBe(2501)
  })

  test('is pending with the cause until a repeat succeeds, and backs off in spite of messages', async () => {
    const { change, page, state, pauses, intervals, version } = await start()
    page.failures = 4
    change()
    while (page.failures >= 0) {
      await pass(500)
      change()
      expect(state().status).toBe(page.failures < 0 ? 'live' : 'pending')
    }
    expect(pauses[0]).toMatchObject({
      name: 'a',
      code: 'LOADFAILED',
      cause: new Error('no database'),
    })
    expect(intervals()[3]).toBeGreaterThan(2 * intervals()[0])
    await pass(5000)
    expect([page.shown, state().status, state().paused]).toEqual([version(), 'live', undefined])
  })

  test('runs after a gap, and not after a reconnect that has missed nothing', async () => {
    const { server, change, page, startsMs } = await start()
    server.closeAll()
    await pass(5000)
    expect(startsMs).toEqual([])
    server.closeAll()
    change()
    server.trim('a')
    await pass(5000)
    expect(page.shown).toBe(1)
  })

  test('reload() waits only for the call in flight, even without a connection', async () => {
    const { server, change, page, state, intervals } = await start()
    change()
    await pass(100)
    server.stop()
    await pass(0)
    state().reload()
    await pass(5000)
    expect([intervals(), page.mostRunning]).toEqual([[300], 1])
  })

  test('does not run for a member who was removed', async () => {
    const { server, change, state, startsMs } = await start()
    for (const _ of 'ab') await pass(change() && 100)
    server.deny('a')
    await pass(100)
    state().reload()
    await pass(60_000)
    expect([state().status, startsMs.length]).toEqual(['denied', 1])
  })
})

test.each(Object.keys(WAYS))(
  'in a %s, reloads while offline do not end the repeats',
  async (way) => {
    const { client } = connected()
    const onStale = vi.fn<() => Promise<void>>().mockRejectedValueOnce(new Error('offline'))
    const { state } = WAYS[way](client, { onStale })
    await pass(0)
    client.disconnect()
    for (const _ of 'ab') await pass(state().reload() ?? 10)
    expect(onStale).toHaveBeenCalledTimes(3)
    client.retry()
    await pass(60_000)
    expect([state().status, onStale.mock.calls.length]).toEqual(['live', 4])
  },
)

test.each(Object.keys(WAYS))('in a %s, a failed onChange repeats only itself', async (way) => {
  const { client } = connected()
  const onStale = vi.fn<() => void>()
  const onChange = vi.fn<() => Promise<void>>().mockRejectedValueOnce(new Error('no database'))
  const { state } = WAYS[way](client, { onStale, onChange })
  await pass(10_000)
  const args = way.includes('list') ? ['a'] : []
  expect([onChange.mock.calls, onStale.mock.calls]).toEqual([[args, args], [args]])
  expect(state().status).toBe('live')
})

test('a member who returns is not shown a denial while the loads fail', async () => {
  const { server, client } = connected()
  const { state } = WAYS.binding(client, { onChange: () => Promise.reject(new Error('down')) })
  for (const step of ['deny', 'allow']) await pass(1000).then(() => server[step]('a'))
  await pass(1000)
  expect([state().status, state().error]).toEqual(['pending', undefined])
})
