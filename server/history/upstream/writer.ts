import type { Position } from '../../../shared/protocol/position.ts'
import type { Clock, Timer } from '../../foundation/base/clock.ts'
import { type DataLink, runScript } from '../../fleet/upstream/data-link.ts'
import { numbersOf } from '../../fleet/upstream/replies.ts'
import { APPEND, SWEEP, SWEPT } from './scripts.ts'
import { MESSAGE_ARGUMENTS, AppendQueue, type Heard } from './append-queue.ts'

/** Limits of one call, which keep the script short. */
const BATCH_MESSAGES = 128
const BATCH_BYTES = 524_288
/** The upstream holds a call's messages several times before it evicts for them, so a small history gets small calls. */
const BATCH_SHARE = 1 / 8
const LEAST_BATCH_BYTES = 32_768
const MAX_CALLS_IN_FLIGHT = 16

/** A standby reads the head so often while it holds messages, and more rarely after an error. */
const PROBE_MS = 20
const ERROR_MS = 250
/** It starts to write if the head has stood still for this long, or if the writer is far behind. */
const STALL_MS = 50
const FAR_BEHIND_MS = 1_000
/** Messages before this recorder's first one may stay unwritten for so long, before they count as lost. */
const HOLE_MS = 3_000

const SWEEP_MS = 1_000

export interface WriterParts {
  readonly clock: Clock
  readonly link: Pick<DataLink, 'run'>
  readonly atEndOfTurn: (callback: () => void) => void
  /** The policy's limits, as script arguments. The first begins with the memory limit. */
  readonly limits: () => readonly string[]
  readonly written: (count: number) => void
  /** A write has evicted a channel of the rule with this index. @param idleMs The age of its newest message. */
  readonly evicted: (ruleIndex: number, idleMs: number) => void
  /** The stored channels are assigned to other rules than those in effect. */
  readonly outdated: () => void
  /** The epoch has ended, so the numbers mean nothing any more. */
  readonly ended: () => void
  /** The head stands still below the first message held here: the recorder that had the missing ones is gone. */
  readonly hole: (head: Position) => void
}

/**
 * Numbers what a recorder hears within one epoch, and writes it. Both recorders hold the same messages under the same numbers, and the script
 * skips what it has, so either may write at any time. To save work, the one whose call wrote nothing only watches the head.
 */
export class Writer {
  isWriting: boolean
  readonly epoch: number
  readonly #parts: WriterParts
  /** Heard and not known to be written. */
  readonly #queue = new AppendQueue()
  /** The number of the first message in the queue, or of the next one. */
  #first: number
  /** The highest number that is written or in flight. */
  #sent = 0
  #head = 0
  #headMovedMs: number
  #calls = 0
  #rejectedSinceMs: number | undefined
  #isFlushDue = false
  #isSweeping = false
  #isStopped = false
  #probe: Timer | undefined
  readonly #sweeps: Timer

  /** @param after The position directly before the next message that is added. */
  constructor(parts: WriterParts, after: Position, isWriting: boolean) {
    this.#parts = parts
    this.epoch = after.epoch
    this.#first = after.number + 1
    this.isWriting = isWriting
    this.#headMovedMs = parts.clock.monotonicMs()
    this.#sweeps = parts.clock.every(SWEEP_MS, () => this.#sweep())
    this.#probeAfter(0)
  }

  /** The position of the last message that was added. */
  get position(): Position {
    return { epoch: this.epoch, number: this.#first + this.#queue.size - 1 }
  }

  get queuedBytes(): number {
    return this.#queue.bytes
  }

  /** The age of the oldest message that is not known to be written. */
  get lagMs(): number {
    const { oldestMs } = this.#queue
    return oldestMs === undefined ? 0 : this.#parts.clock.monotonicMs() - oldestMs
  }

  /** For how long its calls have failed; undefined if the last one succeeded. */
  get rejectedMs(): number | undefined {
    const sinceMs = this.#rejectedSinceMs
    return sinceMs === undefined ? undefined : this.#parts.clock.monotonicMs() - sinceMs
  }

  add(message: Heard): void {
    if (this.#queue.size === 0 && this.#first <= this.#head) {
      this.#first++
      return
    }
    this.#queue.push(message)
    this.#continue()
  }

  /** @returns The messages that are not known to be written. */
  stop(): readonly Heard[] {
    this.#isStopped = true
    this.#probe?.cancel()
    this.#sweeps.cancel()
    return this.#queue.messages
  }

  #continue(): void {
    if (this.#isStopped || this.#head >= this.position.number) return
    if (this.isWriting && this.#queue.size > 0) this.#flushSoon()
    else this.#probeAfter(PROBE_MS)
  }

  #flushSoon(): void {
    if (this.#isFlushDue) return
    this.#isFlushDue = true
    this.#parts.atEndOfTurn(() => {
      this.#isFlushDue = false
      this.#flush()
    })
  }

