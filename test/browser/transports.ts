import type { Browser, Page } from 'playwright-core'
import { allowSlowTabsWorker } from './chromium.ts'

/** The arguments of `connect` for each way to connect. No WebSocket opens at `/blocked`, and `/events` is beside it. */
export const TRANSPORTS = {
  'a WebSocket': ['/ws', {}],
  'server-sent events': ['/blocked', { transports: ['websocket', 'sse'] }],
  'shared tabs': ['/ws', { share: 'tabs' }],
} as const

type Transport = readonly [url: string, options: object]

/** Gives the page `start(token, options)`, and records what it prints and what it fails to catch. */
const harness = ([url, options]: Transport): string => `
  import('/client/client.js').then(({ connect }) => {
    globalThis.printed = []
    globalThis.uncaught = []
    console.error = (error) => printed.push(String(error))
    addEventListener('error', ({ message }) => uncaught.push(message))
    addEventListener('unhandledrejection', ({ reason }) => uncaught.push(String(reason)))
    globalThis.start = (token, more) =>
      connect('${url}', { token, reconnect: { baseMs: 10, maxMs: 20 }, ...${JSON.stringify(options)}, ...more })
  })`

/** Opens an empty page with the {@link harness} at a server. Close it, whatever happens. */
export async function openHarness(
  browser: Browser,
  httpPort: number,
  transport: Transport,
): Promise<Page> {
  const page = await browser.newPage()
  await allowSlowTabsWorker(page.context())
  await page.goto(`http://127.0.0.1:${httpPort}/client/client.js`)
  await page.evaluate(harness(transport))
  return page
}
