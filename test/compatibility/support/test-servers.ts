import { cpSync } from 'node:fs'
import { join } from 'node:path'
import { onTestFinished } from 'vitest'
import { silentLog } from '../../../server/foundation/base/log.ts'
import { loadConfig } from '../../../server/foundation/config/load.ts'
import { Config } from '../../../server/foundation/config/store.ts'
import { RespcastServer } from '../../../server/host/server.ts'
import { folderWith } from '../../support/folder.ts'
import { argvOf, IPV4_ONLY } from '../../support/core/settings.ts'
import { waitUntil } from '../../support/topologies/ask-node.ts'
import { createDataDirectory, type DirectoryOptions } from './data-directory.ts'
import { RELEASES_DIR } from './releases.ts'
import { argumentsOf, Server, type ServerOptions } from './server.ts'

/** Starts the current server in this process, and waits until it is ready. It ends with the test. */
export async function serverForTest(
  options: ServerOptions,
  env: Record<string, string> = {},
): Promise<Server> {
  // Probes log in with many revoked tokens in a row.
  const directives = { ...IPV4_ONLY, 'auth-failure-delay': '0' }
  const argv = [...argumentsOf(options, [0, 0, 0]), ...argvOf(directives)]
  const config = new Config(loadConfig({ argv, env, cwd: options.dir }))
  const gateway = new RespcastServer({ config, log: silentLog(), anyPort: true })
  const { resp, http = 0, admin = 0 } = await gateway.start()
  const server = new Server([resp[0]?.port ?? 0, http, admin], () => gateway.stop())
  onTestFinished(() => server.stop())
  await waitUntil('the server is ready', () => server.isReady())
  return server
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
