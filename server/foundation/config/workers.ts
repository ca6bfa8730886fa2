import { availableParallelism } from 'node:os'
import { statSync } from 'node:fs'
import type { Settings } from './settings.ts'
import type { Config } from './store.ts'
import { MAX_WORKERS } from './tables/process.ts'

/** Reports whether `workers` is set to anything but one process. `auto` counts on any machine, so that a file is valid on all or none. */
export function asksForWorkers(settings: Settings): boolean {
  return settings.text('workers') !== '1'
}

/** The number of gateway processes. */
export function workerCount(settings: Settings): number {
  const text = settings.text('workers')
  return text.toLowerCase() === 'auto'
    ? Math.min(availableParallelism(), MAX_WORKERS)
    : Number(text)
}

/** The admin port of each worker; empty if the admin listener is disabled. */
export function adminPorts(settings: Settings, count = workerCount(settings)): number[] {
  const first = settings.integer('admin-port')
  return first === 0 ? [] : Array.from({ length: count }, (_, index) => first + index)
}

/** Registers what `workers` requires of the other directives. None of them can change at run time. */
export function addWorkerValidator(config: Config): void {
  const problem = asksForWorkers(config) ? workersProblem(config) : undefined
  config.addValidator(['workers'], () => problem)
}

function workersProblem(config: Config): string | undefined {
  if (config.text('upstream') === '') {
    return (
      'an upstream is required, through which the workers share messages, users and revocations; ' +
      'run a local Valkey or Redis, and set upstream redis://127.0.0.1:6379'
    )
  }
  if (!config.boolean('upstream-control')) {
    return 'upstream-control yes is required, or a revocation or user change would reach only one worker'
  }
  if (config.file !== undefined && !statSync(config.file, { throwIfNoEntry: false })?.isFile()) {
    return 'the configuration must be a regular file, because each worker reads it'
  }
  const ports = adminPorts(config)
  const range = `the workers use admin ports ${ports[0]} to ${ports.at(-1)}`
  if (ports.some((port) => port > 65_535)) return `${range}; choose a lower admin-port`
  const taken = (['port', 'tls-port', 'http-port'] as const).find((name) =>
    ports.slice(1).includes(config.integer(name)),
  )
  return taken && `${range}, which includes ${taken}; choose another admin-port`
}
