import { execFileSync } from 'node:child_process'
import { randomUUID } from 'node:crypto'
import { freePort } from '../../test/support/network/free-port.ts'
import { LOAD_CPU, startSocketIo, type BenchServer } from '../servers.ts'
import { benchToken } from '../tokens.ts'
import { runDrops, type DropProfile, type Product } from './drops.ts'
import type { Report } from './report.ts'
import { CHANNEL, respcastProduct } from './respcast-product.ts'
import { memoryOf, withRespcast } from './server.ts'
import { socketIoProduct } from './socket-io-product.ts'

/** Matches Socket.IO's defaults: two minutes of messages, and a ping every 25 s. */
const DIRECTIVES = [`history ${CHANNEL} count 1000 age 120`, 'ws-ping-interval 25']

/** Runs Respcast, then Socket.IO, under the same outages and publish rate. The clients run in this process, on the load's core. */
export async function compareUnderDrops(scale: number): Promise<Report> {
  const profile: DropProfile = {
    clients: Math.ceil(2_000 * scale),
    messagesPerSecond: 5,
    durationMs: Math.max(5_000, 30_000 * scale),
    outageMs: 2_000,
    periodMs: 15_000,
    seed: 1,
  }
  execFileSync('taskset', ['-acp', LOAD_CPU, String(process.pid)])
  const respcast = await withRespcast(DIRECTIVES, async (server) =>
    measure(server, await respcastProduct(server, newToken), profile),
  )
  const server = await startSocketIo(await freePort(), { hasRecovery: true })
  try {
    const product = await socketIoProduct(server.port, newToken)
    return { respcast, 'socket.io': await measure(server, product, profile) }
  } finally {
    await server.stop()
  }
}

async function measure(
  server: BenchServer,
  product: Product,
  profile: DropProfile,
): Promise<Report[string]> {
  const atStart = memoryOf(server)
  const result = await runDrops(product, profile)
  return {
    clients: profile.clients,
    drops: result.cutConnections,
    'delivered %': result.deliveredPercent,
    duplicates: result.duplicates,
    gaps: result.gaps,
    'p50 ms': Math.round(result.p50Ms),
    'p99 ms': Math.round(result.p99Ms),
    'MB at start': atStart['resident MB'],
    ...memoryOf(server),
  }
}

function newToken(): string {
  return benchToken('HS256', { sub: randomUUID() })
}
