import type { RespValue } from '../../../shared/protocol/resp/types.ts'
import { textOf, itemsOf } from '../../fleet/upstream/replies.ts'
import type { Outage } from '../outage.ts'

/** A recorder is `joining` until it has a numbering. */
export const RECORDER_STATES = ['joining', 'standby', 'writing'] as const
export type RecorderState = (typeof RECORDER_STATES)[number]

/** A gateway with history rules, as it describes itself once a second. */
export interface Member {
  readonly id: string
  readonly name: string
  readonly host: string
  readonly startedAtMs: number
  readonly isDraining: boolean
  /** Undefined unless it records. */
  readonly state?: RecorderState | undefined
  /** The age of the oldest message that it has heard and does not know to be written. */
  readonly lagMs: number
  /** Why it cannot join or write, and for how long the upstream has rejected its writes. */
  readonly problem?: string | undefined
  readonly rejectedMs?: number | undefined
  /** The last one that it knows of. */
  readonly outage?: Outage | undefined
}

/** The history of a namespace, as of the last check-in. */
export interface SharedHistory {
  /** How long recorded messages wait until this gateway reads them. */
  readonly readLagMs: number
  readonly recorders: readonly Member[]
  readonly memoryBytes: number
  readonly maxMemoryBytes: number
  readonly channels: number
  /** Channels that the upstream has evicted since this gateway's first check-in. */
  readonly evictions: number
  /** Monotonic time at which a recorder was last known to be alive and able to write. */
  readonly recordedMs: number
  /** This gateway is configured with other rules than those in effect. */
  readonly hasOtherRules: boolean
  /** The upstream is reachable but nothing is recorded, and the followers have been notified. */
  readonly isPaused: boolean
}

/** Reports whether a recorder has a numbering, and so could write. */
export function isWorking(recorder: Pick<Member, 'state'> | undefined): boolean {
  return recorder?.state !== undefined && recorder.state !== 'joining'
}

export function workingRecorders({ recorders }: SharedHistory): number {
  return recorders.filter(isWorking).length
}

/** The least number of members that claim to record but are gone. Their records outlive their connections by up to a lease. */
export function crashedRecorders(members: readonly Member[], connected: number): number {
  return Math.max(0, members.filter(({ state }) => state !== undefined).length - connected)
}

export function writeMember(member: Member): string {
  // 0.6.0 reads these flags. Without `canDelete`, its XTRIM would report success while messages survive in this gateway's cache.
  const record = { ...member, hasShares: true, canDelete: true, canFree: true }
  return Buffer.from(JSON.stringify(record)).toString('latin1')
}

/** Reads a script's list of members, and skips unreadable ones. */
export function readMembers(records: RespValue | undefined): Member[] {
  return itemsOf(records).flatMap((record) => readMember(textOf(record)) ?? [])
}

/** @param text A byte string. */
export function readMember(text: string): Member | undefined {
  try {
    const member = JSON.parse(Buffer.from(text, 'latin1').toString()) as Member
    return typeof member.id === 'string' && typeof member.name === 'string' ? member : undefined
  } catch {
    return undefined
  }
}

/**
 * Decides whether a gateway records: the two oldest that are not draining do, on different hosts if possible. Gateways that disagree only cause
 * a spare recorder. One that is no longer chosen carries on until two others work.
 */
export function shouldRecord(id: string, members: readonly Member[]): boolean {
  const [first, ...rest] = members.toSorted(
    (a, b) =>
      Number(a.isDraining) - Number(b.isDraining) ||
      a.startedAtMs - b.startedAtMs ||
      (a.id < b.id ? -1 : 1),
  )
  const second = rest.find(({ host, isDraining }) => !isDraining && host !== first?.host) ?? rest[0]
  const chosen = [first, second].filter((member) => member !== undefined)
  if (chosen.some((member) => member.id === id)) return true
  const isRecording = members.some((member) => member.id === id && member.state !== undefined)
  return isRecording && !chosen.every(isWorking)
}
