import { createHistogram, type Histogram } from 'node:perf_hooks'
import { Gauge, type Registry } from 'prom-client'

type Statistic = readonly [help: string, read: (lags: Histogram) => number]

const percentile = (rank: number): Statistic => [
  `The ${rank}th percentile of the recorded event loop delays.`,
  (lags) => lags.percentile(rank),
]

/** Under the names that prom-client gives them. */
export const LOOP_LAG_METRICS: Readonly<Record<string, Statistic>> = {
  nodejs_eventloop_lag_min_seconds: ['The minimum recorded event loop delay.', ({ min }) => min],
  nodejs_eventloop_lag_max_seconds: ['The maximum recorded event loop delay.', ({ max }) => max],
  nodejs_eventloop_lag_mean_seconds: [
    'The mean of the recorded event loop delays.',
    ({ mean }) => mean,
  ],
  nodejs_eventloop_lag_stddev_seconds: [
    'The standard deviation of the recorded event loop delays.',
    ({ stddev }) => stddev,
  ],
  nodejs_eventloop_lag_p50_seconds: percentile(50),
  nodejs_eventloop_lag_p90_seconds: percentile(90),
  nodejs_eventloop_lag_p99_seconds: percentile(99),
}

/** Event-loop lag between two scrapes, from the probe that the server runs anyway. prom-client's own would double an idle server's CPU time. */
export class LoopLag {
  /** In microseconds. */
  readonly #lags = createHistogram()
  readonly #gauges: (readonly [Gauge, Statistic[1]])[]

  constructor(registry: Registry) {
    this.#gauges = Object.entries(LOOP_LAG_METRICS).map(([name, [help, read]]) => [
      new Gauge({ name, help, registers: [registry] }),
      read,
    ])
  }

  record(lagMs: number): void {
    this.#lags.record(Math.max(1, Math.round(lagMs * 1_000)))
  }

  /** Sets the gauges, and begins the next period. Without a new probe they keep their values. */
  collect(): void {
    if (this.#lags.count === 0) return
    for (const [gauge, read] of this.#gauges) gauge.set(read(this.#lags) / 1e6)
    this.#lags.reset()
  }
}
