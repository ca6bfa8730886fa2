import type { Clock } from '../../foundation/base/clock.ts'
import type { Client } from './client.ts'

/** 50 pages a second. */
const SLOT_MS = 20
/** The first few pages do not wait. */
const BURST_MS = 100
const MAX_WAIT_MS = 30_000

/** Spreads the reloads after an outage, which would otherwise reach the application all at once. */
export class ReloadSlots {
  readonly #clock: Clock
  readonly #random: () => number
  /** A client holds one slot at a time, so it cannot delay the others by asking often. */
  readonly #slots = new WeakMap<Client, number>()
  #nextMs = -Infinity

  constructor(clock: Clock, random: () => number) {
    this.#clock = clock
    this.#random = random
  }

  /** Returns the wait until a client's slot, in ms. If all slots are taken, it shares a random one. */
  take(client: Client): number {
    const nowMs = this.#clock.monotonicMs()
    let slotMs = this.#slots.get(client) ?? -Infinity
    if (slotMs + SLOT_MS <= nowMs) {
      slotMs = Math.max(this.#nextMs, nowMs)
      if (slotMs > nowMs + MAX_WAIT_MS) slotMs = nowMs + this.#random() * MAX_WAIT_MS
      else this.#nextMs = slotMs + SLOT_MS
      this.#slots.set(client, slotMs)
    }
    return Math.max(0, Math.ceil(slotMs - nowMs - BURST_MS))
  }
}
