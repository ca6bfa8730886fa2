import type { Clock, Timer } from '../foundation/base/clock.ts'
import type { Progress, Scheduler } from '../foundation/base/scheduler.ts'
import type { HistoryRule } from '../foundation/config/history-rules.ts'
import { Floors } from './floors.ts'
import type { Jump } from './jumps.ts'
import { ScanOrder } from './scan-order.ts'
import { Shares } from './shares.ts'
import { Tail, type Recorded } from './tail.ts'

/** Removes the expired messages of the current log, so that quiet channels release their memory too. */
export function expireEverySecond(
  clock: Clock,
  scheduler: Scheduler,
  log: () => HistoryLog,
): Timer {
  let pass: Progress | undefined
  return clock.every(1_000, () => {
    if (pass?.isDone !== false) pass = scheduler.forEach(log().expire(), () => {})
  })
}

/** The kept messages of all channels, within their rules and within a memory limit. Of an expired or evicted channel, only its floor remains. */
export class HistoryLog {
  memoryBytes = 0
  messageCount = 0
  /** Channels that were dropped for memory. */
  evictions = 0
  /** One for each restart that the log has been saved across. */
  jumps: readonly Jump[] = []
  /** The floor of such a channel stays exact. Meant for few channels, because each is checked again and again. */
  isInUse: (channel: string) => boolean = () => false
  /** Receives each channel that is dropped for memory. */
  onEviction: ((tail: Tail) => void) | undefined
  readonly #clock: Pick<Clock, 'monotonicMs'>
  readonly #maxBytes: number
  readonly #evicted: ((channel: string) => void) | undefined
  readonly #tails = new Map<string, Tail>()
  readonly #floors = new Map<HistoryRule, Floors>()
  /** Tails by the monotonic second in which their oldest message expires, or they do. */
  readonly #checks = new Map<number, Set<Tail>>()
  readonly #shares = new Shares()
  readonly #scanOrder = new ScanOrder()
  #checkedSecond: number

  /** @param evicted Makes it a cache, which keeps empty channels until its owner deletes them. */
  constructor(
    clock: Pick<Clock, 'monotonicMs'>,
    maxBytes: number,
    evicted?: (channel: string) => void,
  ) {
    this.#evicted = evicted
    this.#clock = clock
    this.#maxBytes = maxBytes
    this.#checkedSecond = Math.floor(clock.monotonicMs() / 1000)
  }

  get channelCount(): number {
    return this.#tails.size
  }

  /** A channel's messages, without the expired ones. Read it at once: it is not updated if the channel is evicted or new. */
  read(channel: string, rule: HistoryRule): Tail {
    this.#floorsOf(rule).read(channel)
    const tail = this.#tails.get(channel)
    if (tail === undefined) return this.#emptyTail(channel, rule)
    this.#removeUntil(tail, this.#clock.monotonicMs() - rule.ageMs)
    return tail
  }

