import { fileURLToPath } from 'node:url'
import type { Browser, BrowserContext, Page } from 'playwright-core'
import { build } from 'vite'
import type { Plugin, Rolldown } from 'vite'
import { expect, onTestFinished } from 'vitest'
import { allowSlowTabsWorker } from './chromium.ts'

const ROOT = fileURLToPath(new URL('../../', import.meta.url))

/** The options of `connect` for tabs with a connection each, and for tabs that share one. */
export const SHARING = [
  ['separate connections', {}],
  ['a shared connection', { share: 'tabs' }],
] as const

/** Makes globals of React, Vue and the built bindings. `render` shows a React element with the page's client. */
const FRAMEWORKS = `
  import * as React from 'react'
  import { flushSync } from 'react-dom'
  import { createRoot } from 'react-dom/client'
  import * as Vue from 'vue'
  import * as hooks from '${ROOT}dist/react/react.js'
  import * as composables from '${ROOT}dist/vue/vue.js'

  const h = React.createElement
  const root = createRoot(document.createElement('div'))
  const render = (element) => flushSync(() => root.render(h(hooks.RespcastProvider, { client }, element)))
  Object.assign(globalThis, { React, Vue, hooks, composables, h, render })
`

/** Bundles {@link FRAMEWORKS} into one script, for `page.addScriptTag`. */
export function bundleFrameworks(): Promise<string> {
  return bundle(FRAMEWORKS)
}

/** Bundles a module into one script. @param root The folder whose packages it imports. */
export async function bundle(source: string, root = ROOT): Promise<string> {
  const virtual: Plugin = {
    name: 'app',
    resolveId: (id) => (id === 'app' ? '\0app.js' : undefined),
    load: (id) => (id === '\0app.js' ? source : undefined),
  }
  const result = (await build({
    root,
    configFile: false,
    logLevel: 'error',
    plugins: [virtual],
    // Development: only there StrictMode mounts everything twice.
    mode: 'development',
    define: { 'process.env.NODE_ENV': '"development"' },
    build: {
      write: false,
      minify: false,
      rolldownOptions: { input: 'app', output: { format: 'iife', codeSplitting: false } },
    },
  })) as Rolldown.RolldownOutput
  return result.output[0].code
}

/** Opens a window, whose tabs can share a connection. It closes when the test ends. */
export async function openWindow(browser: Browser): Promise<BrowserContext> {
  const context = await browser.newContext({ bypassCSP: true })
  onTestFinished(() => context.close())
  await allowSlowTabsWorker(context)
  return context
}

/** Opens an empty tab at a server, with the built client online as the global `client`. `errors` collects what goes wrong in it. */
export async function openClient(
  context: BrowserContext,
  httpPort: number,
  options: object,
): Promise<Page> {
  const page = await context.newPage()
  await page.goto(`http://127.0.0.1:${httpPort}/client/client.js`)
  await page.evaluate(`import('/client/client.js').then(({ connect }) => {
    globalThis.errors = []
    console.error = (error) => errors.push(String(error))
    addEventListener('error', ({ message }) => errors.push(message))
    addEventListener('unhandledrejection', ({ reason }) => errors.push(String(reason)))
    globalThis.client = connect('/ws', { codec: 'text', reconnect: { baseMs: 10, maxMs: 20 }, ...${JSON.stringify(options)} })
    return client.connect()
  })`)
  return page
}

/** Polls the value of an expression in a page. */
export function inPage(page: Page, expression: string) {
  return expect.poll(() => page.evaluate(expression), { timeout: 20_000, message: expression })
}

/** Cuts or restores a page's network, and waits until its requests agree. Chromium applies the change after Playwright returns. */
export async function setOffline(page: Page, isOffline: boolean): Promise<void> {
  await page.context().setOffline(isOffline)
  const fails = `fetch('/', { method: 'HEAD', cache: 'no-store' }).then(() => false, () => true)`
  await inPage(page, fails).toBe(isOffline)
}

/** A React component that collects the messages of `name` after `from`. The global `shown` is its last state. */
export const REACT_LINES = `
  globalThis.Lines = ({ name, from }) => {
    const { status, loading, value, position, gap } = hooks.useChannel(name, {
      from,
      initial: [],
      reduce: (lines, { data }) => [...lines, data],
    })
    globalThis.shown = { status, loading, value, position, hasGap: gap !== undefined }
    return null
  }`