  #flush(): void {
    const wantedBytes = Number.parseInt(this.#parts.limits()[0] ?? '') * BATCH_SHARE
    const maxBytes =
      wantedBytes < BATCH_BYTES ? Math.max(wantedBytes, LEAST_BATCH_BYTES) : BATCH_BYTES
    while (this.isWriting && !this.#isStopped && this.#calls < MAX_CALLS_IN_FLIGHT) {
      const from = Math.max(this.#first, this.#sent + 1)
      const args = this.#queue.batch(from - this.#first, BATCH_MESSAGES, maxBytes)
      if (args.length === 0) return
      this.#sent = from + args.length / MESSAGE_ARGUMENTS - 1
      this.#append(from, args)
    }
  }

  #probeAfter(ms: number): void {
    this.#probe ??= this.#parts.clock.after(ms, () => {
      this.#probe = undefined
      if (this.#calls === 0) this.#append(0, [])
    })
  }

  #append(first: number, messages: readonly string[]): void {
    const { link, limits, written, evicted } = this.#parts
    this.#calls++
    const args = (): string[] => [`${this.epoch}`, ...limits(), `${first}`].concat(messages)
    runScript(link, APPEND, args, (reply) => {
      this.#calls--
      if (this.#isStopped) return
      if (reply === undefined) {
        this.#rejectedSinceMs ??= this.#parts.clock.monotonicMs()
        this.#standBy()
        this.#probeAfter(ERROR_MS)
        return
      }
      this.#rejectedSinceMs = undefined
      const [epoch = 0, head = 0, count = 0, evictedRule, idleMs = 0] = numbersOf(reply)
      written(count)
      if (evictedRule !== undefined) evicted(evictedRule, idleMs)
      if (!this.#reached(epoch, head)) return
      if (count > 0) this.isWriting = true
      else if (messages.length > 0) this.#standBy()
      else this.#watch()
      this.#continue()
    })
  }

  #standBy(): void {
    this.isWriting = false
    this.#sent = 0
  }

  /** Forgets what is written. @returns False if the epoch has ended. */
  #reached(epoch: number, head: number): boolean {
    if (epoch !== this.epoch) {
      this.#parts.ended()
      return false
    }
    if (head !== this.#head) this.#headMovedMs = this.#parts.clock.monotonicMs()
    this.#head = head
    while (this.#first <= head && this.#queue.size > 0) {
      this.#queue.shift()
      this.#first++
    }
    return true
  }

  #watch(): void {
    const stillMs = this.#parts.clock.monotonicMs() - this.#headMovedMs
    if (this.#head < this.#first - 1) {
      if (stillMs >= HOLE_MS) this.#parts.hole({ epoch: this.epoch, number: this.#head })
      return
    }
    const { lagMs } = this
    if (Math.min(stillMs, lagMs) >= STALL_MS || lagMs >= FAR_BEHIND_MS) this.isWriting = true
  }

  #sweep(hasRetallied = false): void {
    if (this.#isSweeping) return
    this.#isSweeping = true
    const args = (): string[] => [`${this.epoch}`, ...this.#parts.limits()]
    runScript(this.#parts.link, SWEEP, args, (reply) => {
      this.#isSweeping = false
      if (this.#isStopped || reply === undefined) return
      const [epoch = 0, head = 0, swept = 0] = numbersOf(reply)
      if (!this.#reached(epoch, head)) return
      this.#continue()
      if (swept === SWEPT.more) this.#sweep(hasRetallied)
      // Only once: a recorder with a higher limit drops the accounts with every call.
      if (swept === SWEPT.retallied && !hasRetallied) this.#sweep(true)
      if (swept === SWEPT.outdated) this.#parts.outdated()
    })
  }
}
