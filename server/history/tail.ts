import type { Position } from '../../shared/protocol/position.ts'
import type { HistoryRule } from '../foundation/config/history-rules.ts'
import type { RuleSlot, Slot } from './share.ts'
import { firstIndex } from '../foundation/base/sorted-list.ts'

/** A recorded message. */
export interface Recorded extends Position {
  /** A byte string: a small buffer would keep a whole slab of Node.js's pool alive. */
  readonly payload: string
  /** The user name of the token session that published it, under `sender yes`. */
  readonly sender: string | undefined
  /** Monotonic milliseconds. */
  readonly atMs: number
  /** When it was recorded, in Unix milliseconds. With an upstream, by the upstream's clock. */
  readonly timeMs: number
}

/** What a message and a channel count against `history-max-memory`, besides their own bytes. */
export const MESSAGE_OVERHEAD_BYTES = 128
export const CHANNEL_OVERHEAD_BYTES = 512

/** The kept messages of one channel, oldest first. */
export class Tail {
  readonly channel: string
  readonly rule: HistoryRule
  /** The highest number that was removed or never kept. A resume from below it has a gap. */
  floor: number
  /** What it counts against `history-max-memory`. */
  memoryBytes: number
  /** Its positions in the log's eviction orders. */
  ruleSlot: RuleSlot<Tail> | undefined
  prefixSlot: Slot<Tail> | undefined
  /** See `ScanOrder`. */
  scanSlot = 0
  /** The second in which the log checks its age next. */
  checkSecond: number | undefined
  #messages: (Recorded | undefined)[] = []
  #start = 0
  #payloadBytes = 0

  constructor(channel: string, rule: HistoryRule, floor: number) {
    this.channel = channel
    this.rule = rule
    this.floor = floor
    this.memoryBytes = CHANNEL_OVERHEAD_BYTES + channel.length
  }

  get length(): number {
    return this.#messages.length - this.#start
  }

  /** A copy. */
  get messages(): Recorded[] {
    return this.#messages.slice(this.#start) as Recorded[]
  }

  get newest(): Recorded | undefined {
    return this.#messages.at(-1)
  }

  /** The highest number that was recorded for the channel, whether or not it is kept. Deleted messages do not count. */
  get lastNumber(): number {
    return Math.max(this.floor, this.newest?.number ?? 0)
  }

  /** @param index From 0, the oldest. */
  at(index: number): Recorded | undefined {
    return this.#messages[this.#start + index]
  }

  /** The index of the first message that passes a test which all later messages pass too; `length` if there is none. */
  search(passes: (message: Recorded) => boolean): number {
    return firstIndex(this.length, (index) => passes(this.at(index) as Recorded))
  }

  /** The kept message with a number. */
  find(number: number): Recorded | undefined {
    const message = this.at(this.search((one) => one.number >= number))
    return message?.number === number ? message : undefined
  }

  /** Appends a message, and removes the oldest ones beyond the rule's count and bytes. */
  push(message: Recorded): void {
    // A literal has no spare capacity, which matters with a million channels of one message.
    if (this.#messages.length === 0) this.#messages = [message]
    else this.#messages.push(message)
    this.#count(message, 1)
    this.#limit()
  }

  /** Inserts messages (oldest first) before all others, and applies the rule's count and bytes. */
  prepend(messages: readonly Recorded[]): void {
    if (this.#start < messages.length) {
      // Spare slots in proportion to the length keep repeated calls linear.
      const start = messages.length + (this.length >>> 1)
      const free = Array.from<Recorded | undefined>({ length: start })
      this.#messages = free.concat(this.#messages.slice(this.#start))
      this.#start = start
    }
    this.#start -= messages.length
    for (const [index, message] of messages.entries()) {
      this.#messages[this.#start + index] = message
      this.#count(message, 1)
    }
    this.#limit()
  }

  /** Removes the messages that were recorded at or before a monotonic time. */
  removeUntil(atMs: number): void {
    while (this.length > 0 && (this.at(0) as Recorded).atMs <= atMs) this.#shift()
  }

  /** Removes messages by number, in one pass. The floor stays, so that they leave no gap. */
  remove(numbers: ReadonlySet<number>): void {
    let lowest = Infinity
    for (const number of numbers) lowest = Math.min(lowest, number)
    const messages = this.#messages
    let end = this.#start + this.search(({ number }) => number >= lowest)
    for (let at = end; at < messages.length; at++) {
      const message = messages[at] as Recorded
      if (numbers.has(message.number)) this.#count(message, -1)
      else messages[end++] = message
    }
    messages.length = end
  }

  #limit(): void {
    const { count, bytes } = this.rule
    while (this.length > count || this.#payloadBytes > bytes) this.#shift()
  }

  #shift(): void {
    const oldest = this.at(0) as Recorded
    this.#messages[this.#start++] = undefined
    this.#count(oldest, -1)
    this.floor = Math.max(this.floor, oldest.number)
    if (this.#start < this.length) return
    this.#messages = this.#messages.slice(this.#start)
    this.#start = 0
  }

  #count({ payload, sender }: Recorded, sign: 1 | -1): void {
    this.#payloadBytes += sign * payload.length
    this.memoryBytes += sign * (MESSAGE_OVERHEAD_BYTES + payload.length + (sender?.length ?? 0))
  }
}
