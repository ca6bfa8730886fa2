import type { ClientEviction } from '../client/eviction.ts'
import type { Clock, Timer } from '../clock.ts'
import type { Counters } from '../command/counters.ts'
import { MOST_BYTES_IN_FLIGHT, type Output } from './output.ts'
import type { OutputGuard } from '../client/output-limits.ts'
import type { Turn } from './turn.ts'

/** Longest slice of replies, or of clients that were cut, before the event loop gets its turn, in ms. */
const SLICE_MS = 0.1

/**
 * A slice of subscribers lasts this part of the publishers' silence, the present one or the last if that was longer, up to `mostMs`.
 * While they send fast, the loop reads them after each write, and subscribers that were not written yet get the next messages in the
 * same write: against slices of 0.1 ms, 50 subscribers of a publisher that waits for each reply need a seventh of the writes. Where
 * they are slow or silent, a break only delays subscribers.
 */
const SILENCE = { part: 1 / 32, mostMs: 0.25 }

/** It also lasts this part of the break before it, up to the same bound: a loop that is busy reading must not starve subscribers. */
const BREAK_PART = 1 / 4

/**
 * Any slice once more waits than one write holds: then nothing is gained by letting more messages come, and
 * publishers must not get ahead of subscribers that read as fast as they are written.
 */
const LONG_SLICE_MS = 10

/**
 * A small flush after a rest has a slice as long as that rest, up to `sliceMs`. Publishers that left the server idle have nothing to
 * add, so a break only delays the last subscribers, by a turn of the loop and the timers that are due in it. Larger flushes lost 7 %
 * of their throughput that way.
 */
const SMALL_FLUSH = { outputs: 128, bytes: 4_096, sliceMs: 1 }

/**
 * A publisher that was just answered, and whose messages come to so many `bytes` for all subscribers, has brought more than a
 * millisecond of writing, and after two such bursts it mostly has more. From the second on, a flush lingers for `waitMs` after each, until
 * a write is full, and only in its first `mostMs`. Writes meanwhile would each have to be followed by another.
 */
const BURST = { bytes: 4_194_304, waitMs: 1, mostMs: 10 }

/** Bytes of messages after which their segments are sealed even though outputs wait: under steady load some always do. */
const LARGEST_TURN_BYTES = 4_194_304

/** Outputs that a slice writes in any case. After them it reads the clock for each: a hundredth of a write. */
const LEAST_OUTPUTS = { subscribers: 1, others: 7 }

/** Places that are kept while no output waits, and that may lie unused in front of waiting ones. */
const SPARE_PLACES = 4_096

/** Outputs that wait to be written, oldest first. Its places are used again: a turn allocates nothing. */
export class WriteQueue {
  #outputs: (Output | undefined)[] = []
  #head = 0
  #tail = 0
  /** Outputs that were ever taken. */
  taken = 0

  get length(): number {
    return this.#tail - this.#head
  }

  get isEmpty(): boolean {
    return this.#head === this.#tail
  }

  push(output: Output): void {
    if (this.#head > SPARE_PLACES) {
      this.#outputs = this.#outputs.slice(this.#head, this.#tail)
      this.#tail -= this.#head
      this.#head = 0
    }
    this.#outputs[this.#tail++] = output
  }

