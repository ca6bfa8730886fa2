import { readdirSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import type { RunningServer } from '../../support/upstream/redis-servers.ts'
import type { RecordedChannels } from './channels.ts'
import { restoreKeys, shiftTimes, type DumpedKey } from './dump.ts'
import type { RecordedPublish } from './publish-ids.ts'
import { listFixtures, previousRelease, readFixture, releases } from './releases.ts'
import type { Expected } from './state.ts'
import { recordedDirectory } from './test-servers.ts'
import { upstreamForTest } from './upstream.ts'

/** The disk of a release's gateway, and the keys of its upstream. */
export interface RecordedGateway {
  readonly release: string
  readonly variant: string
  readonly hasUserDigests: boolean
  readonly expected: Expected
  /** Undefined if the release has no history and presence. */
  readonly channels: RecordedChannels | undefined
  readonly publishes: readonly RecordedPublish[]
}

/** Lists the recorded gateways of all releases. */
export function recordedGateways(): RecordedGateway[] {
  return releases()
    .filter(({ hasGateways }) => hasGateways)
    .flatMap(({ name: release, hasHistory, hasPublishIds, hasRecheck = false }) =>
      listFixtures(release, 'gateway').map((variant) => {
        const read = (file: string): unknown => readFixture(release, 'gateway', variant, file)
        const channels = hasHistory ? (read('channels.json') as RecordedChannels) : undefined
        const publishes = hasPublishIds ? (read('publish-ids.json') as RecordedPublish[]) : []
        return {
          release,
          variant,
          hasUserDigests: hasRecheck,
          expected: read('expected.json') as Expected,
          channels,
          publishes,
        }
      }),
    )
}

/** The gate opens the default entries of every release, and the signed ones of the newest. */
export function isInGate({ release, variant }: RecordedGateway): boolean {
  return variant === 'unsigned' || release === previousRelease().name
}

/** Makes a temporary copy of its disk. */
export function oldDisk({ release, variant }: RecordedGateway): string {
  return recordedDirectory(release, 'gateway', variant)
}

/** Makes a disk with its configuration and key files, but no users and no logs. */
export function emptyDisk(recorded: RecordedGateway): string {
  const dir = oldDisk(recorded)
  for (const file of readdirSync(dir)) if (file.endsWith('.log')) rmSync(join(dir, file))
  writeFileSync(join(dir, 'users.acl'), '')
  return dir
}

/**
 * Starts an upstream with the recorded keys.
 *
 * @param stoppedForMs How long ago the release appears to have stopped, whatever today's date is.
 */
export async function oldUpstream(
  { release, variant, channels }: RecordedGateway,
  stoppedForMs = 0,
): Promise<RunningServer> {
  const keys = readFixture(release, 'gateway', variant, 'upstream.json') as readonly DumpedKey[]
  const upstream = await upstreamForTest()
  const shiftMs = channels ? Date.now() - stoppedForMs - channels.dumpedAtMs : 0
  await restoreKeys(upstream, shiftTimes(keys, shiftMs))
  return upstream
}
