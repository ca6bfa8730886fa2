import { once } from 'node:events'
import type { Browser, Locator, Page } from 'playwright-core'
import { expect, onTestFinished } from 'vitest'
import { folderWith } from '../../support/folder.ts'
import { freePort } from '../../support/network/free-port.ts'
import { TcpProxy } from '../../support/topologies/tcp-proxy.ts'
import { untilEnd } from '../../support/until-end.ts'
import { EXAMPLES, PATIENCE, startExample } from '../example.ts'

export const poll = <Value>(read: () => Value) => expect.poll(read, PATIENCE)
export const button = (page: Page, name: string): Locator =>
  page.getByRole('button', { name }).first()

/** Starts an example whose data outlasts `restart`. It finds no Python, so an export of orders fails. */
export async function startSite(
  name: string,
  variables: Record<string, string> = {},
  onEnd: (end: () => unknown) => void = onTestFinished,
) {
  const folder = folderWith({}, onEnd)
  const env = { PORT: `${await freePort()}`, TMPDIR: folder, PATH: folder, ...variables }
  const start = () => startExample(name, env, EXAMPLES, folder, onEnd)
  let running = await start()
  return {
    port: running.port,
    child: () => running.child,
    respPort: () => running.respPort,
    /** Calls the backend directly, with a POST if there is a body. */
    call: (path: string, headers: Record<string, string>, body?: object, method?: string) =>
      fetch(`http://127.0.0.1:${env.PORT}${path}`, {
        method: method ?? (body ? 'POST' : 'GET'),
        headers: { ...headers, 'content-type': 'application/json', connection: 'close' },
        body: body ? JSON.stringify(body) : null,
      }),
    async restart(signal: NodeJS.Signals) {
      running.child.kill(signal)
      await once(running.child, 'close')
      running = await start()
    },
  }
}

export type Site = Awaited<ReturnType<typeof startSite>>

/** Opens a page until the test ends, through a network that the test can cut. */
export async function openCuttable(browser: Browser, port: number, path: string) {
  const proxy = await untilEnd(TcpProxy.start(port))
  const page = await browser.newPage()
  onTestFinished(() => page.close())
  page.setDefaultTimeout(PATIENCE.timeout)
  await page.goto(`http://127.0.0.1:${proxy.port}${path}`)
  const status = () => page.getByRole('status').first().innerText()
  const isLive = async () => /^(Live|Online)/.test(await status())
  await poll(isLive).toBe(true)
  return {
    page,
    proxy,
    /** Cuts the network, and waits until the page admits it. */
    cut: async () => {
      await proxy.stop()
      await poll(isLive).toBe(false)
    },
    mend: async () => {
      await proxy.accept()
      // This ends the client's backoff.
      await page.evaluate(`dispatchEvent(new Event('online'))`)
      await poll(isLive).toBe(true)
    },
  }
}

export type Tab = Awaited<ReturnType<typeof openCuttable>>
