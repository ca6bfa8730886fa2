import type { TestProject } from 'vitest/node'
import { serveChromium } from './chromium.ts'

declare module 'vitest' {
  interface ProvidedContext {
    /** Address of the browser that all files share. */
    chromium: string
  }
}

/** Starts one Chromium for all files of the project. @returns Ends it. */
export default async function setup(project: TestProject): Promise<() => Promise<void>> {
  const chromium = await serveChromium()
  project.provide('chromium', chromium.wsEndpoint())
  return async () => chromium.close()
}
