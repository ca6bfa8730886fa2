import { describe, expect, onTestFinished, test, vi } from 'vitest'
import { subscriptionGroup } from '../../../../../web/bindings/store/index.ts'
import { TestServer } from '../../../../../web/testing/index.ts'
import { memoryClient } from '../../../../support/client/memory-client.ts'

const inBinding = (client, names, options) =>
  subscriptionGroup(client)(names, options).subscribe(() => {})
const WAYS = {
  client: (client, options) => client.subscribe('a', options).unsubscribe,
  'client with a list': (client, options) => client.subscribe(['a'], options).unsubscribe,
  binding: (client, options) => inBinding(client, 'a', options),
  'binding with a list': (client, options) => inBinding(client, ['a'], options),
}
const pass = (ms) => vi.advanceTimersByTimeAsync(ms)

describe.each(Object.keys(WAYS))('in a %s', (way) => {
  /** A page whose first load is in flight. Each load reads `rows` when it starts. */
  async function start() {
    vi.useFakeTimers()
    onTestFinished(() => void vi.useRealTimers())
    const server = new TestServer({ history: { a: {} } })
    const client = memoryClient(server.WebSocket)
    onTestFinished(() => client.close())
    const [rows, loads, errors, page] = [[], [], [], { rows: [] }]
    client.on('error', (error) => errors.push(error))
    const end = WAYS[way](client, {
      on: { added: (row) => page.rows.push(row) },
      async onStale() {
        const read = [...rows]
        await new Promise((resolve, reject) => loads.push({ resolve, reject }))
        page.rows = read
      },
    })
    await pass(0)
    const add = (row, except) => server.emit('a', 'added', rows[rows.push(row) - 1], { except })
    return { server, rows, client, loads, errors, page, add, end }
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
    ['the load fails', ({ add, loads }) => loads[0].reject(add(1)), 2, 1],
    ['the response comes after the timeout', ({ add }) => add(1) && pass(35_000), 3, 1],
  ])('the page ends equal to the database if %s', async (_name, disturb, count, failures) => {
    const scene = await start()
    await disturb(scene)
    for (let round = 0; round < 4; round++) {
      await pass(5000)
      for (const load of scene.loads.toReversed()) load.resolve()
    }
    expect([scene.page.rows, scene.loads.length, scene.errors.length]).toEqual([
      [1],
      count,
      failures,
    ])
  })

  test('events pass between failed loads, which end with the subscription', async () => {
    const { add, loads, page, end } = await start()
    add(1)
    loads[0].reject(new Error('no database'))
    await pass(0)
    end()
    await pass(60_000)
    expect([page.rows, loads.length]).toEqual([[1], 1])
  })
})

test('without named events, messages do not wait for onStale', async () => {
  const client = memoryClient(new TestServer().WebSocket)
  onTestFinished(() => client.close())
  const handler = vi.fn<() => void>()
  await client.subscribe('a', handler, { onStale: () => new Promise(() => {}) }).ready
  await client.publish('a', '')
  expect(handler).toHaveBeenCalledOnce()
})
