import type { ClientTable } from '../../access/client/clients.ts'
import type { Clock, Timer } from '../../foundation/base/clock.ts'
import type { Progress, Scheduler } from '../../foundation/base/scheduler.ts'
import type { Counters } from './counters.ts'

/** Interval of the samples, in ms. Each is one pass over all clients. */
const SAMPLE_MS = 1_000

/** Number of samples from which rates and recent maxima are computed. */
const KEPT_SAMPLES = 8

/** Totals at one moment. */
interface Sample {
  readonly atMs: number
  readonly commands: number
  readonly bytesIn: number
  readonly bytesOut: number
  /** The longest input and output that a client held at that moment, in bytes. */
  readonly maxInput: number
  readonly maxOutput: number
}

/** Rates and recent maxima for INFO, sampled on the clock. */
export class LoadSampler {
  readonly #clock: Clock
  readonly #clients: ClientTable
  readonly #counters: Counters
  readonly #onSample: () => void
  readonly #samples: Sample[] = []
  readonly #scheduler: Scheduler
  #pass: Progress | undefined
  #timer: Timer | undefined

  /** @param onSample Called with each sample, for others that sample. */
  constructor(
    clock: Clock,
    scheduler: Scheduler,
    clients: ClientTable,
    counters: Counters,
    onSample: () => void = () => {},
  ) {
    this.#clock = clock
    this.#scheduler = scheduler
    this.#onSample = onSample
    this.#clients = clients
    this.#counters = counters
  }

  start(): void {
    this.#sample()
    this.#timer = this.#clock.every(SAMPLE_MS, () => this.#sample())
  }

  stop(): void {
    this.#timer?.cancel()
  }

  /** CONFIG RESETSTAT, after the counters were reset. */
  reset(): void {
    this.#samples.length = 0
    this.#sample()
  }

  /** Commands in a second. */
  get commandsPerSecond(): number {
    return Math.round(this.#rate('commands'))
  }

  /** Kilobytes in a second. */
  get inputKbps(): number {
    return this.#rate('bytesIn') / 1024
  }

  get outputKbps(): number {
    return this.#rate('bytesOut') / 1024
  }

  get recentMaxInput(): number {
    return this.#samples.reduce((max, { maxInput }) => Math.max(max, maxInput), 0)
  }

  get recentMaxOutput(): number {
    return this.#samples.reduce((max, { maxOutput }) => Math.max(max, maxOutput), 0)
  }

  #rate(what: 'commands' | 'bytesIn' | 'bytesOut'): number {
    const [oldest] = this.#samples
    const newest = this.#samples.at(-1)
    if (!oldest || !newest || newest.atMs <= oldest.atMs) return 0
    return ((newest[what] - oldest[what]) * 1000) / (newest.atMs - oldest.atMs)
  }

  #sample(): void {
    this.#onSample()
    const { commandsProcessed: commands, bytesIn, bytesOut } = this.#counters
    const atMs = this.#clock.monotonicMs()
    const sample = { atMs, commands, bytesIn, bytesOut, maxInput: 0, maxOutput: 0 }
    this.#samples.push(sample)
    if (this.#samples.length > KEPT_SAMPLES) this.#samples.shift()
    if (this.#pass?.isDone === false) return
    this.#pass = this.#scheduler.forEach(this.#clients.all(), (client) => {
      sample.maxInput = Math.max(sample.maxInput, client.queryBytes)
      sample.maxOutput = Math.max(sample.maxOutput, client.output.heldBytes)
    })
  }
}
