import { once } from 'node:events'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { join } from 'node:path'
import type { Browser, Page } from 'playwright-core'
import { build, type Rolldown } from 'vite'
import { ROOT } from '../../test/support/process.ts'
import type { Attached, Product } from './products.ts'

const HTML =
  '<!doctype html><link rel="icon" href="data:,"><main></main><script type="module" src="/page.js"></script>'

/** An application that serves its page, its token route and its WebSocket on one port. */
export interface Site extends Attached {
  readonly port: number
}

/** Starts a product's application on 127.0.0.1. */
export async function startSite(product: Product): Promise<Site> {
  const scripts = await bundlePage(product)
  const server = createServer({ keepAliveTimeout: 75_000 }, (request, response) => {
    const script = scripts.get(request.url ?? '')
    if (script) response.setHeader('content-type', 'text/javascript').end(script)
    else if (request.url === '/') response.setHeader('content-type', 'text/html').end(HTML)
    else if (request.url === '/api/token') attached.tokenRoute?.(request, response)
    else response.writeHead(404).end()
  })
  const attached = await product.attach(server)
  await once(server.listen(0, '127.0.0.1'), 'listening')
  return {
    ...attached,
    port: (server.address() as AddressInfo).port,
    async close() {
      server.closeAllConnections()
      await attached.close()
      server.close()
    },
  }
}

/** Loads a site's page as a signed-in user, in a window with an empty cache. */
export async function visit(browser: Browser, port: number, user: string): Promise<Page> {
  const url = `http://127.0.0.1:${port}`
  const page = await browser.newPage({ viewport: { width: 660, height: 280 } })
  await page.context().addCookies([{ name: 'user', value: user, url }])
  await page.goto(url)
  return page
}

/** Keeps the chunks apart, so that code which loads on demand costs its round trip. */
async function bundlePage({ page, alias = {} }: Product): Promise<Map<string, string>> {
  const input = join(import.meta.dirname, 'pages', page)
  const { output } = (await build({
    root: ROOT,
    configFile: false,
    logLevel: 'error',
    resolve: { alias, dedupe: ['react'] },
    build: { write: false, rolldownOptions: { input, output: { entryFileNames: 'page.js' } } },
  })) as Rolldown.RolldownOutput
  return new Map(
    output.flatMap((one) => (one.type === 'chunk' ? [[`/${one.fileName}`, one.code]] : [])),
  )
}
