import type { Client } from '../../../access/client/client.ts'
import type { Clock } from '../../../foundation/base/clock.ts'
import type { Settings } from '../../../foundation/config/settings.ts'
import type { Request } from '../../../core/resp/request.ts'
import { keptArguments } from '../arguments.ts'
import type { Command } from '../table.ts'

/** Most arguments of a command that are kept, and most bytes of each. */
const KEPT = { count: 32, bytes: 128 }

/** One slow command. */
interface SlowLogEntry {
  readonly id: number
  /** Seconds since 1970. */
  readonly atSeconds: number
  readonly microseconds: number
  /** Byte strings, cut. */
  readonly args: readonly string[]
  readonly address: string
  readonly clientName: string
}

/** The slow log: commands that took long, newest first. */
export class SlowLog {
  readonly #settings: Settings
  /** Read for each command: microseconds, negative is off. */
  readonly #bound: { readonly slowerThan: number }
  #entries: SlowLogEntry[] = []
  #nextId = 0

  readonly #clock: Clock

  constructor(settings: Settings, clock: Clock) {
    this.#settings = settings
    this.#bound = settings.cached((now) => ({
      slowerThan: now.integer('slowlog-log-slower-than'),
    }))
    this.#clock = clock
  }

  get length(): number {
    return this.#entries.length
  }

  /** Records a command that took at least as long as `slowlog-log-slower-than`. */
  note(client: Client, command: Command, request: Request, microseconds: number): void {
    const { slowerThan } = this.#bound
    if (slowerThan >= 0 && microseconds >= slowerThan)
      this.#add(client, command, request, microseconds)
  }

  #add(client: Client, command: Command, request: Request, microseconds: number): void {
    if (command.spec.flags.includes('skip_slowlog')) return
    const maxLength = this.#settings.integer('slowlog-max-len')
    if (maxLength > 0) {
      this.#entries.unshift({
        id: this.#nextId++,
        atSeconds: Math.floor(this.#clock.wallMs() / 1000),
        microseconds: Math.floor(microseconds),
        args: keptArguments(request.count, (index) => command.shown(request, index), KEPT),
        address: client.origin.address,
        clientName: client.name,
      })
    }
    if (this.#entries.length > maxLength) this.#entries.length = maxLength
  }

  /** The newest entries; -1 is all. */
  list(count: number): readonly SlowLogEntry[] {
    return count < 0 ? this.#entries : this.#entries.slice(0, count)
  }

  reset(): void {
    this.#entries = []
  }
}
