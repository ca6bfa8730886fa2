import { plain, type Plain } from '../../support/ask.ts'
import { askNode } from '../../support/topologies/ask-node.ts'

interface Upstream {
  readonly port: number
}

/** One key of the upstream. Unlike the output of DUMP, this form loads into any version of Redis and Valkey. */
export type DumpedKey =
  | { readonly key: string; readonly type: 'hash'; readonly fields: Record<string, string> }
  | {
      readonly key: string
      readonly type: 'stream'
      readonly entries: readonly (readonly [id: string, fields: readonly string[]])[]
    }

/** Reads all keys of a server. @throws Error A key has a type or an expiry that the dump cannot hold. */
export async function dumpKeys(upstream: Upstream): Promise<DumpedKey[]> {
  const read = async (...command: string[]): Promise<Plain> =>
    plain(await askNode(upstream, ...command))
  const keys: DumpedKey[] = []
  for (const key of ((await read('KEYS', '*')) as readonly string[]).toSorted()) {
    if ((await read('PTTL', key)) !== -1) throw new Error(`cannot dump ${key}: it expires`)
    const type = await read('TYPE', key)
    if (type === 'hash') {
      const fields: Record<string, string> = {}
      for (const field of ((await read('HKEYS', key)) as readonly string[]).toSorted()) {
        fields[field] = (await read('HGET', key, field)) as string
      }
      keys.push({ key, type, fields })
    } else if (type === 'stream') {
      const entries = (await read('XRANGE', key, '-', '+')) as [string, string[]][]
      keys.push({ key, type, entries })
    } else {
      throw new Error(`cannot dump ${key}: unsupported type ${JSON.stringify(type)}`)
    }
  }
  return keys
}

/** Writes dumped keys into a server. */
export async function restoreKeys(upstream: Upstream, keys: readonly DumpedKey[]): Promise<void> {
  for (const dumped of keys) {
    if (dumped.type === 'hash') {
      await askNode(upstream, 'HSET', dumped.key, ...Object.entries(dumped.fields).flat())
    } else {
      for (const [id, fields] of dumped.entries) {
        await askNode(upstream, 'XADD', dumped.key, id, ...fields)
      }
    }
  }
}
