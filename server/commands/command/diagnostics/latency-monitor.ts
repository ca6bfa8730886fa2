import type { Clock } from '../../../foundation/base/clock.ts'
import type { Settings } from '../../../foundation/config/settings.ts'
import type { Command } from '../table.ts'

/** Samples kept of one event, as in Redis. */
const KEPT_SAMPLES = 160

/** The worst latency within one second. */
interface LatencySample {
  /** Seconds since 1970. */
  readonly atSeconds: number
  latencyMs: number
}

/** The samples of one event. */
export interface LatencyEvent {
  readonly name: string
  /** Oldest first. */
  readonly samples: readonly LatencySample[]
  /** Since the event was last reset. */
  readonly maxMs: number
}

/**
 * Samples of slow commands (LATENCY). Events are Redis' `command` and `fast-command`: the latter is for commands that
 * take the same time for all arguments.
 */
export class LatencyMonitor {
  /** Read for each command. */
  readonly settings: {
    /** `latency-monitor-threshold`; 0 is off. */
    readonly thresholdMs: number
    /** `latency-tracking`: histograms of commands. */
    readonly tracking: boolean
  }
  readonly #clock: Clock
  readonly #events = new Map<string, { name: string; samples: LatencySample[]; maxMs: number }>()

  constructor(settings: Settings, clock: Clock) {
    this.settings = settings.cached((now) => ({
      thresholdMs: now.integer('latency-monitor-threshold'),
      tracking: now.boolean('latency-tracking'),
    }))
    this.#clock = clock
  }

  /** Events with samples since they were last reset, oldest first. */
  get events(): readonly LatencyEvent[] {
    return [...this.#events.values()]
  }

  event(name: string): LatencyEvent | undefined {
    return this.#events.get(name)
  }

  /** Samples a command that took at least as long as `latency-monitor-threshold`. */
  noteCommand(command: Command, microseconds: number): void {
    const { thresholdMs } = this.settings
    if (thresholdMs === 0 || microseconds < thresholdMs * 1000) return
    const isFast = command.spec.flags.includes('fast')
    this.#add(isFast ? 'fast-command' : 'command', Math.floor(microseconds / 1000))
  }

  /** Forgets the events of these names, or all. @returns Their number. */
  reset(names: readonly string[]): number {
    const before = this.#events.size
    if (names.length === 0) this.#events.clear()
    for (const name of names) this.#events.delete(name)
    return before - this.#events.size
  }

  /** Adds a sample; of one second only the worst is kept. */
  #add(name: string, latencyMs: number): void {
    const atSeconds = Math.floor(this.#clock.wallMs() / 1000)
    let event = this.#events.get(name)
    if (!event) {
      event = { name, samples: [], maxMs: 0 }
      this.#events.set(name, event)
    }
    event.maxMs = Math.max(event.maxMs, latencyMs)
    const last = event.samples.at(-1)
    if (last?.atSeconds === atSeconds) {
      last.latencyMs = Math.max(last.latencyMs, latencyMs)
      return
    }
    event.samples.push({ atSeconds, latencyMs })
    if (event.samples.length > KEPT_SAMPLES) event.samples.shift()
  }
}
