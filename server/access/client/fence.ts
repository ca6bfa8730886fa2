import type { Clock, Timer } from '../../foundation/base/clock.ts'
import type { Scheduler } from '../../foundation/base/scheduler.ts'
import type { Control } from '../../fleet/control/control.ts'
import { comesByHttp, type Client } from './client.ts'
import type { ClientTable } from './clients.ts'
import { CLOSES, closeWith } from './close.ts'

/** WebSockets of a gateway that stays cut off are closed after so long, in ms: another gateway may serve them. */
const CLOSE_AFTER_MS = 60_000

/** A browser whose output is withheld cannot be notified of the pause, so it is closed much sooner. */
const WITHHELD_MS = 1_000

/** Span over which their returns are spread, in ms. */
const RETURN_SPREAD_MS = 10_000

/** Everything that the fence of clients works with. */
interface FenceParts {
  readonly clock: Clock
  readonly clients: ClientTable
  readonly control: Control
  /** 0 to 1. */
  readonly random: () => number
  readonly scheduler: Scheduler
}

/**
 * Keeps from clients what they may have lost meanwhile: while this gateway does not know what was revoked, nothing is written to a
 * client for whom messages wait. Nothing is lost by that: once it knows, sessions that were revoked are gone with what waited for them, and the
 * others get it. Administrators' connections go on.
 */
export class ClientFence {
  readonly #parts: FenceParts
  #timer: Timer | undefined
  #withheld: Client[] = []
  #isFenced = false

  constructor(parts: FenceParts) {
    this.#parts = parts
    parts.control.onFence((isFenced) => {
      this.#isFenced = isFenced
      if (isFenced) this.#begin()
      else this.#end()
    })
  }

  stop(): void {
    this.#timer?.cancel()
  }

  #begin(): void {
    const { clients, clock } = this.#parts
    for (const client of clients.all()) {
      // Those for whom no message waits get none either: no message comes any more, and commands are answered.
      if (client.origin.listener === 'admin' || !awaitsMessages(client)) continue
      client.output.withhold()
      this.#withheld.push(client)
    }
    this.#timer?.cancel()
    this.#timer = clock.after(WITHHELD_MS, () => {
      this.#timer = clock.after(CLOSE_AFTER_MS - WITHHELD_MS, () => this.#close([...clients.all()]))
      this.#close(this.#withheld)
    })
  }

  #end(): void {
    this.#timer?.cancel()
    const withheld = this.#withheld
    this.#withheld = []
    for (const { output } of withheld) output.release()
  }

  #close(clients: readonly Client[]): void {
    const { random, scheduler } = this.#parts
    scheduler.forEach(clients, (client) => {
      if (!this.#isFenced || client.closed || !isOfBrowser(client.origin)) return
      const retryMs = Math.floor(random() * RETURN_SPREAD_MS)
      client.close(closeWith(CLOSES.cutOff, { retryMs }))
    })
  }
}

function awaitsMessages({ output, isMonitor }: Client): boolean {
  return isMonitor ? output.itemCount > 0 : output.hasMessages
}

function isOfBrowser({ transport, listener }: Client['origin']): boolean {
  return comesByHttp(transport) && listener !== 'admin'
}
