import type { Answer } from '../answers.ts'
import { plural, showSeconds } from '../format.ts'
import { eventsOf, sum, within } from './history.ts'
import type { Interval } from './interval.ts'
import type { Fields } from './info.ts'

/** Events count as current for this long. Milliseconds. */
export const RECENT_MS = 60_000

/** Lag of the event loop that is reported. Milliseconds. */
const NOTICEABLE_LAG_MS = 100

/** Delivery lag that is reported. Seconds. */
const LATE_SECONDS = 1

/** Share of `maxclients` that is reported. */
const NEARLY_FULL = 0.9

/** Closes that the peer or an operator asked for. */
const INTENDED_CLOSES: ReadonlySet<string> = new Set([
  'quit',
  'peer-closed',
  'idle',
  'killed',
  'shutdown',
  'draining',
  'revoked',
  'permissions-changed',
])

/** Something that needs an operator's attention. */
export interface Finding {
  /** `bad`: service or messages were lost. */
  readonly rank: 'bad' | 'warn'
  readonly title: string
  readonly detail: string
  /** The view that tells more. */
  readonly more: 'refusals' | 'queues' | 'configuration' | 'health'
}

const EVENTS = [
  ['gap', 'bad', 'gap', 'in upstream messages', 'health'],
  ['lost', 'bad', 'drop', 'caused by WebSocket limits', 'configuration'],
  ['rejected', 'bad', 'connection', 'rejected', 'configuration'],
  ['closed', 'warn', 'connection', 'closed by the server', 'queues'],
  ['login', 'warn', 'login', 'rejected', 'refusals'],
  ['denied', 'warn', 'command', 'denied', 'refusals'],
] as const

/** Finds the trouble of the last minute, the worst first. */
export function findingsOf(intervals: readonly Interval[]): Finding[] {
  const recent = within(intervals, RECENT_MS)
  const findings: Finding[] = []
  for (const [kind, rank, noun, fate, more] of EVENTS) {
    const reasons = [...eventsOf(recent, kind)].filter(
      ([reason]) => kind !== 'closed' || !INTENDED_CLOSES.has(reason),
    )
    if (reasons.length === 0) continue
    const title = `${plural(sum(reasons.map(([, count]) => count)), noun)} ${fate}`
    findings.push({ rank, title, detail: reasons.map(([reason]) => reason).join(', '), more })
  }
  const warn = (title: string, detail: string, more: Finding['more']): void => {
    findings.push({ rank: 'warn', title, detail, more })
  }
  const { slow = 0 } = recent.at(-1) ?? {}
  const lagMs = worstLagMs(recent)
  if (slow > 0) warn(plural(slow, 'slow consumer'), 'messages are queueing up', 'queues')
  if (lagMs >= NOTICEABLE_LAG_MS)
    warn(`Event loop stalled for ${lagMs} ms`, 'all clients were delayed', 'health')
  return findings
}

interface Reading {
  readonly gateway: Answer['gateway']
  readonly fields: Fields
}

/** Warns of a gateway that is behind its upstream. */
export function deliveryLagFinding({ gateway, fields }: Reading): Finding[] {
  const seconds = Number(fields.get('upstream_lag_usec') ?? 0) / 1e6
  if (seconds < LATE_SECONDS) return []
  const detail = `${gateway.name || 'the gateway'} is behind the upstream`
  return [
    { rank: 'warn', title: `Delivery lag of ${showSeconds(seconds)}`, detail, more: 'health' },
  ]
}

/** Warns of a gateway near `maxclients`, which the sum over a fleet would hide. */
export function capacityFinding({ gateway, fields }: Reading): Finding[] {
  const [clients, limit] = [fields.get('connected_clients'), fields.get('maxclients')]
  if (!(Number(clients) >= Number(limit) * NEARLY_FULL)) return []
  const detail = `${clients} of maxclients ${limit}${gateway.name && ` on ${gateway.name}`}`
  return [{ rank: 'warn', title: 'Near the connection limit', detail, more: 'configuration' }]
}

/** The longest lag of the event loop in some intervals. */
export function worstLagMs(intervals: readonly Interval[]): number {
  return Math.max(0, ...intervals.map(({ lagMs }) => lagMs))
}
