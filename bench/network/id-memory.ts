import { join } from 'node:path'
import { WebSocket } from 'ws'
import type { RespValue } from '../../shared/protocol/resp/types.ts'
import { askNode, textOf } from '../../test/support/topologies/ask-node.ts'
import type { BenchServer } from '../servers.ts'
import { markdownTable } from '../table.ts'
import { benchToken } from '../tokens.ts'
import { backendOf, gatewaysOf, infoOf, withFleet } from './fleet.ts'
import type { Build } from './products.ts'

/** Below `publish-max-ids-per-user`, so that each message leaves one id. */
const IDS = 3000
const CALLERS = 200

type Publisher = (root: string, gateway: BenchServer) => Promise<(at: number) => Promise<unknown>>

const PUBLISHERS: Readonly<Record<string, Publisher>> = {
  'One backend user': async (root, gateway) => {
    const backend = await backendOf(root, gateway)
    return () => backend.publish('news', 'hello')
  },
  'Page users with one id each': async (root, { httpPort }) => {
    const { connect } = await import(join(root, 'dist/client/client.js'))
    return async (at) => {
      const token = benchToken('HS256', { sub: `user-${at}`, respcast: { channels: ['news'] } })
      const client = connect(`ws://127.0.0.1:${httpPort}/ws`, { token, WebSocket })
      await client.publish('news', 'hello', { retry: true }).finally(() => client.close())
    }
  },
}

/** Measures the growth of Valkey's keys for each id. @returns A Markdown table. */
export async function idMemoryTable(builds: readonly Build[]): Promise<string> {
  const rows: string[][] = []
  for (const [name, publisher] of Object.entries(PUBLISHERS)) {
    const row = [name]
    for (const { root } of builds) row.push((await bytesPerId(root, publisher)).toFixed(0))
    rows.push(row)
  }
  return markdownTable(
    ["Valkey's bytes for each remembered id", ...builds.map(({ name }) => name)],
    rows,
  )
}

function bytesPerId(root: string, publisher: Publisher): Promise<number> {
  return withFleet(gatewaysOf(root), async ({ valkey, servers: [gateway] }) => {
    const publish = await publisher(root, gateway)
    const before = await bytesOfKeys(valkey)
    let next = 0
    const call = async (): Promise<void> => {
      while (next < IDS) await publish(next++)
    }
    await Promise.all(Array.from({ length: CALLERS }, call))
    if ((await infoOf(gateway, 'publish_ids_evicted')) > 0) throw new Error('ids were evicted')
    return ((await bytesOfKeys(valkey)) - before) / IDS
  })
}

/** Unlike `used_memory`, it leaves out buffers and scripts. */
async function bytesOfKeys(valkey: BenchServer): Promise<number> {
  let bytes = 0
  for (const key of (await askNode(valkey, 'KEYS', '*')) as RespValue[])
    bytes += Number(await askNode(valkey, 'MEMORY', 'USAGE', textOf(key), 'SAMPLES', '0'))
  return bytes
}
