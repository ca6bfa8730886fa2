import { keySlot } from '../../../../foundation/base/key-slot.ts'
import type { Message } from '../../../../core/pubsub/registry.ts'

/** The part of a transaction that one MULTI carries to one node of a cluster. */
interface Part<Owner> {
  readonly owner: Owner
  /** Positions of its messages, in order. */
  readonly indexes: readonly number[]
}

/**
 * Splits a transaction by node. A node rejects shard channels of several slots in one MULTI (CROSSSLOT), so such a part is split
 * by slot. Messages whose slot has no owner are left out.
 */
export function splitTransaction<Owner>(
  messages: readonly Pick<Message, 'space' | 'key'>[],
  ownerOf: (slot: number) => Owner | undefined,
): Part<Owner>[] {
  const routed = messages.map(({ space, key }, index) => ({ index, space, slot: keySlot(key) }))
  return [...groupBy(routed, ({ slot }) => ownerOf(slot))].flatMap(([owner, own]) => {
    if (owner === undefined) return []
    const shardSlots = new Set(own.filter(({ space }) => space === 'shard').map(({ slot }) => slot))
    const groups = shardSlots.size > 1 ? [...groupBy(own, ({ slot }) => slot).values()] : [own]
    return groups.map((group) => ({ owner, indexes: group.map(({ index }) => index) }))
  })
}

function groupBy<Item, Key>(items: readonly Item[], keyOf: (item: Item) => Key): Map<Key, Item[]> {
  const groups = new Map<Key, Item[]>()
  for (const item of items) {
    const key = keyOf(item)
    const group = groups.get(key)
    if (group) group.push(item)
    else groups.set(key, [item])
  }
  return groups
}
