import { expect, onTestFinished, test } from 'vitest'
import { startServer } from '../support/server.ts'
import { TcpProxy } from '../support/topologies/tcp-proxy.ts'
import { describeInChromium } from './chromium.ts'
import { PATIENCE } from './example.ts'
import { openHarness, TRANSPORTS } from './transports.ts'

describeInChromium('publishing with retry in Chromium', (browser) => {
  test.each([
    ['server-sent events', 1],
    ['shared tabs', 2],
  ] as const)('delivers once after a lost reply, over %s', async (transport, inFlight) => {
    const server = await startServer()
    onTestFinished(() => server.stop())
    const proxy = await TcpProxy.start(server.httpPort)
    onTestFinished(() => proxy.stop())
    const page = await openHarness(browser(), proxy.port, TRANSPORTS[transport])
    onTestFinished(() => page.close())
    const { counters } = server.core
    const token = await server.mint('42', { channels: ['room:*'] })
    let pageSockets = 0
    page.on('websocket', (socket) => (pageSockets += Number(socket.url().endsWith('/ws'))))
    await page.evaluate(
      `(globalThis.client = start('${token}', { retry: true })).publish('room:1', 'a')`,
    )

    proxy.hold('down')
    const replies = page.evaluate(
      `Promise.all(['b', 'c'].map((text) => client.publish('room:1', text)))`,
    )
    await expect.poll(() => counters.messagesPublished, PATIENCE).toBe(1 + inFlight)
    proxy.cutAll()
    proxy.release()
    expect(await replies).toEqual([0, 0])
    expect(counters.messagesPublished).toBe(3)
    // Chromium may repeat a request by itself too.
    expect(counters.publishRepeats).toBeGreaterThanOrEqual(inFlight)
    expect([pageSockets, await page.evaluate('[...printed, ...uncaught]')]).toEqual([0, []])
  })
})