  /** All channels: those of which only a floor remains, then the others, the least recently written first. */
  tails(): Tail[] {
    const empty = [...this.#floors].flatMap(([rule, floors]) =>
      floors.entries().map(([channel, floor]) => new Tail(channel, rule, floor)),
    )
    return [
      ...empty.filter(({ channel }) => !this.#tails.has(channel)),
      ...[...this.#tails.values()].sort((a, b) => a.lastNumber - b.lastNumber),
    ]
  }

  /** One step of an iteration over the channels that have messages. It begins and ends with the cursor 0. */
  scan(cursor: number, count: number): { readonly next: number; readonly channels: string[] } {
    const { next, tails } = this.#scanOrder.page(cursor, count)
    const nowMs = this.#clock.monotonicMs()
    const kept = tails.filter(({ newest, rule }) => newest && newest.atMs > nowMs - rule.ageMs)
    return { next, channels: kept.map(({ channel }) => channel) }
  }

  /** The floor of a rule's channels that {@link tails} does not list. */
  floorOf(rule: HistoryRule): number {
    return this.#floorsOf(rule).base
  }

  raiseFloor(rule: HistoryRule, number: number): void {
    this.#floorsOf(rule).base = Math.max(this.floorOf(rule), number)
  }

  append(channel: string, rule: HistoryRule, message: Recorded): void {
    const tail = this.#written(channel, rule)
    this.#count(tail, -1)
    tail.push(message)
    this.#grown(tail)
  }

  /** Notes a message that is too large to keep. */
  skip(channel: string, rule: HistoryRule, number: number): void {
    const tail = this.#written(channel, rule)
    this.#count(tail, -1)
    tail.floor = number
    this.#grown(tail)
  }

  /** Removes all messages of a channel. @returns How many there were. */
  trim(channel: string, rule: HistoryRule): number {
    const tail = this.read(channel, rule)
    const { length } = tail
    this.#removeUntil(tail, Infinity)
    return length
  }

  /** Removes single messages of a channel, without a gap. */
  remove(channel: string, numbers: ReadonlySet<number>): void {
    const tail = this.#tails.get(channel)
    if (tail === undefined) return
    this.#count(tail, -1)
    tail.remove(numbers)
    this.#count(tail, 1)
  }

  /** Adds messages from the upstream or a snapshot that precede those of the channel, and replaces its floor. */
  prepend(channel: string, rule: HistoryRule, floor: number, messages: readonly Recorded[]): void {
    if (messages.length === 0 && !this.#evicted) return this.#floorsOf(rule).read(channel, floor)
    const tail = this.#written(channel, rule)
    this.#count(tail, -1)
    this.#cancelCheck(tail)
    tail.floor = floor
    tail.prepend(messages)
    this.#grown(tail)
  }

  /** Removes a channel without noting its floor. A cache can, since it loads the channel again before its next use. */
  delete(channel: string): void {
    const tail = this.#tails.get(channel)
    if (tail === undefined) return
    this.#cancelCheck(tail)
    this.#tails.delete(channel)
    this.#count(tail, -1)
    this.#shares.delete(tail)
    this.#scanOrder.delete(tail)
  }

  /** Removes expired messages and channels, one channel per step. */
  *expire(): IterableIterator<void> {
    while (this.#checkedSecond < Math.floor(this.#clock.monotonicMs() / 1000)) {
      const second = this.#checkedSecond + 1
      for (const tail of this.#checks.get(second) ?? []) {
        this.#cancelCheck(tail)
        this.#removeUntil(tail, second * 1000 - tail.rule.ageMs)
        if (tail.length > 0) this.#planCheck(tail)
        else if (!this.#evicted) this.#forget(tail)
        yield
      }
      // Only now, so that the next pass repeats a second in which this one failed.
      this.#checkedSecond = second
    }
  }

  #grown(tail: Tail): void {
    this.#count(tail, 1)
    if (tail.checkSecond === undefined) this.#planCheck(tail)
    this.#evict()
  }

  #emptyTail(channel: string, rule: HistoryRule): Tail {
    return new Tail(channel, rule, this.#floorsOf(rule).of(channel))
  }

  #floorsOf(rule: HistoryRule): Floors {
    const known = this.#floors.get(rule)
    const floors = known ?? new Floors((channel) => this.isInUse(channel))
    if (known === undefined) this.#floors.set(rule, floors)
    return floors
  }

  #forget({ channel, rule, lastNumber }: Tail): void {
    this.delete(channel)
    this.#floorsOf(rule).removed(channel, lastNumber)
  }

  /** Finds or creates a tail, and makes it the last to be evicted. */
  #written(channel: string, rule: HistoryRule): Tail {
    const known = this.#tails.get(channel)
    const tail = known ?? this.#emptyTail(channel, rule)
    this.#shares.written(tail)
    if (known) return known
    this.#tails.set(channel, tail)
    this.#scanOrder.add(tail)
    this.#count(tail, 1)
    return tail
  }

  #evict(): void {
    while (this.memoryBytes > this.#maxBytes) {
      const tail = this.#shares.nextToEvict
      if (tail === undefined) return
      this.#forget(tail)
      this.evictions++
      this.onEviction?.(tail)
      this.#evicted?.(tail.channel)
    }
  }

  #removeUntil(tail: Tail, atMs: number): void {
    this.#count(tail, -1)
    tail.removeUntil(atMs)
    this.#count(tail, 1)
  }

  #count(tail: Tail, sign: 1 | -1): void {
    this.memoryBytes += sign * tail.memoryBytes
    this.messageCount += sign * tail.length
    this.#shares.count(tail, sign)
  }

  #planCheck(tail: Tail): void {
    const sinceMs = tail.at(0)?.atMs ?? this.#clock.monotonicMs()
    const dueSecond = Math.ceil((sinceMs + tail.rule.ageMs) / 1000)
    const second = Math.max(dueSecond, this.#checkedSecond + 1)
    tail.checkSecond = second
    this.#checks.set(second, (this.#checks.get(second) ?? new Set<Tail>()).add(tail))
  }

  #cancelCheck(tail: Tail): void {
    const second = tail.checkSecond
    if (second === undefined) return
    tail.checkSecond = undefined
    const tails = this.#checks.get(second)
    tails?.delete(tail)
    if (tails?.size === 0) this.#checks.delete(second)
  }
}
