import { once } from 'node:events'
import { chromium } from 'playwright-core'
import type {
  Browser,
  BrowserContext,
  BrowserServer,
  ConnectOverCDPTransport,
  LaunchOptions,
  Page,
} from 'playwright-core'
import { afterAll, beforeAll, describe, inject } from 'vitest'
import { freePort } from '../support/network/free-port.ts'
import { findChromium, findProgram } from '../support/programs/programs.ts'

/** Playwright's default viewport. */
export const DESKTOP = { width: 1280, height: 720 }
export const PHONE = { width: 390, height: 844 }

/** Starts Chromium without a window. Close it, whatever happens. @param args More of its command line. */
export async function launchChromium(...args: readonly string[]): Promise<Browser> {
  const options = chromiumOptions()
  return chromium.launch({ ...options, args: [...(options.args ?? []), ...args] })
}

/**
 * Starts a Chromium that can suspend the pages of `context`. Close it, whatever happens.
 *
 * By default Playwright turns the back/forward cache off, and keeps every page visible, so that a request to freeze one does nothing.
 */
export async function launchSuspendingChromium(): Promise<{
  browser: Browser
  context: BrowserContext
}> {
  const options = chromiumOptions()
  const port = await freePort()
  const browser = await chromium.launch({
    ...options,
    args: [...(options.args ?? []), `--remote-debugging-port=${port}`],
    ignoreDefaultArgs: ['--disable-back-forward-cache'],
  })
  try {
    const plain = await chromium.connectOverCDP(await withoutFocus(port), { noDefaults: true })
    return { browser, context: plain.contexts()[0] as BrowserContext }
  } catch (error) {
    await browser.close()
    throw error
  }
}

/** A DevTools connection on which Playwright cannot emulate focus, which would keep every page visible. */
async function withoutFocus(port: number): Promise<ConnectOverCDPTransport> {
  const version = await fetch(`http://127.0.0.1:${port}/json/version`)
  const socket = new WebSocket((await version.json()).webSocketDebuggerUrl)
  await once(socket, 'open')
  const transport: ConnectOverCDPTransport = {
    send(message) {
      const isFocus = message.method === 'Emulation.setFocusEmulationEnabled'
      socket.send(JSON.stringify(isFocus ? { ...message, params: { enabled: false } } : message))
    },
    close: () => socket.close(),
  }
  socket.addEventListener('message', ({ data }) => transport.onmessage?.(JSON.parse(data)))
  socket.addEventListener('close', () => transport.onclose?.())
  return transport
}

/** Starts a Chromium that several processes share. Close it, whatever happens. */
export async function serveChromium(): Promise<BrowserServer> {
  return chromium.launchServer(shellOptions())
}

/** Prefers the headless shell, which has the same engine, and opens a page without building a browser window. */
export function shellOptions(): LaunchOptions {
  const shell = process.env['CHROMIUM_PATH'] ? undefined : findProgram('chromium-headless-shell')
  return { ...chromiumOptions(), ...(shell && { executablePath: shell }) }
}

/** Chromium reads only the last `--disable-features`, so this list repeats Playwright's. */
const DISABLED_FEATURES = [
  // The address bar's popups start a renderer for every window, which is 40 % of the cost of a new page.
  ...['WebUIOmniboxPopup', 'WebUIOmniboxAimPopup'],
  ...['AimEnabled', 'AvoidCorsURLLoaderRestartOnRedirect', 'AvoidUnnecessaryBeforeUnloadCheckSync'],
  ...['DestroyProfileOnBrowserClose', 'HttpsFirstBalancedModeAutoEnable', 'HttpsUpgrades'],
  ...['LensOverlay', 'MediaRouter', 'NetworkTimeServiceQuerying', 'OptimizationHints'],
  ...['PaintHolding', 'PreconnectToSearch', 'ThirdPartyStoragePartitioning'],
]

/** The path and the flags of Chromium. @throws {Error} If it is not installed. */
export function chromiumOptions(): LaunchOptions {
  const executablePath = findChromium()
  if (executablePath === undefined) {
    throw new Error('There is no Chromium: install it, or name it in CHROMIUM_PATH')
  }
  return {
    executablePath,
    args: [
      '--no-sandbox',
      '--disable-gpu',
      '--no-first-run',
      '--disable-background-networking',
      `--disable-features=${DISABLED_FEATURES.join()}`,
    ],
  }
}

/**
 * Tests in the Chromium that all files share.
 *
 * @param tests Registers them; `browser` gives the browser while they run.
 */
export function describeInChromium(name: string, tests: (browser: () => Browser) => void): void {
  describe(name, () => {
    let browser: Browser
    beforeAll(async () => {
      browser = await chromium.connect(inject('chromium'))
    })
    afterAll(async () => {
      await browser?.close()
    })
    tests(() => browser)
  })
}

/** Prepares a page for the next test, which saves the start of a context and its renderer. It keeps WebSocket routes and init scripts. */
export async function resetPage(page: Page): Promise<void> {
  if (page.url().startsWith('http')) {
    await page.evaluate('sessionStorage.clear(), localStorage.clear()')
  }
  await page.goto('about:blank')
  await page.unrouteAll()
  await page.setViewportSize(DESKTOP)
  await page.removeAllListeners('console', { behavior: 'ignoreErrors' })
  await page.removeAllListeners('pageerror', { behavior: 'ignoreErrors' })
}

/** Collects the errors of a page: uncaught ones, and those of its console, such as violations of its policy. */
export function complaintsOf(page: Page): string[] {
  const complaints: string[] = []
  page.on('pageerror', (error) => complaints.push(error.message))
  page.on('console', (message) => {
    if (message.type() === 'error') complaints.push(message.text())
  })
  return complaints
}

/** Gives the worker of shared tabs 20 s to start. After the usual 2 s, a tab opens a connection of its own. */
export async function allowSlowTabsWorker(context: BrowserContext): Promise<void> {
  await context.addInitScript(`{
    const timeout = AbortSignal.timeout.bind(AbortSignal)
    AbortSignal.timeout = (ms) => timeout(Math.max(ms, 20_000))
  }`)
}
