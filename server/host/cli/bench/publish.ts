import { randomBytes } from 'node:crypto'
import { performance } from 'node:perf_hooks'
import { isError } from '../../../../shared/protocol/resp/types.ts'
import { sleep, systemClock } from '../../../foundation/base/clock.ts'
import { Connection } from '../remote/connection.ts'
import { missingRules } from './failures.ts'
import { SEQUENCE_DIGITS } from './options.ts'
import { rejected, type Plan } from './plan.ts'
import type { Tally } from './tally.ts'

/** Bounds on unanswered publishes, so that a stalled server cannot exhaust the generator's memory. */
const MAX_PENDING = 100_000
const MAX_PENDING_BYTES = 32 * 1_048_576

/** After this long without a reply or a delivery, the rest counts as lost. */
const QUIET_MS = 5_000
const POLL_MS = 50

/** How publishing went, beyond the tally. */
export interface Publishing {
  /** Until the last delivery, and at least the time that the due messages span. */
  readonly seconds: number
  /** The share of the time that the generator's event loop was busy, from 0 to 1. */
  readonly utilization: number
  readonly isDisconnected: boolean
}

/**
 * Publishes in an open loop, where the schedule does not wait for replies, and then waits for the deliveries.
 *
 * @throws {BackendError} The publisher cannot connect, or may not publish.
 */
export async function publish(
  { publisher, stem, glob }: Plan,
  tally: Tally,
  signal: AbortSignal,
): Promise<Publishing> {
  const connection = new Connection(() => publisher, { isRepeatable: true })
  try {
    const reply = await connection.send(['PUBLISH', `${stem}0`, 'probe'])
    if (isError(reply))
      throw rejected(
        publisher,
        'PUBLISH',
        reply.message,
        missingRules(reply.message, glob, '+publish'),
      )
    let isDisconnected = false
    void countReplies(connection, tally).then(() => (isDisconnected = true))
    const before = performance.eventLoopUtilization()
    await sendOnSchedule(connection, stem, tally, () => signal.aborted || isDisconnected)
    const { utilization } = performance.eventLoopUtilization(before)
    await settle(tally)
    const endMs = Math.max(tally.lastDeliveryMs, tally.dueMs(tally.due))
    return { seconds: (endMs - tally.startMs) / 1_000, utilization, isDisconnected }
  } finally {
    connection.close()
  }
}

async function sendOnSchedule(
  connection: Connection,
  stem: string,
  tally: Tally,
  isStopped: () => boolean,
): Promise<void> {
  const { channels, size } = tally.load
  // A repeated byte would flatter compression.
  const filler = randomBytes(size).toString('hex').slice(SEQUENCE_DIGITS, size)
  const window = Math.min(MAX_PENDING, MAX_PENDING_BYTES / size)
  tally.startMs = systemClock.monotonicMs()
  while (!isStopped()) {
    const hasMore = tally.advance(systemClock.monotonicMs())
    // One string for the batch, where encodeCommand would allocate several buffers for each message.
    let batch = ''
    for (; tally.sent < Math.min(tally.due, tally.answered + window); tally.sent++) {
      const channel = stem + (tally.sent % channels)
      const payload = String(tally.sent).padStart(SEQUENCE_DIGITS, '0') + filler
      batch += `*3\r\n$7\r\nPUBLISH\r\n$${channel.length}\r\n${channel}\r\n$${size}\r\n${payload}\r\n`
    }
    if (batch !== '') connection.write(Buffer.from(batch, 'latin1'))
    if (!hasMore) return
    await sleep(1)
  }
}

/** Ends with the connection. */
async function countReplies(connection: Connection, tally: Tally): Promise<void> {
  for (;;) {
    const reply = await connection.receive()
    if (reply === undefined) return
    if (tally.answered < tally.sent) tally.answer(isError(reply) ? reply.message : undefined)
  }
}

/** Counts polls instead of time, so that a stall of the generator does not turn unread messages into losses. */
async function settle(tally: Tally): Promise<void> {
  for (let quietMs = 0; quietMs < QUIET_MS && !tally.isSettled;) {
    const before = tally.answered + tally.received
    await sleep(POLL_MS)
    quietMs = tally.answered + tally.received > before ? 0 : quietMs + POLL_MS
  }
}
