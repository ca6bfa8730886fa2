import { onTestFinished } from 'vitest'
import { RealFleet } from './upstream/real-fleet.ts'
import { startServer } from './server.ts'
import type { Directives } from './core/settings.ts'

/** Where to publish, and two places to read. */
interface Ports {
  readonly backend: number
  readonly first: number
  readonly second: number
}

/** Starts servers that stop when the test ends. */
export type Launch = (directives: Directives) => Promise<Ports>

/** A standalone server. */
export async function inMemory(directives: Directives): Promise<Ports> {
  const server = await startServer({ directives })
  onTestFinished(() => server.stop())
  return { backend: server.port, first: server.port, second: server.port }
}

/** Two gateways in front of an upstream. */
export async function inUpstream(directives: Directives): Promise<Ports> {
  const fleet = await RealFleet.start()
  const [a, b] = await Promise.all([fleet.add('a', { directives }), fleet.add('b', { directives })])
  return { backend: fleet.upstream.port, first: a.port, second: b.port }
}
