// What `explain` reports about a session's subscriptions.

import { utf8Text } from '../base/bytes.ts'
import type { RespValue } from '../protocol/resp/types.ts'
import { subscribedNames } from '../protocol/subscriptions.ts'
import { MAX_NAME_BYTES } from './fields.ts'
import { integer, list, object, string, type ValueOf } from './schema.ts'

const LISTED = 20

const NAME = string('A name.')

export const SUBSCRIPTIONS = object({
  channels: list(`Up to ${LISTED} channels of SUBSCRIBE.`, NAME),
  patterns: list(`Up to ${LISTED} patterns.`, NAME),
  shardChannels: list(`Up to ${LISTED} shard channels, which receive only SPUBLISH.`, NAME),
  followed: list(`Up to ${LISTED} channels that it follows with history.`, NAME),
  total: integer('Their number, including those that are not listed.'),
})

type Subscriptions = ValueOf<typeof SUBSCRIPTIONS>

/** Reads the reply of RESPCAST SUBSCRIPTIONS. */
export function subscriptionsOf(reply: RespValue): Subscriptions {
  const channels = subscribedNames(reply, 'channels')
  const patterns = subscribedNames(reply, 'patterns')
  const shardChannels = subscribedNames(reply, 'shardchannels')
  const followed = subscribedNames(reply, 'followed')
  return {
    channels: listed(channels),
    patterns: listed(patterns),
    shardChannels: listed(shardChannels),
    followed: listed(followed),
    total: channels.length + patterns.length + shardChannels.length + followed.length,
  }
}

function listed(names: readonly Uint8Array[]): string[] {
  return names.slice(0, LISTED).map((name) => utf8Text(name.subarray(0, MAX_NAME_BYTES)))
}

/** Subscriptions as a cell of a table. Quotes reveal stray whitespace. */
export function shownSubscriptions(all: Subscriptions): string {
  const shown = (names: readonly string[], kind = ''): string[] =>
    names.map((name) => kind + JSON.stringify(name))
  const items = [
    ...shown(all.channels),
    ...shown(all.followed, 'followed '),
    ...shown(all.patterns, 'pattern '),
    ...shown(all.shardChannels, 'shard '),
  ]
  if (all.total > items.length) items.push(`${all.total - items.length} more`)
  return items.join(', ') || 'none'
}
