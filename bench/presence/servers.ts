import { join } from 'node:path'
import { freePort } from '../../test/support/network/free-port.ts'
import { askNode, waitUntil } from '../../test/support/topologies/ask-node.ts'
import { startRedis, startRespcast, type BenchServer } from '../servers.ts'

const ROOT = join(import.meta.dirname, '../..')

/** The channel that the load generator subscribes to. */
export const ROOM = 'bench.0'

/** Members outlast their connections and the scenario, so that a room can have more of them than a process has descriptors. */
export const RULE = ['presence bench.*', 'presence-grace 3600']

/** The servers of a scenario. */
export class Servers {
  readonly #running = new Set<BenchServer>()

  /** Runs `work`, then stops all that it has started. */
  static async during<Result>(work: (servers: Servers) => Promise<Result>): Promise<Result> {
    const servers = new Servers()
    try {
      return await work(servers)
    } finally {
      for (const server of servers.#running) await servers.kill(server)
    }
  }

  async valkey(): Promise<BenchServer> {
    const server = await startRedis('valkey-server', await freePort())
    this.#running.add(server)
    return server
  }

  /** Starts a Respcast, and waits until it publishes. @param upstream Undefined for a standalone server. */
  async respcast(directives: readonly string[], upstream?: BenchServer): Promise<BenchServer> {
    const [port, httpPort] = [await freePort(), await freePort()]
    const server = await startRespcast(port, httpPort, ROOT, upstream?.port, directives)
    this.#running.add(server)
    await waitUntil('a publish', async () => (await askNode(server, 'PUBLISH', 'ready', '')) === 0)
    return server
  }

  async kill(server: BenchServer): Promise<void> {
    this.#running.delete(server)
    await server.stop()
  }
}
