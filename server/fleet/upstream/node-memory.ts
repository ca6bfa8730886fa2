import { evictingPolicyOf } from './topology/requirements.ts'

/** A full node's memory hovers around its limit, as client buffers come and go. */
export const FULL_SHARE = 0.95

/** A gateway reads the memory again when it has added this part of `maxmemory`. */
export const REREAD_GROWTH = 0.01

/** The memory of a node, in bytes. */
export interface NodeMemory {
  /** Its `maxmemory`; 0 if it has none, or does not report it. */
  readonly limit: number
  readonly used: number
  /** It can evict keys, and so is meant to stay at its limit. */
  readonly isCache: boolean
  readonly hasEvicted: boolean
}

/** The memory before the first reading. */
export const UNREAD: NodeMemory = { limit: 0, used: 0, isCache: false, hasEvicted: false }

/** Reads the fields of INFO. */
export function memoryOf(info: ReadonlyMap<string, string>): NodeMemory {
  const numberOf = (field: string): number => Number(info.get(field)) || 0
  const isCache = info.get('maxmemory_policy')?.startsWith('volatile-')
    ? [...info].some(([name, value]) => /^db\d+$/.test(name) && /\bexpires=[1-9]/.test(value))
    : evictingPolicyOf(info) !== undefined
  return {
    limit: numberOf('maxmemory'),
    used: numberOf('used_memory') - numberOf('mem_not_counted_for_evict'),
    isCache,
    hasEvicted: numberOf('evicted_keys') > 0,
  }
}
