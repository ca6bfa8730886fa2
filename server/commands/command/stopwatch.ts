import type { Client } from '../../access/client/client.ts'
import type { Request } from '../../core/resp/request.ts'
import type { Services } from './context.ts'
import type { Command } from './table.ts'

/**
 * Times commands, for their statistics, the slow log, the latency monitor and the budget of their client. A command's time runs from
 * the end of the one before, or from the read that brought it, so each takes one reading of the clock.
 */
export class Stopwatch {
  readonly #services: Pick<Services, 'clock' | 'latency' | 'slowLog'>
  /** Start of the time that is not counted yet, in monotonic milliseconds. */
  #markMs = 0

  constructor(services: Pick<Services, 'clock' | 'latency' | 'slowLog'>) {
    this.#services = services
  }

  /** Starts to count time for the commands that follow. */
  start(nowMs: number): void {
    this.#markMs = nowMs
  }

  /** Counts a call that has ended. */
  lap(client: Client, command: Command, request: Request): void {
    const { clock, latency, slowLog } = this.#services
    const nowMs = clock.monotonicMs()
    const microseconds = (nowMs - this.#markMs) * 1000
    this.#markMs = nowMs
    client.work += Math.trunc(microseconds)
    command.addTime(microseconds, latency.settings.tracking)
    latency.noteCommand(command, microseconds)
    slowLog.note(client, command, request, microseconds)
  }
}
