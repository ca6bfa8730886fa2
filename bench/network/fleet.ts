import { join } from 'node:path'
import type { Backend } from '../../server/backend/index.ts'
import { freePort } from '../../test/support/network/free-port.ts'
import { askNode, textOf } from '../../test/support/topologies/ask-node.ts'
import { BACKEND_DIRECTIVES } from '../backend/callers.ts'
import { publishes, SERVER_CPU, startRedis, startRespcast, type BenchServer } from '../servers.ts'

/** A Valkey, and two servers in front of it. */
export interface Fleet {
  readonly valkey: BenchServer
  readonly servers: readonly BenchServer[]
  /** Registers something to stop before the servers. */
  readonly onEnd: (stop: () => unknown) => void
}

/** Starts one server of a fleet. */
export type StartServer = (valkeyPort: number) => Promise<BenchServer>

/** Runs `work` against a new fleet, then stops it. */
export async function withFleet<Result>(
  start: StartServer,
  work: (fleet: Fleet) => Promise<Result>,
): Promise<Result> {
  const valkey = await startRedis('valkey-server', await freePort(), SERVER_CPU, [
    '--bind',
    '127.0.0.1',
  ])
  const servers: BenchServer[] = []
  const stops: (() => unknown)[] = []
  try {
    while (servers.length < 2) servers.push(await start(valkey.port))
    for (const { name, port } of servers) if (name === 'respcast') await publishes(port)
    return await work({ valkey, servers, onEnd: (stop) => stops.push(stop) })
  } finally {
    for (const stop of stops) await stop()
    for (const server of [...servers, valkey]) await server.stop()
  }
}

/** Gateways of the build in `root`, with the backend API. */
export function gatewaysOf(root: string, directives: readonly string[] = []): StartServer {
  return async (valkeyPort) =>
    startRespcast(await freePort(), await freePort(), root, valkeyPort, [
      ...BACKEND_DIRECTIVES,
      ...directives,
    ])
}

/** The `respcast/backend` of the build in `root`, for one gateway. */
export async function backendOf(root: string, { httpPort }: BenchServer): Promise<Backend> {
  const { createBackend } = await import(join(root, 'dist/server/backend.js'))
  return createBackend({ url: `http://127.0.0.1:${httpPort}`, password: 'secret' })
}

/** Reads a number of `INFO`. @throws {Error} If the server has no such field. */
export async function infoOf(server: BenchServer, field: string): Promise<number> {
  const [, value] =
    new RegExp(`^${field}:(\\d+)`, 'm').exec(textOf(await askNode(server, 'INFO', 'all'))) ?? []
  if (value === undefined) throw new Error(`the INFO of ${server.name} has no ${field}`)
  return Number(value)
}
