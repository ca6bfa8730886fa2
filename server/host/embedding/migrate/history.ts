import { copyFileSync, existsSync } from 'node:fs'
import type { SavedId } from '../../../fleet/broker/once/memory-ids.ts'
import {
  encodeSnapshot,
  readSnapshot,
  type SavedChannel,
  type Summary,
} from '../../../history/snapshot/format.ts'
import type { DirectoryLock } from '../../../foundation/storage/directory-lock.ts'
import { createFileNow } from '../../../foundation/storage/files.ts'
import { isSameLock } from '../../../foundation/storage/lock-stamp.ts'

/** A history snapshot, with all its times by the wall clock. */
interface Snapshot {
  readonly summary: Summary
  readonly channels: readonly SavedChannel[]
  readonly ids: readonly SavedId[]
}

interface Side {
  readonly lock: DirectoryLock
  readonly snapshotPath: string
  readonly snapshot: Snapshot | undefined
  /** The time of the last command that erased history. */
  readonly erasedMs: number
}

/**
 * Reads a snapshot, and saves it again under a lock that was just taken. A server loads only what the last holder has saved.
 *
 * @returns Undefined if it is missing, damaged or outdated.
 */
export async function holdSnapshot(
  path: string,
  lock: DirectoryLock,
): Promise<Snapshot | undefined> {
  const [channels, ids]: [SavedChannel[], SavedId[]] = [[], []]
  const sink = await readSnapshot(path, (summary) => ({
    summary: { ...summary, monotonicMs: summary.wallMs },
    shiftMs: summary.wallMs - summary.monotonicMs,
    channel: (saved: SavedChannel) => void channels.push(saved),
    id: (saved: SavedId) => void ids.push(saved),
  })).catch(() => undefined)
  const { previous } = lock
  if (!sink || (previous && previous.number !== sink.summary.lock.number)) return undefined
  const snapshot = { summary: sink.summary, channels, ids }
  save(path, snapshot, lock, previous !== undefined && isSameLock(sink.summary.lock, previous))
  return snapshot
}

/**
 * Gives a folder the messages of both. A snapshot from before an erasure is left out, since it may hold what was erased.
 *
 * @param suffix Ends the name of a copy of the replaced file.
 * @returns The paths of the snapshots that were left out.
 */
export function mergeSnapshots(from: Side, into: Side, suffix: string): string[] {
  if (!existsSync(from.snapshotPath)) return []
  const erasedMs = Math.max(from.erasedMs, into.erasedMs)
  const isUsable = ({ snapshot }: Side): boolean => (snapshot?.summary.wallMs ?? -1) >= erasedMs
  const sides = [from, into].filter(({ snapshotPath }) => existsSync(snapshotPath))
  const [newer, older] = sides
    .filter(isUsable)
    .flatMap(({ snapshot }) => snapshot ?? [])
    .sort((one, other) => other.summary.wallMs - one.summary.wallMs)
  const merged = newer && older && addsTo(newer, older) ? joined(older, newer) : newer
  if (merged && merged !== into.snapshot) {
    if (sides.includes(into)) copyFileSync(into.snapshotPath, into.snapshotPath + suffix)
    save(into.snapshotPath, merged, into.lock, false)
  }
  return sides.filter((side) => !isUsable(side)).map(({ snapshotPath }) => snapshotPath)
}

/** False if the newer one continues the older, after a copy or an interrupted merge. */
function addsTo(newer: Snapshot, older: Snapshot): boolean {
  const keysOf = ({ channels }: Snapshot): string[] =>
    channels.flatMap(({ channel, messages }) =>
      messages.map(({ timeMs }) => `${timeMs} ${channel}`),
    )
  const keys = new Set(keysOf(older))
  return keys.size > 0 && !keysOf(newer).some((key) => keys.has(key))
}

/** Both runs have counted from 1, so the newer messages get new positions, in an epoch of their own. */
function joined(older: Snapshot, newer: Snapshot): Snapshot {
  const { head, rules, wallMs } = newer.summary
  const offset = older.summary.head.number
  const epoch = Math.max(head.epoch, older.summary.head.epoch) + 1
  const shifted = (floor: number, before = 0): number => (floor > 0 ? floor + offset : before)
  const channels = new Map(older.channels.map((each) => [each.channel, each]))
  for (const { channel, floor, messages } of newer.channels) {
    const before = channels.get(channel)
    const moved = messages.map((each) => ({ ...each, epoch, number: each.number + offset }))
    channels.set(channel, {
      channel,
      floor: shifted(floor, before?.floor),
      messages: [...(before?.messages ?? []), ...moved],
    })
  }
  const summary = {
    ...newer.summary,
    // Newer than both, for a merge that is repeated.
    wallMs: wallMs + 1,
    head: { epoch, number: head.number + offset },
    jumps: older.summary.jumps,
    rules: rules.map((rule) => {
      const before = older.summary.rules.find(({ pattern }) => pattern === rule.pattern)
      return { ...rule, floor: shifted(rule.floor, before?.floor) }
    }),
  }
  const ids = new Map([...older.ids, ...newer.ids].map((each) => [`${each.user} ${each.id}`, each]))
  return { summary, channels: [...channels.values()], ids: [...ids.values()] }
}

/** @param keepsEpoch False marks it as a copy, so that followers get a gap. */
function save(
  path: string,
  { summary, channels, ids }: Snapshot,
  lock: DirectoryLock,
  keepsEpoch: boolean,
): void {
  const stamp = lock.stamp()
  if (stamp === undefined) throw new Error('another server has taken over dir')
  const marked = keepsEpoch ? stamp : { ...stamp, inode: '' }
  createFileNow(path, encodeSnapshot({ ...summary, lock: marked }, channels, ids))
}
