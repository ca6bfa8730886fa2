import type { ControlOrder } from './control-history.ts'
import type { Moment } from './history.ts'

/** Allowance for bytes that are in flight: to a client after a lease ends, or from the upstream to a gateway. */
export const LATE_MS = 1_000

/** An edit without an answer is in the log after so long, or never. */
const LOST_MS = 10_000

/** Orders that may have lifted something, by the label of what they lift. */
export function liftsOf(orders: readonly ControlOrder[]): Map<string, ControlOrder[]> {
  const lifts = new Map<string, ControlOrder[]>()
  for (const order of orders) {
    if (order.kind.type === 'lift' && order.outcome.state !== 'none')
      add(lifts, order.kind.label, order)
  }
  return lifts
}

export function isLifted(
  lifts: ReadonlyMap<string, readonly ControlOrder[]>,
  label: string,
  tick: number,
): boolean {
  return lifts.get(label)?.some(({ sent }) => sent.tick < tick) === true
}

/** Reports whether the TTL of a revocation may have ended at a time. */
export function mayHaveExpired({ kind, sent }: ControlOrder, ms: number): boolean {
  if (kind.type !== 'revoke-channel' || kind.ttlMs === undefined) return false
  return ms > sent.ms + kind.ttlMs - LATE_MS
}

export function add(map: Map<string, ControlOrder[]>, key: string, order: ControlOrder): void {
  const list = map.get(key)
  if (list) list.push(order)
  else map.set(key, [order])
}

/** Reports whether the reply to an order guarantees that it is in effect at a gateway at a moment. */
export function isBinding(
  { answered, outcome, place: origin }: ControlOrder,
  place: string,
  sent: Moment,
): boolean {
  if (!answered || sent.tick < answered.tick) return false
  switch (outcome.state) {
    case 'everywhere':
      return true
    case 'here':
      return place === origin
    case 'partly':
      return (
        !outcome.missing.includes(place) || sent.ms > answered.ms + outcome.fencedInMs + LATE_MS
      )
    case 'open':
    case 'none':
      return false
  }
}

/**
 * Reports whether an edit is not what a gateway could have gone by: another came after it, or it came later.
 *
 * @param newest When the newest edits were sent that were in force there for certain.
 */
export function isReplaced(
  { sent, answered, outcome }: ControlOrder,
  newest: Moment,
  event: Moment,
): boolean {
  if (sent.tick > event.tick) return true
  return answered && outcome.state !== 'open'
    ? newest.tick > answered.tick
    : newest.ms > sent.ms + LOST_MS
}

export function told({ label, place, kind, answered, outcome }: ControlOrder): string {
  return `${label} (${JSON.stringify(kind)} at ${place}) was answered ${outcome.state} at ${answered?.ms}`
}
