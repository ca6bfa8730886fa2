import type { Client } from '../client/client.ts'
import type { Request } from '../resp/request.ts'
import type { Services } from './context.ts'
import type { Command } from './table.ts'

/** Trivial calls that are timed together at most, so that their client's budget follows. */
const LONGEST_RUN = 16

/** The most that a trivial call is charged where the call after it was not trivial, in microseconds. */
const TRIVIAL_MICROSECONDS = 1

/**
 * Times commands, for their statistics, the slow log, the latency monitor and the budget of their client. A command's time runs from
 * the end of the one before, or from the read that brought it.
 *
 * Trivial calls of one command in a row share one reading of the clock, which is 65 of the 210 ns of such a call (Node 20.20).
 */
export class Stopwatch {
  readonly #services: Pick<Services, 'clock' | 'latency' | 'slowLog'>
  /** Start of the time that is not counted yet, in monotonic milliseconds. */
  #markMs = 0
  /** The command of the trivial calls since then, and their number. */
  #command: Command | undefined
  #calls = 0

  constructor(services: Pick<Services, 'clock' | 'latency' | 'slowLog'>) {
    this.#services = services
  }

  /** Starts to count time for the commands that follow. */
  start(nowMs: number): void {
    this.#markMs = nowMs
  }

  /** To be called before a command runs: it may read the statistics of the others. */
  before(client: Client, command: Command): void {
    if (this.#calls > 0 && command !== this.#command) this.stop(client)
  }

  /** Counts a call that has ended. */
  after(client: Client, command: Command, request: Request, isTrivial: boolean): void {
    if (isTrivial && !this.#services.slowLog.wantsFastCommands) {
      this.#command = command
      if (++this.#calls === LONGEST_RUN) this.stop(client)
    } else {
      this.#timeAlone(client, command, request)
    }
  }

  /** Counts the time of the trivial calls that wait for it. To be called after the last command of a client. */
  stop(client: Client): void {
    if (this.#calls > 0) this.#charge(this.#lap(client) / this.#calls)
  }

  #timeAlone(client: Client, command: Command, request: Request): void {
    const { latency, slowLog } = this.#services
    let microseconds = this.#lap(client)
    if (this.#calls > 0) {
      const each = Math.min(microseconds / (this.#calls + 1), TRIVIAL_MICROSECONDS)
      microseconds -= each * this.#calls
      this.#charge(each)
    }
    command.addTime(microseconds, latency.settings.tracking)
    latency.noteCommand(command, microseconds)
    slowLog.note(client, command, request, microseconds)
  }

  /** @returns Microseconds since the mark, which count against the client's budget. */
  #lap(client: Client): number {
    const nowMs = this.#services.clock.monotonicMs()
    const microseconds = (nowMs - this.#markMs) * 1000
    this.#markMs = nowMs
    client.work += Math.trunc(microseconds)
    return microseconds
  }

  #charge(eachMicroseconds: number): void {
    this.#command?.addTime(eachMicroseconds, this.#services.latency.settings.tracking, this.#calls)
    this.#calls = 0
  }
}
