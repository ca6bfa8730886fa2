import { plain, type Plain } from '../../support/wire/ask.ts'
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
  | { readonly key: string; readonly type: 'list' | 'set'; readonly items: readonly string[] }
  | {
      readonly key: string
      readonly type: 'zset'
      readonly scores: readonly (readonly [member: string, score: number])[]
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
    } else if (type === 'list') {
      keys.push({ key, type, items: (await read('LRANGE', key, '0', '-1')) as string[] })
    } else if (type === 'set') {
      keys.push({ key, type, items: ((await read('SMEMBERS', key)) as string[]).toSorted() })
    } else if (type === 'zset') {
      const scores: [string, number][] = []
      for (const member of (await read('ZRANGE', key, '0', '-1')) as readonly string[]) {
        scores.push([member, Number(await read('ZSCORE', key, member))])
      }
      keys.push({ key, type, scores })
    } else {
      throw new Error(`cannot dump ${key}: unsupported type ${JSON.stringify(type)}`)
    }
  }
  return keys
}

/** Writes dumped keys into a server. */
export async function restoreKeys(upstream: Upstream, keys: readonly DumpedKey[]): Promise<void> {
  for (const command of keys.flatMap(commandsFor)) await askNode(upstream, ...command)
}

function commandsFor(dumped: DumpedKey): string[][] {
  const { key } = dumped
  switch (dumped.type) {
    case 'hash':
      return [['HSET', key, ...Object.entries(dumped.fields).flat()]]
    case 'stream':
      return dumped.entries.map(([id, fields]) => ['XADD', key, id, ...fields])
    case 'list':
      return [['RPUSH', key, ...dumped.items]]
    case 'set':
      return [['SADD', key, ...dumped.items]]
    case 'zset':
      return [['ZADD', key, ...dumped.scores.flatMap(([member, score]) => [`${score}`, member])]]
  }
}

/**
 * Moves the times in the keys of history, presence and publish ids (format 1), and changes nothing else. These keys have no TTL: gateways compare the times
 * in them with the upstream's clock. An epoch looks like a time, but is only a name.
 */
export function shiftTimes(keys: readonly DumpedKey[], byMs: number): DumpedKey[] {
  const shift = (time: string): string => String(Number(time) + byMs)
  return keys.map((dumped) => {
    const name = /^\{respcast:[^}]*:data\}:([^]*)/.exec(dumped.key)?.[1] ?? ''
    if (dumped.type === 'hash' && name === 'history') {
      return { ...dumped, fields: { ...dumped.fields, beat: shift(dumped.fields['beat'] ?? '0') } }
    }
    if (dumped.type === 'hash' && name === 'ids') {
      // An id, a slot and a queue entry each begin with a time.
      const fields = Object.entries(dumped.fields).map(
        ([field, value]) =>
          [field, /^[isq]/.test(field) ? value.replace(/^\d+/, shift) : value] as const,
      )
      return { ...dumped, fields: Object.fromEntries(fields) }
    }
    if (dumped.type === 'list' && name.startsWith('history:l:')) {
      // An entry begins with `<epoch> <number> <time>`.
      const items = dumped.items.map((entry) => entry.replace(/(?<=^\d+ \d+ )\d+/, shift))
      return { ...dumped, items }
    }
    if (dumped.type === 'zset' && ['history:expiry', 'presence:holders'].includes(name)) {
      return { ...dumped, scores: dumped.scores.map(([member, time]) => [member, time + byMs]) }
    }
    return dumped
  })
}
