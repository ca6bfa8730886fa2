import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { Capabilities, WebDriver } from 'selenium-webdriver'
import { Executor, HttpClient } from 'selenium-webdriver/http/index.js'
import { afterAll, beforeAll, expect, onTestFinished, vi } from 'vitest'
import { freePort } from '../../support/network/free-port.ts'
import { Child } from '../../support/topologies/child.ts'
import type { Engine } from './engines.ts'

const STARTING = { timeout: 60_000 }

/** A tab. WebDriver has one current tab, so do not use two at the same time. */
export class Tab {
  readonly #driver: WebDriver
  readonly #handle: string
  #isClosed = false

  constructor(driver: WebDriver, handle: string) {
    this.#driver = driver
    this.#handle = handle
  }

  /** Makes this the current tab. */
  async select(): Promise<WebDriver> {
    await this.#driver.switchTo().window(this.#handle)
    return this.#driver
  }

  /** Evaluates an expression in the page, and awaits its value. */
  async run(expression: string): Promise<unknown> {
    return (await this.select()).executeScript('return window.eval(arguments[0])', expression)
  }

  /** Polls the value of an expression. */
  expect(expression: string) {
    return expect.poll(() => this.run(expression), { timeout: 20_000, message: expression })
  }

  async close(): Promise<void> {
    if (this.#isClosed) return
    this.#isClosed = true
    await (await this.select()).close()
  }
}

/** Opens a page in a new tab, which closes when the test ends. */
export type OpenTab = (url: string) => Promise<Tab>

/**
 * Runs a browser with a fresh profile for the tests of a file.
 *
 * It starts the WebDriver server itself. Selenium's `Builder` would run Selenium Manager, which downloads programs and sends statistics.
 */
export function useBrowser(engine: Engine): OpenTab {
  const children: Child[] = []
  let home: string
  let driver: WebDriver | undefined
  /** Stays open, because the session ends with its last tab. */
  let first: Tab

  function start(command: readonly string[], moreEnv: NodeJS.ProcessEnv = {}): Child {
    const env = { PATH: process.env['PATH'], HOME: home, TMPDIR: home, ...moreEnv }
    const child = new Child(command, { cwd: home, env }, join(home, `${command[0]}.log`))
    children.unshift(child)
    child.spawn()
    return child
  }

  async function startDisplay(): Promise<NodeJS.ProcessEnv> {
    const xvfb = start(['Xvfb', '-displayfd', '1', '-nolisten', 'tcp'])
    const [number] = await vi.waitUntil(() => /^\d+(?=\n)/m.exec(xvfb.log), STARTING)
    return {
      DISPLAY: `:${number}`,
      // GTK would start a bus that outlives the browser.
      DBUS_SESSION_BUS_ADDRESS: 'disabled:',
      WEBKIT_DISABLE_COMPOSITING_MODE: '1',
    }
  }

  beforeAll(async () => {
    home = mkdtempSync(join(tmpdir(), 'respcast-'))
    const port = await freePort()
    start([...engine.driver, `--port=${port}`], engine.needsDisplay && (await startDisplay()))
    const url = `http://127.0.0.1:${port}`
    await vi.waitFor(() => fetch(`${url}/status`), STARTING)
    const capabilities = new Capabilities(engine.capabilities(await freePort()))
    driver = WebDriver.createSession(new Executor(new HttpClient(url)), capabilities)
    first = new Tab(driver, await driver.getWindowHandle())
  })

  afterAll(async () => {
    try {
      await driver?.quit()
    } finally {
      for (const child of children) await child.kill('SIGTERM')
      rmSync(home, { recursive: true, force: true, maxRetries: 10 })
    }
  })

  return async (url) => {
    const session = await first.select()
    await session.switchTo().newWindow('tab')
    const tab = new Tab(session, await session.getWindowHandle())
    onTestFinished(() => tab.close())
    await session.get(url)
    return tab
  }
}
