import { once } from 'node:events'
import { readFileSync } from 'node:fs'
import { createServer, type Server } from 'node:http'
import type { AddressInfo } from 'node:net'
import { join } from 'node:path'
import type { Browser } from 'playwright-core'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { Bed } from './bed.ts'
import { launchChromium } from './chromium.ts'
import { EXAMPLES, PATIENCE, screenshots } from './example.ts'

const HTML = readFileSync(join(EXAMPLES, 'page.html'), 'utf8')

describe('the example page without a bundler', () => {
  /** The application's own web server: the page and its token. */
  let web: Server
  let origin: string
  let bed: Bed
  let browser: Browser

  beforeAll(async () => {
    let token = ''
    web = createServer((request, response) => {
      if (request.url === '/token') response.end(token)
      else response.setHeader('content-type', 'text/html').end(HTML)
    })
    await once(web.listen(0, '127.0.0.1'), 'listening')
    origin = `http://127.0.0.1:${(web.address() as AddressInfo).port}`
    bed = await Bed.start({ 'ws-allowed-origins': origin })
    token = await bed.server.mint('reader', { channels: ['news:*'] })
    // The page names a fixed address, and only a browser's command line can map it to this server.
    browser = await launchChromium(
      `--host-resolver-rules=MAP localhost:8080 127.0.0.1:${bed.server.httpPort}`,
    )
  })

  afterAll(async () => {
    await browser?.close()
    web?.close()
    await bed?.stop()
  })

  test('works unchanged from another origin', async () => {
    const page = await browser.newPage()
    await page.goto(origin)
    await expect.poll(() => bed.publish('news:sport', '2 : 1'), PATIENCE).toBe(1)
    await page.getByText('news:sport: 2 : 1').waitFor()
  })

  test('says whether it is live, and where news may be missing', async () => {
    const page = await browser.newPage()
    await page.route('**/token', (route) => route.abort())
    await page.goto(origin)
    await page.getByText('Connecting…').waitFor()
    await page.unrouteAll()
    await page.getByText('Live').waitFor(PATIENCE)
    await bed.command('CLIENT', 'KILL', 'TRANSPORT', 'websocket')
    await page.getByText('Some news may be missing here.').waitFor(PATIENCE)
    await screenshots(page, 'plain-page')
  })

  test('logs why it stays empty if its origin is not allowed', async () => {
    const page = await browser.newPage()
    const lines: string[] = []
    page.on('console', (message) => lines.push(message.text()))
    // The same web server by another name is another origin.
    await page.goto(origin.replace('127.0.0.1', 'localhost'))
    await expect.poll(() => lines.join('\n'), PATIENCE).toContain('403')
  })
})
