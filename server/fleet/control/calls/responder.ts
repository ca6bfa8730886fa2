import type { Clock } from '../../../foundation/base/clock.ts'
import type { Logger } from '../../../foundation/base/log.ts'
import type { Call, CallResponse } from './message.ts'

/** Answers a call from another gateway. It must change no state. Arguments and result are byte strings. */
export type Procedure = (args: readonly string[]) => string | Promise<string>

/** Share of the time that calls may take, and the most that can be saved up, in ms. */
const TIME_SHARE = 0.2
const BURST_MS = 2_000

/** What a call is charged at least, in ms. */
const MIN_COST_MS = 0.2

const MAX_RUNNING = 32

/** Runs the calls of other gateways within a time budget, so that they cannot starve this gateway's clients. */
export class Responder {
  readonly #clock: Clock
  readonly #log: Logger
  readonly #procedures = new Map<string, Procedure>()
  #budgetMs = BURST_MS
  #refilledMs: number
  #running = 0

  constructor(clock: Clock, log: Logger) {
    this.#clock = clock
    this.#log = log
    this.#refilledMs = clock.monotonicMs()
  }

  serve(name: string, procedure: Procedure): void {
    this.#procedures.set(name, procedure)
  }

  /** Charges an incoming message before it is verified. @returns False if it has to be dropped. */
  admit(): boolean {
    const nowMs = this.#clock.monotonicMs()
    this.#budgetMs = Math.min(BURST_MS, this.#budgetMs + (nowMs - this.#refilledMs) * TIME_SHARE)
    this.#refilledMs = nowMs
    if (this.#budgetMs <= 0 || this.#running >= MAX_RUNNING) return false
    this.#budgetMs -= MIN_COST_MS
    return true
  }

  /** Never rejects. */
  async run({ procedure, args, maxBytes }: Call): Promise<Pick<CallResponse, 'isError' | 'body'>> {
    const run = this.#procedures.get(procedure)
    if (run === undefined)
      return { isError: true, body: 'its version does not support this request' }
    const startedMs = this.#clock.monotonicMs()
    this.#running++
    try {
      const body = await run(args)
      if (body.length <= maxBytes) return { isError: false, body }
      return { isError: true, body: `the reply has ${body.length} bytes, the limit is ${maxBytes}` }
    } catch (error) {
      this.#log.error({ err: error, command: procedure }, 'a command failed')
      return { isError: true, body: 'internal error, see its log' }
    } finally {
      this.#running--
      // Capped, so that a process that was suspended during a call does not refuse the next ones for minutes.
      this.#budgetMs -= Math.min(BURST_MS / 4, this.#clock.monotonicMs() - startedMs)
    }
  }
}
