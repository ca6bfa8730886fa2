/** The deployments that the fleet benchmark compares. Subscribers use the first of two servers, and the backend publishes to Valkey. */
import { freePort } from '../../test/support/network/free-port.ts'
import { ROOT } from '../../test/support/process.ts'
import { askNode, textOf, waitUntil } from '../../test/support/topologies/ask-node.ts'
import type { Running } from '../contenders.ts'
import { allowFollowing } from '../respcast-server.ts'
import { publishes, startRespcast, startSocketIo, type BenchServer } from '../servers.ts'
import { benchToken } from '../tokens.ts'

export interface Setup {
  readonly name: string
  /**
   * @param started Gets each server as soon as it runs.
   * @param limits Options of the history rule.
   * @returns The load generator's options.
   */
  start(valkey: BenchServer, started: BenchServer[], limits?: string): Promise<Running['target']>
}

function gateways(root: string, hasHistory: boolean): Setup['start'] {
  return async (valkey, started, limits = '') => {
    const start = async (): Promise<BenchServer> => {
      const rules = hasHistory ? [`history bench.* ${limits}`] : []
      const [port, httpPort] = [await freePort(), await freePort()]
      const server = await startRespcast(port, httpPort, root, valkey.port, rules)
      started.push(server)
      await publishes(port)
      return server
    }
    const [first] = [await start(), await start()]
    if (hasHistory) {
      await allowFollowing(first)
      await waitUntil('two recorders', async () =>
        textOf(await askNode(first, 'INFO', 'history')).includes('history_recorders:2'),
      )
    }
    return { proto: 'ws', port: first.httpPort, token: benchToken(), follow: Number(hasHistory) }
  }
}

const socketIo: Setup['start'] = async (valkey, started) => {
  const port = await freePort()
  for (const one of [port, await freePort()]) {
    started.push(await startSocketIo(one, { hasRecovery: true, redisPort: valkey.port }))
  }
  await waitUntil('two readers of the stream', async () =>
    textOf(await askNode(valkey, 'INFO', 'clients')).includes('blocked_clients:2'),
  )
  return { proto: 'socketio', port, token: benchToken(), stream: 1 }
}

/** @param against The root of another build, or ''. */
export function setups(against = ''): Setup[] {
  const both = (prefix: string, root: string): Setup[] => [
    { name: `${prefix}subscribers`, start: gateways(root, false) },
    { name: `${prefix}followers`, start: gateways(root, true) },
  ]
  return [
    ...both('', ROOT),
    ...(against === '' ? [] : both('other ', against)),
    { name: 'Socket.IO', start: socketIo },
    { name: 'Valkey', start: ({ port }) => Promise.resolve({ proto: 'resp', port }) },
  ]
}
