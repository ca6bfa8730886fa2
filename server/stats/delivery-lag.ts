import type { LinkFigures } from '../broker/status.ts'
import type { Flusher } from '../delivery/flusher.ts'
import type { HistoryStore } from '../history/store.ts'

interface LagHost {
  readonly flusher: Pick<Flusher, 'delayMs'>
  readonly history: Pick<HistoryStore, 'shared'>
}

/** How long a message waits in the upstream, on the slowest link, and then for its write to a subscriber. */
export function deliveryLagMs({ flusher, history }: LagHost, { readLagMs }: LinkFigures): number {
  return Math.max(readLagMs, history.shared?.readLagMs ?? 0) + flusher.delayMs
}
