import { cpSync } from 'node:fs'
import { join } from 'node:path'
import { onTestFinished } from 'vitest'
import { folderWith } from '../../support/folder.ts'
import { ROOT } from '../../support/process.ts'
import type { RunningServer } from '../../support/redis-servers.ts'
import { createDataDirectory, type DirectoryOptions } from './data-directory.ts'
import { RELEASES_DIR } from './releases.ts'
import { ServerProcess, type ServerOptions } from './server.ts'
import { startUpstream } from './upstream.ts'

/** Starts a server that ends with the test. The default build is the current one. */
export async function serverForTest(
  options: Omit<ServerOptions, 'root'> & { readonly root?: string },
): Promise<ServerProcess> {
  const server = await ServerProcess.start({ root: ROOT, ...options })
  onTestFinished(() => server.stop())
  return server
}

/** Starts an empty upstream that ends with the test. */
export async function upstreamForTest(): Promise<RunningServer> {
  const upstream = await startUpstream()
  onTestFinished(() => upstream.stop())
  return upstream
}

/** Creates a temporary data directory that no server has used. */
export function newDirectory(options?: DirectoryOptions): string {
  const dir = folderWith()
  createDataDirectory(dir, options)
  return dir
}

/** Makes a temporary copy of a recorded data directory. */
export function recordedDirectory(release: string, ...path: readonly string[]): string {
  const dir = folderWith()
  cpSync(join(RELEASES_DIR, release, ...path, 'dir'), dir, { recursive: true })
  return dir
}