  /** Takes the oldest; undefined if none waits. */
  shift(): Output | undefined {
    if (this.#head === this.#tail) return undefined
    const output = this.#outputs[this.#head]
    this.#outputs[this.#head++] = undefined
    this.taken++
    if (this.#head === this.#tail) {
      this.#head = this.#tail = 0
      if (this.#outputs.length > SPARE_PLACES) this.#outputs = []
    }
    return output
  }
}

/** Environment of a {@link Flusher}. */
interface FlusherOptions {
  /** Calls back once everything readable in this turn of the event loop has been handled. */
  readonly atEndOfTurn: (callback: () => void) => void
  /** Monotonic milliseconds. */
  readonly nowMs: () => number
  readonly after: Clock['after']
  /** Ended when all outputs have been written. */
  readonly turn: Pick<Turn, 'bytes' | 'fannedOutBytes' | 'end'>
  /** Told of all that is written. */
  readonly counters: Pick<Counters, 'bytesOut' | 'writes'>
  /** Judges each output right before and right after its write. */
  readonly guard: Pick<OutputGuard, 'beforeWrite' | 'afterWrite'>
  /** Measures each client right after its write. */
  readonly eviction: Pick<ClientEviction, 'note'>
  /** Called before outputs are written: the process may have been stopped for long, and may withhold some. */
  readonly check: () => void
}

/**
 * Writes each output that holds something once at the end of the turn, however much was queued in it.
 *
 * Outputs with a reply go first, so that their clients can go on. The others are written in slices, so that the loop is
 * never held for long. Order within an output is not affected: frames queued meanwhile come last.
 */
export class Flusher {
  readonly #options: FlusherOptions
  readonly #first = new WriteQueue()
  readonly #others = new WriteQueue()
  readonly #cut = new WriteQueue()
  /** Runs before the writes of the next slice. */
  #earlier: (() => void)[] = []
  #scheduled = false
  #holds = false
  /** A pass writes all outputs that waited at its start. It is over when so many were taken. */
  #passEnd = 0
  /** Bytes of the turn at the start of this pass. */
  #passBytes = 0
  /** The same of the pass before: all subscribers have been offered those. */
  #offeredBytes = 0
  /** Bytes of the turn at the end of the last slice. */
  #seenBytes = 0
  /** Start of the last slice that found new messages, in monotonic ms. */
  #publishedMs = 0
  /** Time between that slice and the one before that found some, in ms. */
  #lastSilenceMs = 0
  /** End of the last slice, in monotonic ms. */
  #sliceEndMs = 0
  /** The last slice left no output. */
  #isResting = true
  /** Start of the first slice after the last rest, in monotonic ms. */
  #beganMs = 0
  /** Bursts since then. */
  #bursts = 0
  /** {@link Turn.fannedOutBytes} at the last slice. */
  #seenFannedOutBytes = 0
  /** A client was answered within its read since the last slice. */
  #hasAnswered = false
  /** Ends the wait for more of a {@link BURST}; undefined unless the flush lingers. */
  #linger: Timer | undefined

  constructor(options: FlusherOptions) {
    this.#options = options
  }

  /**
   * Has an output written at the end of this turn.
   *
   * @param first It holds a reply, and goes before those that hold only messages.
   */
  add(output: Output, first: boolean): void {
    if (first) this.#first.push(output)
    else this.#others.push(output)
    if (!this.#scheduled && !(first && this.#holds)) this.#schedule()
  }

  /** As {@link add}, for a client that was cut. Thousands may be at once, and neither replies nor messages are to wait for them. */
  addCut(output: Output): void {
    this.#cut.push(output)
    if (!this.#scheduled) this.#schedule()
  }

  /**
   * Calls back at the end of this turn, before outputs are written. What goes to an upstream would otherwise wait for a slice, and
   * its publisher with it.
   */
  beforeWrites(callback: () => void): void {
    this.#earlier.push(callback)
    if (!this.#scheduled) this.#schedule()
  }

  /** Until {@link answer} no reply is written: all commands of one read are answered in one write. */
  hold(): void {
    this.#holds = true
  }

  /**
   * Writes the outputs with a reply now, not at the end of the turn. A turn of the loop costs as much as several
   * commands.
   *
   * @param nowMs Monotonic milliseconds.
   */
  answer(nowMs: number): void {
    this.#holds = false
    if (!this.#first.isEmpty) {
      this.#hasAnswered = true
      this.#write(this.#first, true, nowMs)
    }
    if ((!this.#first.isEmpty || this.#linger !== undefined) && !this.#scheduled) this.#schedule()
  }

  #schedule(): void {
    this.#scheduled = true
    this.#options.atEndOfTurn(this.#run)
  }

  readonly #run = (): void => {
    this.#scheduled = false
    if (this.#earlier.length > 0) this.#runEarlier()
    const startMs = this.#options.nowMs()
    this.#write(this.#first, true, startMs)
    const sliceMs = this.#sliceMs(startMs)
    const lingers = this.#lingers(startMs)
    if (!lingers) this.#write(this.#others, false, startMs, sliceMs, LEAST_OUTPUTS.subscribers)
    this.#noteProgress()
    this.#seenBytes = this.#options.turn.bytes
    this.#write(this.#cut, false, startMs)
    const isUrgent = !this.#first.isEmpty || !this.#cut.isEmpty
    this.#isResting = !isUrgent && this.#others.isEmpty
    this.#sliceEndMs = this.#options.nowMs()
    if ((lingers ? isUrgent : !this.#isResting) && !this.#scheduled) this.#schedule()
  }

  /** Decides whether subscribers wait for more of a {@link BURST}. If so, a timer or the next read brings the next slice. */
  #lingers(nowMs: number): boolean {
    const { fannedOutBytes } = this.#options.turn
    const isBurst = this.#hasAnswered && fannedOutBytes - this.#seenFannedOutBytes >= BURST.bytes
    this.#seenFannedOutBytes = fannedOutBytes
    this.#hasAnswered = false
    if (this.#isResting) {
      this.#beganMs = nowMs
      this.#bursts = 0
    }
    if (isBurst) this.#bursts++
    const mayLinger =
      this.#bursts > 1 && nowMs - this.#beganMs < BURST.mostMs && !this.#isBacklogged()
    if (mayLinger && !isBurst) return this.#linger !== undefined
    this.#linger?.cancel()
    this.#linger = mayLinger ? this.#options.after(BURST.waitMs, this.#endLinger) : undefined
    return mayLinger
  }

  readonly #endLinger = (): void => {
    this.#linger = undefined
    if (!this.#scheduled) this.#schedule()
  }

  /** More waits for subscribers than one write holds. */
  #isBacklogged(): boolean {
    return this.#options.turn.bytes - this.#offeredBytes >= MOST_BYTES_IN_FLIGHT
  }

  /** Length of the slice of subscribers that begins now, in ms. */
  #sliceMs(nowMs: number): number {
    const { bytes } = this.#options.turn
    const breakMs = nowMs - this.#sliceEndMs
    if (this.#isResting || bytes !== this.#seenBytes) {
      this.#lastSilenceMs = nowMs - this.#publishedMs
      this.#publishedMs = nowMs
    }
    const isSmall = this.#others.length <= SMALL_FLUSH.outputs && bytes <= SMALL_FLUSH.bytes
    if (this.#isResting && isSmall) return Math.min(breakMs, SMALL_FLUSH.sliceMs)
    const silenceMs = Math.max(nowMs - this.#publishedMs, this.#lastSilenceMs)
    const byBreakMs = this.#isResting ? 0 : breakMs * BREAK_PART
    return Math.min(Math.max(silenceMs * SILENCE.part, byBreakMs), SILENCE.mostMs)
  }

  #noteProgress(): void {
    const { turn } = this.#options
    const { taken, length } = this.#others
    if (taken >= this.#passEnd) {
      this.#offeredBytes = length === 0 ? turn.bytes : this.#passBytes
      this.#passBytes = turn.bytes
      this.#passEnd = taken + length
    }
    if (length > 0 && turn.bytes < LARGEST_TURN_BYTES) return
    this.#offeredBytes -= turn.bytes
    this.#passBytes -= turn.bytes
    turn.end()
  }

  #runEarlier(): void {
    const callbacks = this.#earlier
    this.#earlier = []
    for (const callback of callbacks) callback()
  }

  /** Writes outputs until the slice is over, at least some. */
  #write(
    queue: WriteQueue,
    first: boolean,
    startMs: number,
    shortMs = SLICE_MS,
    least = LEAST_OUTPUTS.others,
  ): void {
    if (queue.isEmpty) return
    const { counters, guard, eviction, check } = this.#options
    check()
    let nowMs = startMs
    const sliceMs = this.#isBacklogged() ? LONG_SLICE_MS : shortMs
    for (let count = 1; !queue.isEmpty; count++) {
      if (count > least) {
        nowMs = this.#options.nowMs()
        if (nowMs - startMs > sliceMs) return
      }
      const output = queue.shift() as Output
      guard.beforeWrite(output, nowMs)
      const { bytes, writes } = output
      output.flush(nowMs, first)
      counters.bytesOut += output.bytes - bytes
      counters.writes += output.writes - writes
      guard.afterWrite(output, nowMs)
      eviction.note(output.client)
    }
  }
}
