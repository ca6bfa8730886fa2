import { setTimeout as sleep } from 'node:timers/promises'
import { ranMs } from '../../test/chaos/soak/processor.ts'
import { textOf, waitUntil } from '../../test/support/topologies/ask-node.ts'
import { cpuSeconds } from '../../test/support/topologies/cpu-time.ts'
import { percentile } from '../statistics.ts'
import { Line } from '../volume/line.ts'
import { Backends } from './backends.ts'
import type { Fleet } from './fleet.ts'
import { Pages } from './pages.ts'

const INBOXES = 1_000_000
export const BYTES = 200

/** Until the members and subscriptions of closed pages are gone, and a sweep has passed. */
const SETTLE_MS = 2_500

/** One iteration of a saturated primary's event loop. */
const BUSY_MS = 20

/** Events a second. */
export interface Rates {
  /** Publishes to channels without history or subscribers. */
  readonly ids?: number
  /** Publishes to inboxes: half to those of open pages, and half to a million others. */
  readonly messages?: number
  readonly loads?: number
  readonly rechecks?: number
}

/** What a period has cost. */
export interface Usage {
  readonly seconds: number
  /** CPU time of each primary, in µs. */
  readonly primaries: readonly number[]
  /** The same of all gateways together. */
  readonly gateways: number
  /** From a backend's request until a page has the message, in ms. */
  readonly p50: number
  readonly p99: number
}

/** A fleet with its pages and backends. */
export class Meter {
  readonly #fleet: Fleet
  readonly #backends: Backends
  readonly #pages: Pages
  #latencies: number[] = []
  #undelivered = 0

  constructor(fleet: Fleet, pages: number) {
    this.#fleet = fleet
    this.#backends = new Backends(fleet.gateways.map(({ httpPort }) => httpPort))
    const ports = fleet.gateways.map(({ port }) => port)
    this.#pages = new Pages(ports, pages, (payload) => {
      this.#latencies.push(performance.now() - Number.parseFloat(payload))
      this.#undelivered--
    })
  }

  async measure(work: () => Promise<unknown>): Promise<Usage> {
    const { primaries, gateways } = this.#fleet
    const totals = (): number[] => [
      performance.now() / 1_000,
      gateways.reduce((sum, { pid }) => sum + cpuSeconds(pid) * 1e6, 0),
      ...primaries.map(({ pid }) => ranMs(pid) * 1_000),
    ]
    const before = totals()
    this.#latencies = []
    await work()
    const [seconds, gatewaysUsed, ...used] = totals().map((total, at) => total - before[at])
    const [p50, p99] = [50, 99].map((rank) => percentile(this.#latencies, rank))
    return { seconds, gateways: gatewaysUsed, primaries: used, p50, p99 }
  }

  /** Sends on schedule, however slow the answers are, and waits for the last. @throws If anything failed or was not delivered. */
  async run(rates: Rates, seconds: number): Promise<void> {
    const [backends, pages] = [this.#backends, this.#pages]
    const anyOf = (family: string): string => `${family}${Math.floor(Math.random() * INBOXES)}`
    const publish = (channel: string): void =>
      backends.publish(channel, `${performance.now()} `.padEnd(BYTES, 'x'))
    const actions: Record<keyof Rates, (at: number) => void> = {
      ids: () => publish(anyOf('plain:')),
      messages: (at) => {
        this.#undelivered += at % 2
        publish(at % 2 ? pages.randomInbox() : anyOf('inbox:'))
      },
      loads: () => pages.load(),
      rechecks: () => backends.recheck(anyOf('user-')),
    }
    const startMs = performance.now()
    const kinds = Object.entries(rates) as [keyof Rates, number][]
    await Promise.all(
      kinds.map(async ([kind, rate]) => {
        for (let at = 0; at < Math.round(rate * seconds); at++) {
          const waitMs = startMs + (at * 1_000) / rate - performance.now()
          if (waitMs > 0) await sleep(waitMs)
          actions[kind](at)
        }
      }),
    )
    const problem = (): string | undefined => backends.problem ?? pages.problem
    const isDone = (): boolean => backends.inFlight + pages.loading + this.#undelivered === 0
    await waitUntil('all answers and messages', () => isDone() || problem() !== undefined)
    if (problem() !== undefined) throw new Error(problem())
  }

  /**
   * Keeps the data primary as busy during `work` as a whole fleet would, which this machine cannot run. It sleeps in every iteration of its
   * event loop, in place of the other gateways' work. Commands queue as at a saturated node, and only the real work takes CPU time.
   */
  async whileBusy<Result>(work: () => Promise<Result>): Promise<Result> {
    const line = new Line(this.#fleet.primaries[0].port)
    const state = { isOver: false }
    const occupy = async (): Promise<void> => {
      while (!state.isOver) await line.ask('DEBUG', 'SLEEP', `${BUSY_MS / 1_000}`)
    }
    try {
      return (await Promise.all([work().finally(() => (state.isOver = true)), occupy()]))[0]
    } finally {
      line.close()
    }
  }

  /** The data primary's `used_memory`. */
  async usedBytes(): Promise<number> {
    const info = textOf(await this.#fleet.primaries[0].ask('INFO', 'memory'))
    return Number(/^used_memory:(\d+)/m.exec(info)?.[1])
  }

  /** Waits for the work that a load leaves behind. @param age That of the messages, if they are to expire. */
  settle(age = 0): Promise<void> {
    return sleep(Math.max(SETTLE_MS, age * 1_000 + 1_500))
  }

  close(): void {
    this.#backends.close()
    this.#pages.close()
  }
}
