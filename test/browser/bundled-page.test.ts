import { expect, test } from 'vitest'
import { defineChannels } from '../../server/backend/index.ts'
import { bundlePage } from '../support/client/bundled-page.ts'
import { startApplication } from '../support/application/declared.ts'
import { describeInChromium } from './chromium.ts'
import { inPage, openWindow } from './client-page.ts'

const PAGE = `
  import { connect } from 'respcast/client'
  globalThis.seen = []
  globalThis.client = connect('/respcast', { authorize: '/token', reconnect: { baseMs: 10, maxMs: 200 } })
  client.subscribe('room', ({ data }) => seen.push(data))
  globalThis.room = client.presence('room')`

describeInChromium('a page that Vite has bundled', (browser) => {
  test('needs no second script for channels, presence, or a first publish while offline', async () => {
    const { first } = await bundlePage(PAGE)
    const channels = defineChannels({
      room: { history: true, presence: true, subscribe: () => true, publish: () => true },
    })
    const { server, origin, route } = await startApplication(channels, {}, { user: () => 'ann' })
    const sockets = []
    server.on('connection', (socket) => sockets.push(socket))
    server.on('request', (request, response) => {
      if (request.url === '/token') void route(request, response)
      else if (request.url === '/page.js')
        response.setHeader('content-type', 'text/javascript').end(first[0].code)
      else
        response
          .setHeader('content-type', 'text/html')
          .end('<script type="module" src="/page.js"></script>')
    })
    const window = await openWindow(browser())
    const page = await window.newPage()
    const scripts = []
    page.on(
      'request',
      (request) => request.resourceType() === 'script' && scripts.push(request.url()),
    )
    await page.goto(origin)
    await inPage(page, 'room.count').toBe(1)

    await window.setOffline(true)
    for (const socket of sockets) socket.destroy()
    await inPage(page, 'client.state.status').toBe('offline')
    await page.evaluate(
      `for (const text of 'abc') void client.publish('room', text, { retry: true })`,
    )
    await window.setOffline(false)
    await inPage(page, 'seen').toEqual(['a', 'b', 'c'])
    expect(scripts).toEqual([`${origin}/page.js`])
  })
})
