import type { Client } from '../../access/client/client.ts'
import type { ClientTable } from '../../access/client/clients.ts'
import type { Timer, Clock } from '../../foundation/base/clock.ts'
import type { NameTraffic, TrafficMeter } from '../../core/pubsub/meter.ts'
import type { Registry } from '../../core/pubsub/registry.ts'
import type { Progress, Scheduler } from '../../foundation/base/scheduler.ts'

/** Length of a window of measurement, in ms. */
export const WINDOW_MS = 2_000

/** Measuring stops when nobody has asked for this long, in ms. */
export const WATCH_MS = 10_000

/** Length of each ranking. */
const RANKED = 10

/** Traffic of one client in a window, and its output queue at the end of it. */
export interface ClientTraffic {
  readonly id: number
  /** Byte string. */
  readonly user: string
  readonly bytesIn: number
  readonly bytesOut: number
  readonly queuedBytes: number
}

/** A finished window of measurement. */
interface ActivityWindow {
  readonly spanMs: number
  readonly meter: TrafficMeter
  /** By deliveries. */
  readonly channels: readonly NameTraffic[]
  /** By bytes in both directions. */
  readonly clients: readonly ClientTraffic[]
  /** Clients whose socket is full, by the length of their queue. */
  readonly slow: readonly ClientTraffic[]
}

interface Parts {
  readonly clock: Clock
  readonly scheduler: Scheduler
  readonly clients: ClientTable
  readonly registry: Registry
}

/** Finds the busiest channels and clients. It measures, and holds memory, only while somebody keeps asking. */
export class Activity {
  readonly #parts: Parts
  readonly #random: () => number
  #pass: Progress | undefined
  /** Totals of each client at the start of the window. */
  #before = new WeakMap<Client, { bytesIn: number; bytesOut: number }>()
  #last: ActivityWindow | undefined
  #timer: Timer | undefined
  #askedMs = 0

  /** @param random 0 to 1. */
  constructor(parts: Parts, random: () => number) {
    this.#parts = parts
    this.#random = random
  }

  /** Starts or prolongs measuring. @returns The last window; undefined until the first has ended. */
  watch(): ActivityWindow | undefined {
    this.#askedMs = this.#parts.clock.monotonicMs()
    if (!this.#timer) {
      this.#rankClients(() => {})
      this.#openWindow()
    }
    return this.#last
  }

  stop(): void {
    this.#timer?.cancel()
    this.#timer = this.#last = undefined
    this.#before = new WeakMap()
    this.#parts.registry.stopMeter()
  }

  #openWindow(): void {
    const { clock, registry } = this.#parts
    const meter = registry.startMeter(this.#random)
    const startMs = clock.monotonicMs()
    this.#timer = clock.after(WINDOW_MS, () => {
      const nowMs = clock.monotonicMs()
      if (nowMs - this.#askedMs >= WATCH_MS) {
        this.stop()
        return
      }
      const channels: NameTraffic[] = []
      for (const traffic of meter.all()) rank(channels, traffic, (each) => each.deliveries)
      this.#openWindow()
      this.#rankClients((ranked) => {
        this.#last = { spanMs: Math.round(nowMs - startMs), meter, channels, ...ranked }
      })
    })
  }

  /** Ranks clients by their traffic since the last call, in turns. */
  #rankClients(done: (ranked: Pick<ActivityWindow, 'clients' | 'slow'>) => void): void {
    const clients: ClientTraffic[] = []
    const slow: ClientTraffic[] = []
    const visit = (client: Client): void => {
      const { id, identity, bytesIn, output } = client
      let before = this.#before.get(client)
      if (!before) this.#before.set(client, (before = { bytesIn: 0, bytesOut: 0 }))
      const traffic = {
        id,
        user: identity.user.name,
        bytesIn: bytesIn - before.bytesIn,
        bytesOut: output.bytes - before.bytesOut,
        queuedBytes: output.heldBytes,
      }
      before.bytesIn = bytesIn
      before.bytesOut = output.bytes
      rank(clients, traffic, (each) => each.bytesIn + each.bytesOut)
      if (output.isBlocked) rank(slow, traffic, (each) => each.queuedBytes)
    }
    if (this.#pass?.isDone === false) return
    this.#pass = this.#parts.scheduler.forEach(this.#parts.clients.all(), visit, () =>
      done({ clients, slow }),
    )
  }
}

/** Puts an item into a ranking, highest first, if its score is positive and high enough. */
function rank<Item>(ranking: Item[], item: Item, scoreOf: (item: Item) => number): void {
  const score = scoreOf(item)
  if (score <= 0) return
  const at = ranking.findLastIndex((each) => scoreOf(each) >= score) + 1
  if (at === RANKED) return
  ranking.splice(at, 0, item)
  if (ranking.length > RANKED) ranking.pop()
}
