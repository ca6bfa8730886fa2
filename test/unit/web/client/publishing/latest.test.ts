import { expect, test } from 'vitest'
import { FakeServer, record } from '../support/fake-server.ts'

const LATEST = { latest: true }

/** A server that announces `rate`, takes `eachMs` for a message, and is 60 ms away. */
async function start({ rate = 50, eachMs = 0, errors = [] } = {}) {
  const server = new FakeServer()
  const client = server.client()
  const sent = []
  let freeMs = 0
  const accept = async (user) => {
    await server.pass(1000)
    const { socket, clock } = server
    socket.sent = () => {
      for (const [command, ...args] of socket.commands()) {
        const nowMs = clock.monotonicMs()
        if (command !== 'PING') sent.push({ ...JSON.parse(args.at(-1)), queuedMs: freeMs - nowMs })
        freeMs = Math.max(freeMs, nowMs) + eachMs
        clock.after(freeMs - nowMs + 60, () => {
          if (command === 'PING') socket.push('pipeline', rate / 2, 65_536)
          socket.receive((command !== 'PING' && errors.shift()) || ':1\r\n')
        })
      }
    }
    await server.online(user)
  }
  await accept()
  /** Calls `step` 60 times a second. */
  const frames = async (count, step = () => {}) => {
    for (let frame = 1; frame <= count; frame++) {
      step(frame)
      await server.pass(17)
    }
  }
  return { server, client, sent, accept, frames, data: () => sent.map(({ data }) => data) }
}

test.each([
  ['the public rate', 50, 0, 40],
  ['a lower rate', 10, 0, 8],
  ['the public rate where the server has none', 128, 0, 40],
  ['the input rate', 50, 50_000, 16],
])(
  'stays under %s, shares it, and ends with the last of each event',
  async (_name, rate, size, perSecond) => {
    const { client, sent, frames } = await start({ rate })
    const results = []
    await frames(180, (frame) => {
      for (const event of ['drag', 'cursor'])
        results.push(client.emit('a', event, [frame, 'x'.repeat(size)], LATEST))
    })
    await frames(60)
    for (const event of ['drag', 'cursor']) {
      const numbers = sent.filter((each) => each.event === event).map(({ data }) => data[0])
      expect(Math.abs(numbers.length - 1.5 * perSecond)).toBeLessThan(4)
      expect([numbers, numbers.at(-1)]).toEqual([numbers.toSorted((a, b) => a - b), 180])
    }
    expect((await Promise.all(results)).filter(Boolean)).toHaveLength(sent.length)
  },
)

test('other messages count against the rate', async () => {
  const { client, sent, frames } = await start()
  await frames(600, (frame) => {
    void client.emit('a', 'drag', frame, LATEST)
    if (frame % 2 === 0) void client.emit('a', 'cursor', frame, { retry: false })
  })
  expect(sent.length).toBeLessThan(450)
})

test('lets a queue at the server drain, as when other tabs use up the rate', async () => {
  const { client, sent, frames } = await start({ eachMs: 40 })
  await frames(1200, (frame) => void client.emit('a', 'drag', frame, LATEST))
  expect(sent.map(({ queuedMs }) => Number(queuedMs > 0)).join('')).not.toMatch(/1{100}/)
  expect(Math.max(...sent.slice(100).map(({ queuedMs }) => queuedMs))).toBeLessThanOrEqual(3 * 40)
})

test.each([true, false])('an ordinary event follows the waiting one (retry: %s)', async (retry) => {
  const { client, data, frames } = await start()
  for (const at of [1, 2, 3]) void client.emit('a', 'drag', at, LATEST)
  void client.emit('a', 'end', 'end', { retry })
  await frames(30)
  expect(data()).toEqual([1, 3, 'end'])
})

test.each([
  ['jwt:42', [1, 1, 3], 0],
  ['jwt:other', [1], 2],
])('after an outage and a login as %s, it has sent %j', async (user, expected, failures) => {
  const { server, client, data, frames, accept } = await start()
  const errors = record(client, 'error')
  void client.emit('a', 'drag', 1, LATEST)
  await server.socket.end()
  for (const at of [2, 3]) void client.emit('b', 'drag', at, LATEST)
  await accept(user)
  await frames(30)
  expect(data()).toEqual(expected)
  await expect.poll(() => errors).toHaveLength(failures)
})

test('repeats after a temporary error, and ends at a rejection, an abort or a close', async () => {
  const { client, data, frames } = await start({ errors: ['-TRYAGAIN a\r\n', '-REJECTED b\r\n'] })
  const failure = (value, more) =>
    client.emit('a', `${value}`, value, { ...LATEST, ...more }).catch(String)
  const abort = new AbortController()
  const failures = [failure(1), failure(2, { signal: abort.signal })]
  abort.abort('aborted')
  await frames(200)
  client.close()
  expect((await Promise.all([...failures, failure(3)])).join()).toMatch(
    /REJECTED b,aborted,ClosedError/,
  )
  expect(data()).toEqual([1, 1])
})
