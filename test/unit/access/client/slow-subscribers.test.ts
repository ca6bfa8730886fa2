import { describe, expect, test } from 'vitest'
import { recordedLog } from '../../../support/core/recorded-log.ts'
import type { Directives } from '../../../support/core/settings.ts'
import { TestCore } from '../../../support/core/test-core.ts'
import { tokenFor } from '../../../support/token/tokens.ts'

/** Subscribers of two channels whose sockets take nothing more. */
async function stalled(count: number, directives: Directives = {}) {
  const { log, lines } = recordedLog()
  const server = new TestCore(
    { 'client-output-buffer-limit': 'websocket 4000 0 0', ...directives },
    log,
  )
  const clients = []
  for (let at = 0; at < count; at++) {
    const subscriber = server.connect({ transport: 'websocket' })
    await subscriber.sendAndWait('AUTH', 'jwt', tokenFor({ channels: ['*'] }))
    subscriber.send('SUBSCRIBE', 'quiet', 'b\xc3\xbcsy')
    subscriber.sink.blocks = true
    clients.push(subscriber.client)
  }
  const publisher = server.connect()
  const flood = (): void => {
    for (const channel of ['quiet', 'quiet', ...Array<string>(20).fill('b\xc3\xbcsy')])
      publisher.send('PUBLISH', channel, 'x'.repeat(500))
  }
  return { server, clients, flood, logged: () => lines.filter((line) => 'heldBytes' in line) }
}

describe('A subscriber that is dropped as too slow', () => {
  test('is logged with its user and the channel that filled its buffer', async () => {
    const { flood, logged } = await stalled(1)
    flood()
    expect(logged()).toMatchObject([
      { level: 'warn', user: 'jwt:42', channel: 'büsy', bound: 'hard' },
    ])
  })

  test('is logged when it misses a ping before its buffer fills', async () => {
    const { server, clients, logged } = await stalled(1)
    for (const client of clients) server.guard.closeUnresponsive(client)
    expect(logged()).toMatchObject([{ level: 'info', user: 'jwt:42', channel: 'quiet' }])
    expect(clients[0]?.closeCause?.close?.reason).toBe('slow-consumer||ping timeout')
  })

  test('is sampled, and obeys hide-user-data-from-log', async () => {
    const { clients, flood, logged } = await stalled(15, { 'hide-user-data-from-log': 'yes' })
    flood()
    expect(clients.filter(({ closed }) => closed)).toHaveLength(15)
    expect(logged().map((line) => 'user' in line || 'channel' in line)).toEqual(
      Array(10).fill(false),
    )
  })
})
