import type { Answer } from '../answers.ts'
import { numbered, type FieldName, type Fields } from './info.ts'
import { readUpstream } from './upstream.ts'

type Readings = readonly { readonly gateway: Answer['gateway']; readonly fields: Fields }[]

/** Without a heartbeat for this long, a gateway reports that nothing is recorded. */
const STALE_MS = 3_000

export interface Recorder {
  readonly name: string
  readonly state: string
  readonly lagMs: number
}

interface HistoryState {
  readonly memoryBytes: number
  readonly maxMemoryBytes: number
  readonly channels: number
  readonly followers: number
  readonly followersBehind: number
  /** Undefined on a standalone server, which needs none. */
  readonly recorders: readonly Recorder[] | undefined
}

/** Merges INFO history; undefined without rules. */
export function readHistoryState(readings: Readings): HistoryState | undefined {
  const all = withRules(readings, 'history_rules')
  // All gateways describe the same upstream, but one that is cut off has stale values.
  const [shared] = all.toSorted((one, other) => heartbeatAgeMs(one) - heartbeatAgeMs(other))
  if (shared === undefined) return undefined
  // INFO keeps listing the states of the last successful check-in.
  const isStale = heartbeatAgeMs(shared) >= STALE_MS
  const recorders = numbered(shared, 'history_recorder')
    .map(readRecorder)
    .map((each) => (isStale && isWorking(each.state) ? { ...each, state: 'no heartbeat' } : each))
  return {
    memoryBytes: Number(shared.get('history_memory')),
    maxMemoryBytes: Number(shared.get('history_max_memory')),
    channels: Number(shared.get('history_channels')),
    followers: total(all, 'history_followers'),
    followersBehind: total(all, 'history_followers_behind'),
    recorders: shared.has('history_recorders') ? recorders : undefined,
  }
}

/** Sums INFO presence, so a member on two gateways counts twice; undefined without rules. */
export function readPresenceState(
  readings: Readings,
): { readonly members: number; readonly watchers: number } | undefined {
  const all = withRules(readings, 'presence_rules')
  if (all.length === 0) return undefined
  return { members: total(all, 'presence_members'), watchers: total(all, 'presence_watchers') }
}

/** Reports whether a recorder in this state could write. */
export function isWorking(state: string): boolean {
  return state === 'writing' || state === 'standby'
}

/** One gateway's history and presence problems. */
export function recordingProblems(fields: Fields): readonly string[] {
  return [...numbered(fields, 'history_problem'), ...numbered(fields, 'presence_problem')]
}

/** Why history or presence does not work. An unreachable upstream is left out: it has its own warning. */
export function recordingWarnings(readings: Readings): readonly string[] {
  const recorders = readHistoryState(readings)?.recorders
  const reported = readings.flatMap(({ gateway, fields }) =>
    [...new Set(recordingProblems(fields))]
      .filter((problem) => !readUpstream(fields)?.problems.includes(problem))
      .map((problem) => (readings.length > 1 ? `${gateway.name}: ${problem}` : problem)),
  )
  return recorders && !recorders.some(({ state }) => isWorking(state))
    ? ['No recorder is known to work, so messages may not be kept.', ...reported]
    : reported
}

function withRules(readings: Readings, field: FieldName): readonly Fields[] {
  return readings.map(({ fields }) => fields).filter((fields) => Number(fields.get(field)) > 0)
}

function total(all: readonly Fields[], field: FieldName): number {
  return all.reduce((sum, fields) => sum + Number(fields.get(field)), 0)
}

function heartbeatAgeMs(fields: Fields): number {
  const ms = Number(fields.get('history_heartbeat_age_ms'))
  return ms >= 0 ? ms : Number.MAX_SAFE_INTEGER
}

function readRecorder(text: string): Recorder {
  const [, state = '', lagMs, name = ''] = /^state=(\w+),lag_ms=(\d+),name=(.*)$/s.exec(text) ?? []
  return { name, state, lagMs: Number(lagMs ?? 0) }
}
