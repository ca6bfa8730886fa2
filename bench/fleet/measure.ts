/** Runs one load against one deployment, and counts the CPU time of all its processes. */
import { execFileSync } from 'node:child_process'
import { freePort } from '../../test/support/network/free-port.ts'
import { cpuSeconds } from '../../test/support/topologies/cpu-time.ts'
import { memoryOf } from '../respcast-server.ts'
import { connectGenerator, type Generator, type Trial } from '../latency/generator.ts'
import { LOAD_CPU, SERVER_CPU, startRedis, type BenchServer } from '../servers.ts'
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
  /** Options of the history rule. */
  readonly limits?: string
}

export interface Cost extends Trial {
  /** CPU time per message: of Valkey, the subscribers' server and the other server. */
  readonly microseconds: readonly number[]
}

export interface Deployment {
  /** Resident memory that each subscriber added on connecting, in the order of {@link Cost.microseconds}. */
  readonly kilobytes: readonly number[]
  steady(seconds: number): Promise<Cost>
  /** Publishes faster than it delivers. */
  burst(): Promise<Cost>
  /** Suspends the other server briefly, so that the subscribers' gateway is the writer. A burst can swap the roles. */
  restoreRoles(): Promise<void>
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
    const target = await setup.start(valkey, servers, load.limits)
    // Three processes would saturate one core, so they share both with the generator.
    for (const { pid } of servers) {
      execFileSync('taskset', ['-acp', `${SERVER_CPU},${LOAD_CPU}`, `${pid}`])
    }
    const options = { ...target, 'publish-port': valkey.port, pid: valkey.pid, sleep: 1 }
    const residentKb = (server: BenchServer): number => memoryOf(server)['resident MB'] * 1_024
    const idle = servers.map((server) => ({ server, kb: residentKb(server) }))
    const { run } = (generator = await connectGenerator(binary, options, load))
    const costOf = async (rate: number, seconds: number): Promise<Cost> => {
      const meters = servers.map(({ pid }) => ({ pid, start: cpuSeconds(pid) }))
      const trial = await run(rate, seconds)
      const used = meters.map(({ pid, start }) => cpuSeconds(pid) - start)
      return { ...trial, microseconds: used.map((one) => (one / trial.published) * 1e6) }
    }
    return await work({
      kilobytes: idle.map(({ server, kb }) => (residentKb(server) - kb) / load.subscribers),
      steady: (seconds) => costOf(load.rate, seconds),
      burst: () => costOf(BURST_RATE, BURST_MESSAGES / BURST_RATE),
      restoreRoles: async () => {
        const others = servers.slice(2)
        for (const { pid } of others) process.kill(pid, 'SIGSTOP')
        await run(load.rate, 0.3)
        for (const { pid } of others) process.kill(pid, 'SIGCONT')
      },
    })
  } finally {
    generator?.stop()
    for (const server of servers.toReversed()) await server.stop()
  }
}
