import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { TestProject } from 'vitest/node'
import { serveChromium } from './chromium.ts'

declare module 'vitest' {
  interface ProvidedContext {
    /** Address of the browser that all files share. */
    chromium: string
    /** The folder of `build-once.mjs`. */
    builtPages: string
  }
}

/** Starts one Chromium for all files of the project. @returns Ends it. */
export default async function setup(project: TestProject): Promise<() => Promise<void>> {
  const chromium = await serveChromium()
  project.provide('chromium', chromium.wsEndpoint())
  const builtPages = mkdtempSync(join(tmpdir(), 'respcast-pages-'))
  project.provide('builtPages', builtPages)
  return async () => {
    await chromium.close()
    rmSync(builtPages, { recursive: true })
  }
}
