import type { Clock, Timer } from '../../../foundation/base/clock.ts'
import type { Command } from '../table.ts'

/** Commands that CLIENT PAUSE holds: those that may change something for others, or all. */
type PauseMode = 'write' | 'all'

type Queue = readonly { readonly command: Command }[]

/** Holds commands, unanswered and in their order, until CLIENT PAUSE is over. */
export class Pause {
  readonly #clock: Clock
  #untilMs = 0
  #mode: PauseMode = 'write'
  #waiting: (() => void)[] = []
  #timer: Timer | undefined

  constructor(clock: Clock) {
    this.#clock = clock
  }

  /** Number of commands that wait: INFO's `blocked_clients`. */
  get waiting(): number {
    return this.#waiting.length
  }

  /** Begins a pause; one in force is only made longer and stricter. */
  begin(durationMs: number, mode: PauseMode): void {
    const active = this.#isActive()
    this.#untilMs = Math.max(active ? this.#untilMs : 0, this.#clock.monotonicMs() + durationMs)
    this.#mode = active && this.#mode === 'all' ? 'all' : mode
    this.#arm()
  }

  end(): void {
    this.#untilMs = 0
    this.#timer?.cancel()
    this.#release()
  }

  /** Reports whether a command has to wait. @param queued Commands of the transaction that EXEC would run. */
  holds(command: Command, queued: Queue | undefined): boolean {
    return this.#untilMs > 0 && this.#isActive() && this.#concerns(command, queued)
  }

  #concerns(command: Command, queued: Queue | undefined): boolean {
    if (this.#mode === 'all' || command.replicates) return true
    if (command.spec.name !== 'exec') return false
    return queued?.some((one) => one.command.replicates) ?? false
  }

  /** Settles when the pause is over. */
  over(): Promise<void> {
    return new Promise((resolve) => this.#waiting.push(resolve))
  }

  #isActive(): boolean {
    return this.#untilMs > 0 && this.#clock.monotonicMs() < this.#untilMs
  }

  #arm(): void {
    const leftMs = Math.ceil(this.#untilMs - this.#clock.monotonicMs())
    this.#timer?.cancel()
    this.#timer = this.#clock.after(leftMs, () => this.#release())
  }

  #release(): void {
    for (const resolve of this.#waiting.splice(0)) resolve()
  }
}
