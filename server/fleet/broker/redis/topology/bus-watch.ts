import type { Clock } from '../../../../foundation/base/clock.ts'

/** Probes begin so, beacons with a digit. */
export const PROBE = 'probe '

/** Most probes that are awaited from one node; older ones count as lost. */
const MOST_AWAITED = 8

/** The way from one master over the bus to this gateway. */
interface Route {
  /** Everything that the node took before has arrived, or is part of a gap; monotonic milliseconds. */
  provenMs: number
  /** Messages may have been lost since then. */
  isBroken: boolean
  /** Oldest first. */
  readonly awaited: { readonly text: string; readonly sentMs: number }[]
}

/**
 * Detects losses on the bus of a cluster, which carries global messages from the master that took them to the one where this gateway
 * listens. A master answers PUBLISH before the bus has the message, and the bus repeats nothing.
 *
 * Probes take the same way. The bus keeps the order of each node, so a probe that arrives proves what its node took before.
 */
export class BusWatch<Master> {
  readonly #clock: Clock
  readonly #onLoss: (sinceMs: number) => void
  readonly #routes = new Map<Master, Route>()
  #probes = 0

  /** @param onLoss Messages from `sinceMs` (monotonic) until now may be missing. */
  constructor(clock: Clock, onLoss: (sinceMs: number) => void) {
    this.#clock = clock
    this.#onLoss = onLoss
  }

  /** Monotonic milliseconds until which nothing was lost from any master. */
  get provenMs(): number {
    return Math.min(...Array.from(this.#routes.values(), ({ provenMs }) => provenMs))
  }

  add(master: Master): void {
    this.#routes.set(master, { provenMs: this.#clock.monotonicMs(), isBroken: false, awaited: [] })
  }

  /** The node is no master any more: no probe will prove its last messages. */
  remove(master: Master): void {
    const route = this.#routes.get(master)
    this.#routes.delete(master)
    if (route) this.#onLoss(route.provenMs)
  }

  /** Awaits a new probe. @returns Its text, to be published at the master now. */
  probe(master: Master): string {
    const text = `${PROBE}${this.#probes++}`
    const route = this.#routes.get(master)
    route?.awaited.push({ text, sentMs: this.#clock.monotonicMs() })
    if (route && route.awaited.length > MOST_AWAITED) {
      route.awaited.shift()
      route.isBroken = true
    }
    return text
  }

  /** Takes a probe that has arrived. */
  came(text: string): void {
    for (const route of this.#routes.values()) {
      const at = route.awaited.findIndex((probe) => probe.text === text)
      const probe = route.awaited.splice(0, at + 1).at(-1)
      if (probe === undefined) continue
      if (route.isBroken || at > 0) this.#onLoss(route.provenMs)
      route.isBroken = false
      route.provenMs = probe.sentMs
      return
    }
  }

  /** The connection to a master has ended: it may have died with messages that it had answered. */
  broke(master: Master): void {
    const route = this.#routes.get(master)
    if (route === undefined) return
    route.isBroken = true
    route.awaited.length = 0
  }

  /**
   * The link that probes arrive on has ended. The caller announces that gap.
   *
   * @returns Monotonic milliseconds until which nothing was lost from any master.
   */
  restart(): number {
    const nowMs = this.#clock.monotonicMs()
    let provenMs = nowMs
    for (const route of this.#routes.values()) {
      provenMs = Math.min(provenMs, route.provenMs)
      route.provenMs = nowMs
      route.awaited.length = 0
    }
    return provenMs
  }
}
