import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { existsSync } from 'node:fs'
import { createRequire } from 'node:module'
import { join } from 'node:path'
import { pathToFileURL } from 'node:url'
import type { Browser, Page } from 'playwright-core'
import { expect, inject, onTestFinished, vi } from 'vitest'
import { COMPILE_CACHE } from '../support/compile-cache.ts'
import { folderWith } from '../support/folder.ts'
import { freePort } from '../support/network/free-port.ts'
import { ROOT } from '../support/process.ts'
import { complaintsOf, DESKTOP, PHONE } from './chromium.ts'

/** The folder of the examples. */
export const EXAMPLES = join(ROOT, 'web/examples')
const TSX = pathToFileURL(createRequire(import.meta.url).resolve('tsx')).href
const BUILD_ONCE = new URL('build-once.mjs', import.meta.url).href
/** The longest wait for an example, on a busy machine. */
export const PATIENCE = { timeout: 40_000 }

/** Runs an example's server until the test ends, by default with new data. @returns Its HTTP port, the RESP port of its own Respcast, its process and its output. */
export async function startExample(
  name: string,
  variables: Record<string, string> = {},
  folder = EXAMPLES,
  cwd?: string,
  onEnd: (end: () => unknown) => void = onTestFinished,
) {
  const [port, respPort] = [Number(variables['PORT'] ?? (await freePort())), await freePort()]
  const script = join(folder, name, 'server.js')
  const main = existsSync(script) ? script : script.replace(/js$/, 'ts')
  // Node.js strips no types in an installed package.
  const imports = folder === EXAMPLES ? [BUILD_ONCE] : main === script ? [] : [TSX]
  const child = spawn(process.execPath, [...imports.map((url) => `--import=${url}`), main], {
    cwd,
    env: {
      PORT: String(port),
      RESP_PORT: String(respPort),
      TMPDIR: folderWith({}, onEnd),
      ...COMPILE_CACHE,
      BUILT_PAGES: inject('builtPages'),
      ...variables,
    },
  })
  const closed = once(child, 'close')
  onEnd(async () => {
    child.kill()
    await closed
  })
  let output = ''
  for (const stream of [child.stdout, child.stderr]) stream.on('data', (data) => (output += data))
  await vi.waitFor(() => expect(output).toContain(`Open http://127.0.0.1:${port}`), PATIENCE)
  return { port, respPort, child, output: () => output }
}

/** Opens an example's page until the test ends. */
export async function openPage(browser: Browser, port: number, path = '') {
  const page = await browser.newPage()
  onTestFinished(() => page.close())
  page.setDefaultTimeout(PATIENCE.timeout)
  const complaints = complaintsOf(page)
  await page.goto(`http://127.0.0.1:${port}${path}`)
  return { page, complaints }
}

/** Saves a picture of the page in the folder that `SCREENSHOTS` names, if any. */
export async function screenshot(page: Page, name: string): Promise<void> {
  const folder = process.env['SCREENSHOTS']
  if (folder) await page.screenshot({ path: join(folder, `${name}.png`) })
}

/** The same at the widths of a phone and a desktop. */
export async function screenshots(page: Page, name: string): Promise<void> {
  if (!process.env['SCREENSHOTS']) return
  const own = page.viewportSize() ?? DESKTOP
  for (const size of [PHONE, DESKTOP]) {
    await page.setViewportSize(size)
    await page.waitForTimeout(500)
    await screenshot(page, `${name}-${size.width}`)
  }
  await page.setViewportSize(own)
}
