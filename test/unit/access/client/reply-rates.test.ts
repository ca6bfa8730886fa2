import { setImmediate as nextIteration } from 'node:timers/promises'
import { describe, expect, test } from 'vitest'
import { command, TestCore, type TestClient } from '../../../support/core/test-core.ts'
import { tokenFor } from '../../../support/token/tokens.ts'

const RATE = 100_000

/** A server whose room has 1 MB of history, in 100 messages. */
function serverWithRoom(): TestCore {
  const server = new TestCore({ history: 'room:*', 'reply-rate-per-user': `${RATE}` })
  const backend = server.connect()
  for (let i = 0; i < 100; i++) backend.send('PUBLISH', 'room:1', 'x'.repeat(10_000))
  return server
}

async function browser(server: TestCore, address?: string): Promise<TestClient> {
  const client = server.connect({ transport: 'websocket', ...(address && { address }) })
  await client.sendAndWait('AUTH', 'jwt', tokenFor({ channels: ['room:*'] }))
  return client
}

/** What a client receives in so many seconds. */
async function readFor(server: TestCore, client: TestClient, seconds: number): Promise<string> {
  let text = client.read()
  for (let i = 0; i < seconds; i++) {
    server.clock.advance(1_000)
    await nextIteration()
    text += client.read()
  }
  return text
}

describe('reply-rate-per-user', () => {
  test('spreads a replay over time, and loses nothing of it', async () => {
    const server = serverWithRoom()
    const client = await browser(server)
    client.write(command('XSUBSCRIBE', 'STREAMS', 'room:1', '0'))
    const early = await readFor(server, client, 2)
    // The burst, two seconds' worth, and one step.
    expect(early.length).toBeLessThan(4 * RATE + 262_144)
    expect((early + (await readFor(server, client, 10))).split('xmessage').length).toBe(101)
  })

  test('answers a pipeline in order, and closes nobody', async () => {
    const server = serverWithRoom()
    const client = await browser(server)
    const range = command('XRANGE', 'room:1', '-', '+')
    client.write(Buffer.concat([range, range, range, command('PING')]))
    expect((await readFor(server, client, 5)).split('payload').length).toBe(101)
    expect(await readFor(server, client, 20)).toMatch(/\+PONG\r\n$/)
    expect(client.client.closed).toBe(false)
    expect(server.counters.replyWaits).toBeGreaterThan(0)
  })

  test('counts the reads of a transaction', async () => {
    const server = serverWithRoom()
    const client = await browser(server)
    const read = [command('MULTI'), command('XRANGE', 'room:1', '-', '+'), command('EXEC')]
    client.write(Buffer.concat([...read, ...read]))
    expect((await readFor(server, client, 5)).split('payload').length).toBe(101)
  })

  test('counts a transaction whose reply is dropped, and skips its further reads', async () => {
    const server = serverWithRoom()
    server.config.set([['client-output-buffer-limit', 'websocket 1mb 0 0']])
    const [first, second] = [await browser(server), await browser(server)]
    const range = command('XRANGE', 'room:1', '-', '+')
    first.write(Buffer.concat([command('MULTI'), range, range, range, range, command('EXEC')]))
    await first.settled()
    second.write(range)
    expect([first.client.closed, second.read().length]).toEqual([true, 0])
    expect(server.connect().send('INFO', 'commandstats')).toContain('cmdstat_xrange:calls=2,')
  })

  test('holds requests while the user leaves 16 MB of replies unread', async () => {
    const server = new TestCore({
      history: [['room:*', 'bytes', '16mb']],
      'reply-rate-per-user': '1gb',
    })
    server.connect().send('PUBLISH', 'room:1', 'x'.repeat(9_000_000))
    const stalled = [await browser(server), await browser(server)]
    for (const one of stalled) {
      one.sink.blocks = true
      one.write(command('XRANGE', 'room:1', '-', '+'))
    }
    const [third, guest] = [await browser(server), await browser(server, '10.0.0.1:1')]
    expect(guest.send('XRANGE', 'room:2', '-', '+')).toBe('*0\r\n')
    third.write(command('XRANGE', 'room:2', '-', '+'))
    expect(await readFor(server, third, 1)).toBe('')
    stalled[0]!.sink.blocks = false
    stalled[0]!.sink.drain()
    stalled[0]!.client.output.onWritable()
    stalled[0]!.read()
    expect(await readFor(server, third, 1)).toBe('*0\r\n')
  })

  test('spares live messages, other addresses and backends', async () => {
    const server = serverWithRoom()
    const [client, guest] = [await browser(server), await browser(server, '10.0.0.1:1')]
    const backend = server.connect()
    client.send('XSUBSCRIBE', 'STREAMS', 'room:1', '$')
    for (const reader of [client, guest, backend, backend]) {
      expect(reader.send('XRANGE', 'room:1', '-', '+').length).toBeGreaterThan(1_000_000)
    }
    backend.send('PUBLISH', 'room:1', 'live')
    expect(client.read()).toContain('live')
  })
})
