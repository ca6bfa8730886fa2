import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { TestProject } from 'vitest/node'
import { run } from '../../support/programs/packaged.ts'
import { ROOT } from '../../support/process.ts'

declare module 'vitest' {
  interface ProvidedContext {
    /** Paths of the packed `respcast` and `respcast-client`. */
    tarballs: { readonly server: string; readonly client: string }
  }
}

/** Packs both packages once for all test files, as a release does: `prepack` rebuilds and checks them. @returns Removes the tarballs. */
export default async function setup(project: TestProject): Promise<() => void> {
  const folder = mkdtempSync(join(tmpdir(), 'respcast-tarballs-'))
  const pack = async (source: string): Promise<string> => {
    const args = ['pack', '--silent', '--pack-destination', folder]
    return join(folder, (await run(source, 'npm', args)).stdout.trim())
  }
  const [server, client] = [await pack(ROOT), await pack(join(ROOT, 'dist/package'))]
  project.provide('tarballs', { server, client })
  return () => rmSync(folder, { recursive: true })
}
