import { join } from 'node:path'
import type { PlainMap } from '../../support/wire/ask.ts'
import { UPSTREAM } from '../../support/programs/programs.ts'
import { startRedisServer } from '../../support/upstream/redis-servers.ts'
import type { RecordedChannels } from '../support/channels.ts'
import { createDataDirectory, type DirectoryOptions } from '../support/data-directory.ts'
import { dumpKeys } from '../support/dump.ts'
import { playFloors } from '../support/floors.ts'
import { startProcess, type Server } from '../support/server.ts'
import { moderationOf, runProbes, stateOf, type Expected } from '../support/state.ts'
import { playChannels } from './channels.ts'
import { playPublishIds } from './publish-ids.ts'
import { copyStoredFiles, newFolder, writeJson, type Recording } from './recording.ts'
import { playScenario, PROBES, SETTINGS } from './scenario.ts'

/** Records data directories, and for gateways the keys of their upstream. */
export async function recordData(recording: Recording): Promise<void> {
  await recordStandalone(recording, 'acl-file', {})
  await recordStandalone(recording, 'user-lines', { userLines: true })
  await recordGateways(recording, 'unsigned', {})
  await recordGateways(recording, 'signed', { signed: true })
}

async function recordStandalone(
  recording: Recording,
  name: string,
  options: DirectoryOptions,
): Promise<void> {
  const dir = newFolder(recording)
  createDataDirectory(dir, { ...options, hasHistory: true })
  const server = await startProcess(recording.root, { dir })
  await playScenario([server])
  await server.run('CONFIG', 'SET', ...Object.entries(SETTINGS).flat())
  await server.run('CONFIG', 'REWRITE')
  if (!options.userLines) await server.run('ACL', 'SAVE')
  await server.stop()
  await saveDirectory(recording, dir, join(recording.target, 'standalone', name))
}

async function recordGateways(
  recording: Recording,
  name: string,
  options: DirectoryOptions,
): Promise<void> {
  const upstream = await startRedisServer(UPSTREAM)
  try {
    const dirs = [newFolder(recording), newFolder(recording)] as const
    const servers: Server[] = []
    for (const [at, dir] of dirs.entries()) {
      createDataDirectory(dir, { ...options, hasHistory: true, expires: true })
      const { root } = recording
      servers.push(
        await startProcess(root, { dir, upstreamPort: upstream.port, name: `gw-${at + 1}` }),
      )
    }
    await playScenario(servers)
    const floors = await playFloors(servers[0] as Server, upstream)
    const channels = await playChannels(servers, upstream)
    const target = join(recording.target, 'gateway', name)
    writeJson(join(target, 'publish-ids.json'), await playPublishIds(servers, upstream))
    for (const server of servers) await server.run('CLIENT', 'KILL', 'USER', 'publisher')
    for (const server of servers) await server.stop()
    writeJson(join(target, 'upstream.json'), await dumpKeys(upstream))
    const recorded: RecordedChannels = { dumpedAtMs: Date.now(), ...channels, floors }
    writeJson(join(target, 'channels.json'), recorded)
    await saveDirectory(recording, dirs[0], target, upstream.port)
  } finally {
    await upstream.stop()
  }
}

/** Copies the files, then restarts the release on the originals and records its answers. */
async function saveDirectory(
  { root }: Recording,
  dir: string,
  target: string,
  upstreamPort?: number,
): Promise<void> {
  copyStoredFiles(dir, join(target, 'dir'))
  const server = await startProcess(root, { dir, upstreamPort })
  const expected: Expected = {
    settings: (await server.run('CONFIG', 'GET', ...Object.keys(SETTINGS))) as PlainMap,
    ...(await stateOf(server)),
    moderation: await moderationOf(server),
    probes: await runProbes(server, PROBES),
  }
  await server.stop()
  // Only rewritten settings are stored data; defaults may change.
  writeJson(join(target, 'expected.json'), upstreamPort ? { ...expected, settings: {} } : expected)
}
