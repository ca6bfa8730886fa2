/** A shorter slice would spend over a tenth of its time on the event-loop iteration around it. */
const SHORTEST_MS = 0.25

/** The longest that writes to subscribers delay other clients' commands. */
export const LONGEST_SLICE_MS = 10

/** A long queue gets longer slices, about an eighth of the time it needs, which saves iterations when the CPU is scarce. */
const BY_QUEUE = { msPerOutput: 0.0015, mostMs: 2 }

/** While subscribers wait, writing gets this multiple of the time spent on other work. A write costs far more than a PUBLISH. */
const WRITE_SHARE = 4

/**
 * How long the flusher writes to subscribers before the event loop reads again, in ms. Messages read between two slices join the
 * writes that are still queued.
 *
 * @param breakMs Time since the previous slice, if that left outputs in the queue; otherwise 0.
 */
export function sliceLength(outputs: number, breakMs: number): number {
  const byQueueMs = Math.min(outputs * BY_QUEUE.msPerOutput, BY_QUEUE.mostMs)
  return Math.min(Math.max(SHORTEST_MS, byQueueMs, breakMs * WRITE_SHARE), LONGEST_SLICE_MS)
}
