import type { Clock } from '../../foundation/base/clock.ts'
import type { CommitRequest } from '../../fleet/control/control.ts'
import type { SharedPart } from '../../fleet/control/part.ts'
import type { Register } from '../../fleet/control/register.ts'
import type { ClientTable } from './clients.ts'
import { killClients, readKillOrder, type KillOrder } from './kill.ts'

/**
 * Two gateways read the clock of the upstream through answers that take a while: a connection that was made just before an order may
 * seem younger than it. In ms.
 */
const CLOCK_ERROR_MS = 1_000

/** Kills that are kept of each gateway. */
export const KEPT_KILLS = 256

/** Longest filters of a kill as JSON, in bytes: hundreds of registers have to fit one entry when they are committed anew. */
export const MOST_FILTER_BYTES = 1_024

/**
 * CLIENT KILL at all gateways. A kill reaches connections that are older than it, give or take {@link CLOCK_ERROR_MS}.
 *
 * It is a register, `<time> <filters as JSON>`, so that a gateway which was away carries it out even where the log was trimmed or lost.
 * Each gateway has {@link KEPT_KILLS} names, and uses its oldest again.
 */
export class SharedKills implements SharedPart {
  readonly prefix = 'k'
  readonly #clients: ClientTable
  readonly #clock: Clock
  readonly #upstreamMs: () => number
  readonly #values = new Map<string, string>()

  /** @param upstreamMs The clock of the upstream as it is now, by which kills are dated; in ms since 1970. */
  constructor(clients: ClientTable, clock: Clock, upstreamMs: () => number) {
    this.#clients = clients
    this.#clock = clock
    this.#upstreamMs = upstreamMs
  }

  /**
   * Keeps a kill that was carried out here.
   *
   * @param node The number of this gateway.
   * @param orderedMs When it was carried out, on the monotonic clock.
   * @returns The change to commit.
   */
  keep(
    order: KillOrder,
    node: number,
    orderedMs = this.#clock.monotonicMs(),
  ): CommitRequest['changes'][number] {
    const timeOf = (name: string): number => Number.parseInt(this.#values.get(name) ?? '-1', 10)
    const names = Array.from({ length: KEPT_KILLS }, (_, place) => `${node}:${place}`)
    const oldest = names.reduce((one, other) => (timeOf(other) < timeOf(one) ? other : one))
    const atMs = this.#upstreamMs() - (this.#clock.monotonicMs() - orderedMs)
    const value = `${Math.floor(atMs)} ${JSON.stringify(order)}`
    this.#values.set(oldest, value)
    return { key: `${this.prefix}:${oldest}`, value }
  }

  names(): Iterable<string> {
    return this.#values.keys()
  }

  valueOf(name: string): string | undefined {
    return this.#values.get(name)
  }

  strays(): readonly [] {
    return []
  }

  accepts(_name: string, value: string): boolean {
    return readKill(value) !== undefined
  }

  /** @returns The number of connections that were closed. */
  apply(registers: readonly Register[]): number {
    let killed = 0
    for (const { key, value = '' } of registers) {
      const kill = readKill(value)
      if (kill === undefined) continue
      const { atMs, order } = kill
      this.#values.set(key.slice(this.prefix.length + 1), value)
      const orderedMs = this.#clock.monotonicMs() - Math.max(0, this.#upstreamMs() - atMs)
      killed += killClients(this.#clients, order, orderedMs, CLOCK_ERROR_MS)
    }
    return killed
  }
}

/** Reads the value of a register; undefined if this version cannot carry it out. */
export function readKill(
  value: string,
): { readonly atMs: number; readonly order: KillOrder } | undefined {
  const [, time, filters = ''] = /^(\d{1,15}) (.*)$/s.exec(value) ?? []
  const order = readKillOrder(filters)
  return order && { atMs: Number(time), order }
}
