/** Publishes at a steady rate to clients whose connections drop, and checks what each of them receives. */
import { setTimeout as sleep } from 'node:timers/promises'
import { seededRandom } from '../model/random.ts'
import { FlakyLink } from './flaky-link.ts'

/** The load and its outages. The same profile always gives the same schedule. */
export interface DropProfile {
  readonly clients: number
  readonly messagesPerSecond: number
  readonly durationMs: number
  readonly outageMs: number
  /** The mean time from the start of a client's outage to the start of its next. It varies by a third either way. */
  readonly periodMs: number
  readonly seed: number
}

/** The events that a product's client reports. */
export interface Receiver {
  message(payload: string): void
  /** The client reported that messages may be lost. */
  gap(): void
}

/** A server with one channel, and its client library. */
export interface Product {
  /** Connects a client through `link`, and resolves once it is subscribed. */
  subscribe(link: FlakyLink, receiver: Receiver): Promise<void>
  /** Publishes over a connection that never drops. */
  publish(payload: string): void
  /** Closes the publisher and all clients. */
  close(): void
}

export interface DropResult {
  readonly cutConnections: number
  readonly deliveredPercent: number
  readonly duplicates: number
  readonly gaps: number
  /** From publish to handler, over the messages that arrived. */
  readonly p50Ms: number
  readonly p99Ms: number
}

const PAYLOAD_BYTES = 100
const CONNECT_BATCH = 50

/** The longest wait for missing messages. It exceeds the longest default reconnect delay of both libraries. */
const PATIENCE_MS = 25_000

/** A message that precedes the measured ones. Socket.IO can recover only a client that has received something. */
const PRIMER = 'primer'

/** Runs a profile against a product, and closes the product. */
export async function runDrops(product: Product, profile: DropProfile): Promise<DropResult> {
  const messages = Math.ceil((profile.durationMs / 1_000) * profile.messagesPerSecond)
  const expected = messages * profile.clients
  const links = Array.from({ length: profile.clients }, () => new FlakyLink())
  const publishedMs = new Float64Array(messages)
  const delaysMs = new Float64Array(expected)
  const counts = { primed: 0, delivered: 0, duplicates: 0, gaps: 0 }
  const newReceiver = (): Receiver => {
    const seen = new Uint8Array(messages)
    return {
      message(payload) {
        if (payload === PRIMER) {
          counts.primed++
          return
        }
        const number = Number.parseInt(payload, 10)
        if (seen[number] === 1) {
          counts.duplicates++
          return
        }
        const sentMs = publishedMs[number]
        if (sentMs === undefined) throw new Error(`unexpected payload: ${payload}`)
        seen[number] = 1
        delaysMs[counts.delivered++] = performance.now() - sentMs
      },
      gap: () => {
        counts.gaps++
      },
    }
  }
  const publishAll = async (startMs: number): Promise<void> => {
    for (let number = 0; number < messages; number++) {
      await sleepUntil(startMs + (number * 1_000) / profile.messagesPerSecond)
      publishedMs[number] = performance.now()
      product.publish(String(number).padEnd(PAYLOAD_BYTES, '.'))
    }
  }

  try {
    for (let from = 0; from < links.length; from += CONNECT_BATCH) {
      const batch = links.slice(from, from + CONNECT_BATCH)
      await Promise.all(batch.map((link) => product.subscribe(link, newReceiver())))
    }
    product.publish(PRIMER)
    if (!(await waitFor(() => counts.primed >= links.length)))
      throw new Error(`only ${counts.primed} of ${links.length} clients got the first message`)

    const random = seededRandom(profile.seed)
    const startMs = performance.now()
    await Promise.all([
      publishAll(startMs),
      ...links.map((link) => {
        const startsMs = outageStarts(profile, random).map((offsetMs) => startMs + offsetMs)
        return interrupt(link, startsMs, profile.outageMs)
      }),
    ])
    await waitFor(() => counts.delivered === expected)
  } finally {
    product.close()
  }

  const sorted = delaysMs.subarray(0, counts.delivered).sort()
  const percentile = (share: number): number =>
    sorted[Math.floor(sorted.length * share)] ?? Number.NaN
  return {
    cutConnections: links.reduce((sum, link) => sum + link.cutConnections, 0),
    // Rounded down, so that a single loss never prints as 100.
    deliveredPercent: Math.floor((counts.delivered / expected) * 100_000) / 1_000,
    duplicates: counts.duplicates,
    gaps: counts.gaps,
    p50Ms: percentile(0.5),
    p99Ms: percentile(0.99),
  }
}

/** Draws the times at which one client's outages start, in ms from the first publish. */
function outageStarts({ periodMs, durationMs }: DropProfile, random: () => number): number[] {
  const starts: number[] = []
  for (let ms = random() * periodMs; ms < durationMs; ms += (periodMs * (2 + 2 * random())) / 3)
    starts.push(ms)
  return starts
}

async function interrupt(link: FlakyLink, startsMs: number[], outageMs: number): Promise<void> {
  for (const startMs of startsMs) {
    await sleepUntil(startMs)
    link.cut()
    await sleepUntil(startMs + outageMs)
    link.restore()
  }
}

function sleepUntil(ms: number): Promise<void> {
  return sleep(Math.max(0, ms - performance.now()))
}

async function waitFor(isDone: () => boolean): Promise<boolean> {
  const deadlineMs = performance.now() + PATIENCE_MS
  while (!isDone() && performance.now() < deadlineMs) await sleep(20)
  return isDone()
}
