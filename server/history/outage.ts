import type { Position } from '../../shared/protocol/position.ts'

/** The backend library retries a publish for longer than this, so outages that end so close together need only one reload. */
const SAME_OUTAGE_MS = 4_000

/** The end of a time in which publishes could fail. The history has no gap for a message that was never published. */
export interface Outage {
  /** Unix milliseconds by the shared clock. */
  readonly endMs: number
  readonly head: Position
}

/** Picks the outage that all gateways report. Each recovers from the same one at its own time, and the first stands for them all. */
export function latestOutage(reports: readonly (Outage | undefined)[]): Outage | undefined {
  const outages = reports.filter((one) => one !== undefined).toSorted((a, b) => a.endMs - b.endMs)
  const lastMs = outages.at(-1)?.endMs ?? 0
  return outages.find(({ endMs }) => endMs > lastMs - SAME_OUTAGE_MS)
}
