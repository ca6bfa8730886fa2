import { closeSync, constants, fstatSync, openSync, statSync, writeSync } from 'node:fs'
import type { Clock } from './clock.ts'

/** Interval at which the file is looked for under its name, in ms. */
const LOOK_MS = 1_000

/** Maximum size of the lines queued for a slow reader, in bytes. A single line may be larger. */
export const MAX_QUEUED_BYTES = 1_048_576

/** Interval between attempts to write queued lines, in ms. */
const RETRY_MS = 10

/** Longest wait for a slow reader at exit, in ms. */
const FLUSH_MS = 1_000

const NON_BLOCKING = constants.O_WRONLY | constants.O_NONBLOCK | constants.O_NOCTTY

/** A log destination that never blocks on its reader. */
export interface LogTarget {
  /**
   * @returns The number of bytes written; 0 while the reader is behind.
   * @throws The system's error.
   */
  write(bytes: Buffer): number
}

/** Events of a {@link LogWriter}. */
interface LogWriterEvents {
  /** The target rejects writes. Called once until it accepts one again. */
  readonly failed?: (error: unknown) => void
  /** The target has caught up after `dropped` lines were lost. */
  readonly recovered?: (dropped: number) => void
}

/**
 * Writes each line synchronously while the target accepts it, and queues lines while its reader is behind. When the queue is full,
 * new lines are dropped until it is empty again, so that a stall leaves a single hole in the log.
 *
 * Pino's asynchronous destination is no alternative: it blocks a thread-pool thread, and the process cannot exit until that returns.
 */
export class LogWriter {
  readonly #target: LogTarget
  readonly #clock: Clock
  readonly #events: LogWriterEvents
  readonly #queue: Buffer[] = []
  #queuedBytes = 0
  #isRetryDue = false
  #dropped = 0
  #unreported = 0
  #isOverflowing = false
  #isFailing = false
  /** The last write ended within a line. */
  #isMidLine = false

  constructor(target: LogTarget, clock: Clock, events: LogWriterEvents = {}) {
    this.#target = target
    this.#clock = clock
    this.#events = events
  }

  /** Lines dropped since the start. */
  get dropped(): number {
    return this.#dropped
  }

  /** Writes, queues or drops a line. Never blocks or throws. */
  write(line: string): void {
    // The retry timer cannot fire during a synchronous burst of lines.
    if (this.#queue.length > 0) this.#drain()
    const isTorn = this.#isMidLine && this.#queue.length === 0
    const bytes = Buffer.from(isTorn ? `\n${line}` : line)
    if (this.#queue.length > 0 && this.#queuedBytes + bytes.length > MAX_QUEUED_BYTES) {
      this.#isOverflowing = true
    }
    if (this.#isOverflowing) {
      this.#drop(1)
      return
    }
    this.#queuedBytes += bytes.length
    if (this.#queue.push(bytes) === 1) this.#drain()
  }

  /** Writes the queued lines before the process exits. Blocks for about a second at most. */
  flush(): void {
    const sleeper = new Int32Array(new SharedArrayBuffer(4))
    for (let waitedMs = 0; waitedMs < FLUSH_MS && this.#queue.length > 0; waitedMs += RETRY_MS) {
      Atomics.wait(sleeper, 0, 0, RETRY_MS)
      this.#drain()
    }
  }

  #drain(): void {
    try {
      this.#writeQueued()
    } catch (error) {
      this.#fail(error)
      return
    }
    if (this.#queue.length > 0) {
      this.#retrySoon()
      return
    }
    const dropped = this.#unreported
    this.#unreported = 0
    this.#isOverflowing = this.#isFailing = false
    if (dropped > 0) this.#events.recovered?.(dropped)
  }

  #retrySoon(): void {
    if (this.#isRetryDue) return
    this.#isRetryDue = true
    this.#clock.after(RETRY_MS, () => {
      this.#isRetryDue = false
      if (this.#queue.length > 0) this.#drain()
    })
  }

  /** One write per line: a pipe then keeps lines of several processes apart. */
  #writeQueued(): void {
    for (let line = this.#queue[0]; line !== undefined; line = this.#queue[0]) {
      const written = this.#target.write(line)
      if (written === 0) return
      this.#queuedBytes -= written
      this.#isMidLine = written < line.length
      if (this.#isMidLine) this.#queue[0] = line.subarray(written)
      else this.#queue.shift()
    }
  }

  #fail(error: unknown): void {
    this.#drop(this.#queue.splice(0).length)
    this.#queuedBytes = 0
    this.#isOverflowing = false
    if (!this.#isFailing) this.#events.failed?.(error)
    this.#isFailing = true
  }

  #drop(lines: number): void {
    this.#dropped += lines
    this.#unreported += lines
  }
}

/** Standard output or standard error as a log target. */
export function standardStream(name: 'stdout' | 'stderr'): LogTarget {
  // Creating the stream makes Node.js switch a pipe or socket to non-blocking mode.
  const { fd, isTTY } = process[name]
  let own: number = fd
  try {
    // A terminal stays blocking, and any process that shares a pipe can switch it back. Linux can open both again with private flags.
    if (isTTY || fstatSync(fd).isFIFO()) own = openSync(`/proc/self/fd/${fd}`, NON_BLOCKING)
  } catch {
    // No /proc, or no permission: the inherited descriptor is used.
  }
  return { write: (bytes) => writeAvailable(own, bytes) }
}

/**
 * The directive `logfile`: lines are appended.
 *
 * When another file has taken its name, or none has it any more, the file is opened anew within a second, and at once by
 * {@link reopen}. Until then lines go to the old one, so that none is lost.
 */
export class LogFile implements LogTarget {
  readonly #path: string
  /** Undefined until a FIFO has had a reader. */
  #file: number | undefined

  /** @throws The system's error. */
  constructor(path: string, clock: Clock) {
    this.#path = path
    this.reopen()
    clock.every(LOOK_MS, () => this.#look())
  }

  write(bytes: Buffer): number {
    if (this.#file === undefined) this.reopen()
    return this.#file === undefined ? 0 : writeAvailable(this.#file, bytes)
  }

  /**
   * Opens the file under its name anew.
   *
   * @throws The system's error: then the old one is still written to.
   */
  reopen(): void {
    let file: number | undefined
    try {
      file = openSync(this.#path, NON_BLOCKING | constants.O_APPEND | constants.O_CREAT)
    } catch (error) {
      if (codeOf(error) !== 'ENXIO' || !statSync(this.#path).isFIFO()) throw error
    }
    if (this.#file !== undefined) closeSync(this.#file)
    this.#file = file
  }

  #look(): void {
    if (this.#file === undefined) return
    try {
      const named = statSync(this.#path, { throwIfNoEntry: false })
      const open = fstatSync(this.#file)
      if (named?.ino !== open.ino || named.dev !== open.dev) this.reopen()
    } catch {
      // The old file is written to until the next look.
    }
  }
}

function writeAvailable(file: number, bytes: Buffer): number {
  try {
    return writeSync(file, bytes)
  } catch (error) {
    if (codeOf(error) === 'EAGAIN') return 0
    throw error
  }
}

function codeOf(error: unknown): string | undefined {
  return (error as NodeJS.ErrnoException).code
}
