import { once } from 'node:events'
import { connect, createServer, type AddressInfo, type Socket } from 'node:net'
import { setTimeout as sleep } from 'node:timers/promises'
import { describe, expect, test } from 'vitest'
import { gapStartsOf } from '../support/client/gap-starts.ts'
import { CLIENTS } from '../support/client/fallback-client.ts'
import { eventually, opener } from '../support/wire/opened.ts'
import type { TestGateway } from '../support/server.ts'

const open = opener()
const reconnect = { baseMs: 50, maxMs: 200 }

/** A link to the server that passes 20 kB/s toward the client, and loses its backlog when the server closes. @returns Its port. */
async function slowLink(server: TestGateway): Promise<number> {
  const sockets: Socket[] = []
  const link = createServer((client) => {
    const target = connect(server.httpPort, '127.0.0.1')
    let backlog = Buffer.alloc(0)
    const timer = setInterval(() => {
      if (backlog.length > 0) client.write(backlog.subarray(0, 400))
      backlog = backlog.subarray(400)
    }, 20)
    target.on('data', (bytes: Buffer) => (backlog = Buffer.concat([backlog, bytes])))
    client.pipe(target)
    for (const socket of [client, target]) {
      sockets.push(socket)
      socket.on('error', () => undefined)
      socket.on('close', () => {
        clearInterval(timer)
        client.destroy()
        target.destroy()
      })
    }
  })
  await once(link.listen(0, '127.0.0.1'), 'listening')
  open.onEnd(() => {
    for (const socket of sockets) socket.destroy()
    link.close()
  })
  return (link.address() as AddressInfo).port
}

describe.each(CLIENTS)('The client library over %s', (_transport, connectClient) => {
  test('reports a gap that covers the backlog of a slow link when it is killed', async () => {
    const server = await open.server()
    const token = await server.mint('42', { channels: ['*'] })
    const client = connectClient(`ws://127.0.0.1:${await slowLink(server)}/ws`, {
      token,
      reconnect,
    })
    open.onEnd(() => client.close())
    let received = 0
    await client.subscribe('news', () => received++).ready
    const gapStarts = gapStartsOf(client)
    const publishedMs: number[] = []
    for (let count = 0; count < 100; count++) {
      await sleep(10)
      publishedMs.push(performance.now())
      await server.core.publish('channel', Buffer.from('news'), Buffer.alloc(1000, 'x'))
    }
    const admin = await open.tcp(server)
    admin.command('CLIENT', 'KILL', 'USER', 'jwt:42')
    await eventually('a gap', () => gapStarts.length > 0)
    expect(received).toBeLessThan(100)
    expect(gapStarts[0]).toBeLessThanOrEqual(publishedMs[received] as number)
  })

  test('does not start a gap at the subscription once later output is known to have arrived', async () => {
    const server = await open.server({ directives: { 'ws-ping-interval': '1' } })
    const token = await server.mint('42', { channels: ['*'] })
    const client = connectClient(server.wsUrl, { token, reconnect, heartbeatMs: 100 })
    open.onEnd(() => client.close())
    await client.subscribe('news', () => undefined).ready
    const subscribedMs = performance.now()
    const gapStarts = gapStartsOf(client)
    // In steps, so that a stall does not use up the time for pings and heartbeats.
    for (let step = 0; step < 25; step++) await sleep(100)
    const admin = await open.tcp(server)
    admin.command('CLIENT', 'KILL', 'USER', 'jwt:42')
    await eventually('a gap', () => gapStarts.length > 0)
    expect(gapStarts[0]).toBeGreaterThan(subscribedMs)
  })
})
