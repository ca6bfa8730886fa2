import { sumCounts, type Answer } from '../answers.ts'
import { plural } from '../format.ts'
import { RECENT_MS, type Finding } from './findings.ts'
import { sum } from './history.ts'
import { numbered, type Fields } from './info.ts'

/** The numbers of a line of INFO hooks, by their names. */
type Counts = ReadonlyMap<string, number>

/** The outcomes in which a hook gave no decision. */
export const HOOK_FAILURES = ['failed', 'timeout', 'overloaded'] as const

/** Messages that one hook failed between two readings. */
export interface HookFailure {
  readonly hook: string
  readonly outcome: string
  readonly count: number
  /** Monotonic. */
  readonly seenMs: number
}

interface HookReading {
  readonly gateway: Answer['gateway']
  readonly fields: Fields
  readonly hookFailures: readonly HookFailure[]
}

interface MergedHook {
  readonly name: string
  readonly counts: Counts
  /** The names of the gateways without it. */
  readonly missingOn: readonly string[]
}

function readHooks(fields: Fields): ReadonlyMap<string, Counts> {
  return new Map(
    numbered(fields, 'hook').map((line) => {
      const pairs = line.split(',').map((pair) => pair.split('='))
      const name = pairs.find(([key]) => key === 'name')?.[1] ?? ''
      const counts = pairs
        .filter(([key]) => key !== 'name')
        .map(([key = '', value]) => [key, Number(value)] as const)
      return [name, new Map(counts)]
    }),
  )
}

/** Sums INFO hooks over gateways. */
export function mergeHooks(readings: readonly HookReading[]): readonly MergedHook[] {
  const all = readings.map(({ gateway, fields }) => ({ gateway, hooks: readHooks(fields) }))
  return [...new Set(all.flatMap(({ hooks }) => [...hooks.keys()]))].map((name) => ({
    name,
    counts: sumCounts(all.flatMap(({ hooks }) => hooks.get(name) ?? [])),
    missingOn: all.filter(({ hooks }) => !hooks.has(name)).map(({ gateway }) => gateway.name),
  }))
}

/** One gateway's failures of the last minute, from the growth of its counters since the reading `before`. */
export function recentHookFailures(
  before: Omit<HookReading, 'gateway'> | undefined,
  fields: Fields,
  nowMs: number,
): readonly HookFailure[] {
  if (before === undefined) return []
  const earlier = readHooks(before.fields)
  const added = [...readHooks(fields)].flatMap(([hook, counts]) =>
    HOOK_FAILURES.map((outcome) => {
      const count = (counts.get(outcome) ?? 0) - (earlier.get(hook)?.get(outcome) ?? 0)
      return { hook, outcome, count, seenMs: nowMs }
    }),
  )
  // After CONFIG RESETSTAT or a restart, the difference is negative.
  return [...before.hookFailures, ...added].filter(
    ({ count, seenMs }) => count > 0 && nowMs - seenMs < RECENT_MS,
  )
}

/** One finding for each hook that has failed recently. */
export function hookFindings(readings: readonly HookReading[]): Finding[] {
  const all = readings.flatMap(({ hookFailures }) => hookFailures)
  return [...new Set(all.map(({ hook }) => hook))].map((name) => {
    const own = all.filter(({ hook }) => hook === name)
    const messages = plural(sum(own.map(({ count }) => count)), 'message')
    const outcomes = [...new Set(own.map(({ outcome }) => outcome))].join(', ')
    const title = `Publish hook ${name} is failing`
    return { rank: 'bad', title, detail: `${messages} not published: ${outcomes}`, more: 'health' }
  })
}
