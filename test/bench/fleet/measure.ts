/** Runs one load against one deployment, and counts the CPU time of all its processes. */
import { freePort } from '../../support/free-port.ts'
import { cpuSeconds } from '../../support/topologies/cpu-time.ts'
import { connectGenerator, type Generator, type Trial } from '../latency/generator.ts'
import { startRedis, type BenchServer } from '../servers.ts'
import type { Setup } from './setups.ts'

/** Far above any capacity. */
const BURST_RATE = 250_000
/** Stays well within what a recorder may hold unwritten. */
const BURST_MESSAGES = 25_000

export interface FleetLoad {
  readonly name: string
  readonly channels: number
  readonly subscribers: number
  readonly rate: number
}

export interface Cost extends Trial {
  /** CPU time per message: of Valkey, the subscribers' server and the other server. */
  readonly microseconds: readonly number[]
}

export interface Deployment {
  steady(seconds: number): Promise<Cost>
  /** Publishes faster than it delivers. */
  burst(): Promise<Cost>
}

/** Starts a setup with its subscribers, runs `work`, and stops it. */
export async function withDeployment<Result>(
  binary: string,
  setup: Setup,
  load: FleetLoad,
  work: (deployment: Deployment) => Promise<Result>,
): Promise<Result> {
  const valkey = await startRedis('valkey-server', await freePort())
  const servers: BenchServer[] = [valkey]
  let generator: Generator | undefined
  try {
    const target = await setup.start(valkey, servers)
    const options = { ...target, 'publish-port': valkey.port, pid: valkey.pid }
    const { run } = (generator = await connectGenerator(binary, options, load))
    const costOf = async (rate: number, seconds: number): Promise<Cost> => {
      const meters = servers.map(({ pid }) => ({ pid, start: cpuSeconds(pid) }))
      const trial = await run(rate, seconds)
      const used = meters.map(({ pid, start }) => cpuSeconds(pid) - start)
      return { ...trial, microseconds: used.map((one) => (one / trial.published) * 1e6) }
    }
    return await work({
      steady: (seconds) => costOf(load.rate, seconds),
      burst: () => costOf(BURST_RATE, BURST_MESSAGES / BURST_RATE),
    })
  } finally {
    generator?.stop()
    for (const server of servers.toReversed()) await server.stop()
  }
}
