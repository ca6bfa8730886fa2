import type { Output, OutputOwner } from './output.ts'
import { LONGEST_SLICE_MS, sliceLength } from './slice-length.ts'
import type { Turn } from './turn.ts'

/** Longest slice of replies, or of clients that were cut, before the event loop gets its turn, in ms. */
const SLICE_MS = 0.1

/** Bytes of messages after which their segments are sealed even though outputs wait: under steady load some always do. */
const LARGEST_TURN_BYTES = 4_194_304

/** Outputs that a slice writes in any case. After them it reads the clock for each: a hundredth of a write. */
const LEAST_OUTPUTS = { subscribers: 1, others: 7 }

/** Places that are kept while no output waits, and that may lie unused in front of waiting ones. */
const SPARE_PLACES = 4_096

/** Outputs that wait to be written, oldest first. Its places are used again: a turn allocates nothing. */
export class WriteQueue<Owner extends OutputOwner = OutputOwner> {
  #outputs: (Output<Owner> | undefined)[] = []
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

  push(output: Output<Owner>): void {
    if (this.#head > SPARE_PLACES) {
      this.#outputs = this.#outputs.slice(this.#head, this.#tail)
      this.#tail -= this.#head
      this.#head = 0
    }
    this.#outputs[this.#tail++] = output
  }

  /** Takes the oldest; undefined if none waits. */
  shift(): Output<Owner> | undefined {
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

/** Totals of all writes. */
interface WriteCounters {
  bytesOut: number
  writes: number
}

/** Enforces output limits. Times are monotonic milliseconds. */
interface WriteGuard<Owner extends OutputOwner> {
  beforeWrite(output: Output<Owner>, nowMs: number): void
  afterWrite(output: Output<Owner>, nowMs: number): void
}

/** Tracks the memory that each client holds. */
interface MemoryTracker<Owner extends OutputOwner> {
  note(client: Owner): void
}

/** Environment of a {@link Flusher}. */
interface FlusherOptions<Owner extends OutputOwner> {
  /** Calls back once everything readable in this turn of the event loop has been handled. */
  readonly atEndOfTurn: (callback: () => void) => void
  /** Monotonic milliseconds. */
  readonly nowMs: () => number
  /** Ended when all outputs have been written. */
  readonly turn: Pick<Turn, 'backlog' | 'bytes' | 'end' | 'trim'>
  /** Told of all that is written. */
  readonly counters: WriteCounters
  /** Judges each output right before and right after its write. */
  readonly guard: WriteGuard<Owner>
  /** Measures each client right after its write. */
  readonly eviction: MemoryTracker<Owner>
  /** Called before outputs are written: the process may have been stopped for long, and may withhold some. */
  readonly check: () => void
}

/**
 * Writes each output that holds something once at the end of the turn, however much was queued in it.
 *
 * Outputs with a reply go first, so that their clients can go on. The others are written in slices, so that the loop is
 * never held for long. Order within an output is not affected: frames queued meanwhile come last.
 */
export class Flusher<Owner extends OutputOwner = OutputOwner> {
  readonly #options: FlusherOptions<Owner>
  readonly #first = new WriteQueue<Owner>()
  readonly #others = new WriteQueue<Owner>()
  readonly #cut = new WriteQueue<Owner>()
  /** Runs before the writes of the next slice. */
  #earlier: (() => void)[] = []
  #scheduled = false
  /** Replies wait for {@link answer}. */
  #isHolding = false
  /** A pass writes all outputs that waited at its start. It is over when so many were taken. */
  #passEnd = 0
  #passStartMs = 0
  /** The duration of the previous pass, if it left subscribers waiting. */
  #lastPassMs = 0
  /** End of the last slice, if it left subscribers waiting. */
  #interruptedMs: number | undefined

  constructor(options: FlusherOptions<Owner>) {
    this.#options = options
  }

  /** Backpressure: publishers must wait for {@link whenRoom}. */
  get isFull(): boolean {
    return this.#options.turn.backlog.isFull
  }

  /** About how long a subscriber waits for its write: the duration of a pass. */
  get delayMs(): number {
    if (this.#interruptedMs === undefined) return 0
    return Math.max(this.#lastPassMs, this.#options.nowMs() - this.#passStartMs)
  }

  /** Calls back once the subscribers that are waiting have been written. It never waits for a slow socket. */
  whenRoom(callback: () => void): void {
    this.#options.turn.backlog.afterPass(callback)
    if (!this.#scheduled) this.#schedule()
  }

  /**
   * Has an output written at the end of this turn.
   *
   * @param first It holds a reply, and goes before those that hold only messages.
   */
  add(output: Output<Owner>, first: boolean): void {
    if (first) this.#first.push(output)
    else {
      this.#others.push(output)
      this.#options.turn.backlog.noteQueueLength(this.#others.length)
    }
    if (this.#scheduled || (first && this.#isHolding)) return
    this.#schedule()
  }

  /** As {@link add}, for a client that was closed from outside. Thousands may be at once, and neither replies nor messages are to wait for them. */
  addCut(output: Output<Owner>): void {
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

  /** Holds replies back until {@link answer}, so that all commands of one read are answered in one write. */
  hold(): void {
    this.#isHolding = true
  }

  /**
   * Writes the outputs that hold a reply immediately. Waiting for the end of the iteration costs as much as several commands.
   *
   * @param nowMs Monotonic milliseconds.
   */
  answer(nowMs: number): void {
    this.#isHolding = false
    this.#write(this.#first, true, nowMs)
    if (!this.#scheduled && !this.#first.isEmpty) this.#schedule()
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
    this.#writeSubscribers(startMs)
    this.#write(this.#cut, false, startMs)
    const isWaiting = !this.#others.isEmpty
    this.#interruptedMs = isWaiting ? this.#options.nowMs() : undefined
    if (this.#scheduled) return
    if (isWaiting || !this.#first.isEmpty || !this.#cut.isEmpty) this.#schedule()
  }

  #writeSubscribers(startMs: number): void {
    const { turn } = this.#options
    const queue = this.#others
    if (queue.taken >= this.#passEnd) {
      this.#passEnd = queue.taken + queue.length
      this.#lastPassMs = this.#interruptedMs === undefined ? 0 : startMs - this.#passStartMs
      this.#passStartMs = startMs
    }
    // Publishers and the upstream wait for the end of a pass with a full backlog.
    const sliceMs = turn.backlog.isFull
      ? LONGEST_SLICE_MS
      : sliceLength(queue.length, startMs - (this.#interruptedMs ?? startMs))
    this.#write(queue, false, startMs, sliceMs, LEAST_OUTPUTS.subscribers)
    const isPassOver = queue.taken >= this.#passEnd
    if (queue.isEmpty || turn.bytes >= LARGEST_TURN_BYTES) turn.end()
    else if (isPassOver) turn.trim()
    if (isPassOver) turn.backlog.endPass(queue.length)
  }

  #runEarlier(): void {
    const callbacks = this.#earlier
    this.#earlier = []
    for (const callback of callbacks) callback()
  }

  /** Writes outputs until the slice is over, at least some. */
  #write(
    queue: WriteQueue<Owner>,
    first: boolean,
    startMs: number,
    sliceMs = SLICE_MS,
    least = LEAST_OUTPUTS.others,
  ): void {
    if (queue.isEmpty) return
    const { counters, guard, eviction, check } = this.#options
    check()
    let nowMs = startMs
    for (let count = 1; !queue.isEmpty; count++) {
      if (count > least) {
        nowMs = this.#options.nowMs()
        if (nowMs - startMs > sliceMs) return
      }
      const output = queue.shift() as Output<Owner>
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
