import type { Link } from '../connection/link.ts'
import type { Outgoing } from './message.ts'

/** The bytes of an `XPUBLISH ... AFTER` without its channel and payload. */
const COMMAND_BYTES = 130

/** A step of the outbox that waits for its answer: a message, an `XCHECK`, a token request, or else a `PING`. */
export interface Flight {
  readonly message?: Outgoing
  readonly hasId?: boolean
  readonly checked?: Outgoing
  /** It has a time limit of its own. */
  readonly isToken?: boolean
}

/** The pipeline of an outbox: its unanswered steps in order, and the room for more. */
export class Flights {
  readonly #nextDeadlineMs: () => number
  readonly #flights: Flight[] = []
  #deadlineMs = 0
  /** The most messages in flight. Skipped ones count against the server's rates, so it restarts at one after a failure. */
  #depth = Infinity

  constructor(nextDeadlineMs: () => number) {
    this.#nextDeadlineMs = nextDeadlineMs
  }

  get last(): Flight | undefined {
    return this.#flights.at(-1)
  }

  /** The time by which the next reply is due. It counts from the previous one, because the server takes one message at a time. */
  get deadlineMs(): number {
    return this.#commands.length > 0 ? this.#deadlineMs : Infinity
  }

  get #commands(): Flight[] {
    return this.#flights.filter(({ isToken }) => !isToken)
  }

  /** Returns all commands once the next reply is late. */
  overdue(nowMs: number): Flight[] {
    return this.#deadlineMs <= nowMs ? this.#commands : []
  }

  hasRoomFor(next: Outgoing, { messages, bytes }: Link['pipeline']): boolean {
    const flights = this.#flights
    if (!this.last?.hasId) return flights.length === 0
    const total = flights.reduce((sum, { message }) => sum + sizeOf(message), sizeOf(next))
    return flights.length < Math.min(this.#depth, messages) && total <= bytes
  }

  add(flight: Flight): void {
    if (this.#flights.push(flight) === 1) this.#deadlineMs = this.#nextDeadlineMs()
    if (flight.message) flight.message.isInFlight = true
  }

  /** @returns False if it has already timed out. */
  delete(flight: Flight): boolean {
    const at = this.#flights.indexOf(flight)
    if (at < 0) return false
    this.#flights.splice(at, 1)
    if (at === 0) this.#deadlineMs = this.#nextDeadlineMs()
    if (flight.message) flight.message.isInFlight = false
    return true
  }

  /** As {@link Flights.delete}, and adapts the depth. */
  answered(flight: Flight, isSuccess: boolean): boolean {
    if (!this.delete(flight)) return false
    if (flight.message) this.#depth = isSuccess ? this.#depth + 1 : 1
    return true
  }

  /** Allows a full pipeline again, unless the rest of a failed one is unanswered. */
  reset(): void {
    if (!this.last) this.#depth = Infinity
  }
}

function sizeOf(message: Outgoing | undefined): number {
  return message ? COMMAND_BYTES + message.channel.length + message.payload.length : 0
}
