import type { Page } from 'playwright-core'
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest'
import { startServer } from '../support/server.ts'
import type { TestGateway } from '../support/server.ts'
import { allowSlowTabsWorker, describeInChromium } from './chromium.ts'

describeInChromium('the client library where WebSockets are blocked', (browser) => {
  let server: TestGateway
  let page: Page
  const requested: string[] = []

  beforeAll(async () => {
    server = await startServer()
    page = await browser().newPage()
    page.on('request', (request) => requested.push(new URL(request.url()).pathname))
    // As by a proxy that knows no upgrades: a WebSocket that never opens.
    await page.addInitScript(`
      const Real = WebSocket
      globalThis.blocked = 0
      globalThis.WebSocket = class extends Real {
        constructor(url, protocols) {
          globalThis.blocked++
          super(url.replace('/ws', '/nothing-here'), protocols)
        }
      }
    `)
    await page.goto(server.url)
  })

  afterAll(async () => {
    await page?.close()
    await server?.stop()
  })

  test('falls back to server-sent events, and loads the code for it only then', async () => {
    const token = await server.mint('42', { channels: ['room:*'] })
    const seen = await page.evaluate(`import('/client/client.js').then(async (Respcast) => {
      const client = Respcast.connect('${server.wsUrl}', {
        token: '${token}', transports: ['websocket', 'sse'], codec: 'text', reconnect: { baseMs: 20, maxMs: 50 },
      })
      const heard = []
      await client.subscribe('room:7', (message) => heard.push(message.text())).ready
      const receivers = await client.publish('room:7', 'grüße')
      while (heard.length === 0) await new Promise((resolve) => setTimeout(resolve, 5))
      const { user } = client.identity
      client.close()
      return { blocked, receivers, heard, user }
    })`)
    expect(seen).toEqual({ blocked: 2, receivers: 1, heard: ['grüße'], user: 'jwt:42' })
    expect(requested).toContain('/client/fallback.js')
    expect(requested).toContain('/events')
    expect(requested).toContain('/publish/room%3a7')
  })

  test('publishes from each of seven tabs over HTTP/1.1, which share one stream', async () => {
    const token = await server.mint('43', { channels: ['room:*'] })
    const context = await browser().newContext()
    onTestFinished(() => context.close())
    await allowSlowTabsWorker(context)
    const tabs: Page[] = []
    for (let count = 0; count < 7; count++) {
      const tab = await context.newPage()
      tabs.push(tab)
      await tab.goto(`${server.url}/client/client.js`)
      // No WebSocket opens at this path, and `/events` is beside it.
      await tab.evaluate(`import('/client/client.js').then((Respcast) => {
        globalThis.client = Respcast.connect('/nothing-here', {
          token: '${token}', share: 'tabs', transports: ['websocket', 'sse'], reconnect: { baseMs: 20, maxMs: 50 },
        })
        globalThis.heard = 0
        return client.subscribe('room:8', () => heard++).ready
      })`)
    }
    for (const tab of tabs) expect(await tab.evaluate(`client.publish('room:8', 'x')`)).toBe(1)
    for (const tab of tabs) await expect.poll(() => tab.evaluate('heard')).toBe(7)
  })

  test('loads nothing of it without transports', async () => {
    requested.length = 0
    const token = await server.mint('42', { channels: ['room:*'] })
    const status = await page.evaluate(`import('/client/client.js').then(async (Respcast) => {
      const client = Respcast.connect('${server.wsUrl}', { token: '${token}', reconnect: { baseMs: 5, maxMs: 5 } })
      // With transports, the fallback loads after two attempts.
      const attempts = blocked + 4
      while (blocked < attempts) await new Promise((resolve) => setTimeout(resolve, 5))
      const { status } = client.state
      client.close()
      return status
    })`)
    expect(['connecting', 'waiting']).toContain(status)
    expect(requested).not.toContain('/client/fallback.js')
  })
})
