import {
  collectDefaultMetrics,
  Counter,
  Gauge,
  Registry,
  Summary,
  type SummaryConfiguration,
} from 'prom-client'
import type { Scheduler } from '../../foundation/base/scheduler.ts'
import { emptyCensus, takeCensus, type Census } from '../stats/census.ts'
import { MEASUREMENTS } from '../stats/measurements/all.ts'
import type { Measured, Measurement, Sample } from '../stats/measurements/measurement.ts'
import type { Samples } from '../stats/samples.ts'
import { LOOP_LAG_METRICS, LoopLag } from './loop-lag.ts'

interface MetricsHost extends Measured {
  readonly samples: Pick<Samples, 'onProbe'>
  readonly scheduler: Scheduler
}

/**
 * The answer to `/metrics`. Nothing is counted here: figures are read where they are counted, at each scrape, and each
 * client is visited once.
 */
export class Metrics {
  readonly #server: MetricsHost
  readonly #registry = new Registry()
  readonly #loopLag: LoopLag
  #census: Census = emptyCensus()

  constructor(server: MetricsHost) {
    this.#server = server
    for (const measurement of MEASUREMENTS) this.#register(measurement)
    this.#loopLag = new LoopLag(this.#registry)
  }

  /** The media type of {@link scrape}: the text format of Prometheus, version 0.0.4. */
  get contentType(): string {
    return this.#registry.contentType
  }

  /** Begins to measure the process: the event loop's delay is measured from one scrape to the next. */
  watchProcess(): void {
    processMetrics()
    this.#server.samples.onProbe = (lagMs) => this.#loopLag.record(lagMs)
  }

  /** All current figures, and those of the process. */
  async scrape(): Promise<string> {
    this.#census = await takeCensus(this.#server.clients.all(), this.#server.scheduler)
    this.#loopLag.collect()
    // All other figures are read before the next await, so that they are of one moment.
    const own = this.#registry.metrics()
    const ofProcess = processMetrics().metrics()
    return `${await own}\n${await ofProcess}`
  }

  #read(measurement: Measurement): readonly Sample[] {
    const reading =
      'read' in measurement ? measurement.read(this.#server) : measurement.readCensus(this.#census)
    if (typeof reading !== 'number') return reading ?? []
    return Number.isNaN(reading) ? [] : [{ labels: {}, value: reading }]
  }

  #register(measurement: Measurement): void {
    const { metric: name, help, type, labels = [] } = measurement
    const samples = () => this.#read(measurement)
    const config = { name, help, labelNames: [...labels], registers: [this.#registry] }
    if (type === 'summary') {
      this.#registry.registerMetric(
        new ReadSummary({ ...config, registers: [], percentiles: [] }, samples),
      )
    } else if (type === 'counter') {
      const metric: Counter = new Counter({
        ...config,
        collect: () => {
          metric.reset()
          // A metric without labels begins with a sample of 0.
          if (labels.length === 0) metric.remove()
          for (const { labels: values, value } of samples()) metric.inc(values, value)
        },
      })
    } else {
      const metric: Gauge = new Gauge({
        ...config,
        collect: () => {
          metric.reset()
          if (labels.length === 0) metric.remove()
          for (const { labels: values, value } of samples()) metric.set(values, value)
        },
      })
    }
  }
}

/** A summary whose sum and count are read at a scrape; prom-client's own counts what it is told. */
class ReadSummary extends Summary {
  readonly #name: string
  readonly #samples: () => readonly Sample[]

  constructor(config: SummaryConfiguration<string>, samples: () => readonly Sample[]) {
    super(config)
    this.#name = config.name
    this.#samples = samples
  }

  override async get(): ReturnType<Summary['get']> {
    const values = this.#samples().map(({ labels, value, part = 'sum' }) => ({
      metricName: `${this.#name}_${part}`,
      labels,
      value,
    }))
    return { ...(await super.get()), values }
  }
}

/** Metrics that list every open socket at each scrape: too expensive with ten thousand of them. */
const PER_SOCKET = [
  'nodejs_active_handles',
  'nodejs_active_handles_total',
  'nodejs_active_requests',
  'nodejs_active_requests_total',
  'nodejs_active_resources',
  'nodejs_active_resources_total',
]

/** {@link LoopLag} replaces prom-client's probe, which can only be slowed down. */
const EVENT_LOOP_PRECISION_MS = 3_600_000

let ofProcess: Registry | undefined

/**
 * The metrics of the process under their usual names (`process_...`, `nodejs_...`): CPU, memory, descriptors, garbage
 * collection. Measuring begins with the first call. There is one registry for the process, even
 * if it runs several servers: the measurement cannot be stopped.
 */
function processMetrics(): Registry {
  if (ofProcess) return ofProcess
  ofProcess = new Registry()
  collectDefaultMetrics({
    register: ofProcess,
    eventLoopMonitoringPrecision: EVENT_LOOP_PRECISION_MS,
  })
  for (const name of [...PER_SOCKET, ...Object.keys(LOOP_LAG_METRICS)])
    ofProcess.removeSingleMetric(name)
  return ofProcess
}
