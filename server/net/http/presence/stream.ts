import type { Client } from '../../../access/client/client.ts'
import { jsonField } from '../../../core/delivery/event.ts'
import type { Presence } from '../../../presence/presence.ts'
import { readParameters } from '../history/query.ts'

const NAMES = ['presence', 'presence-count'] as const

/**
 * Translates the `presence` and `presence-count` parameters of an event stream into the arguments of PRESENCE commands.
 *
 * @returns The reason why the request cannot be served, as a sentence for the peer.
 */
export function readWatches(query: string): string[][] | string {
  const read = readParameters(query, NAMES, NAMES)
  if (typeof read === 'string') return read
  const listed = new Set(read.presence)
  // A client has one watch for each channel, and the list includes the count.
  const counted = [...new Set(read['presence-count'])].filter((channel) => !listed.has(channel))
  return [
    ...[...listed].map((channel) => ['WATCH', channel]),
    ...counted.map((channel) => ['WATCH', channel, 'COUNT']),
  ]
}

/**
 * The comments about presence that open a stream. `watching` confirms the watches. Clients of 0.6.0 send `ttlMs` only after
 * `state-ttl`. Each `member` names a channel that the user leaves only when the stream ends.
 */
export function presenceComments(
  { identity, subscriptions }: Client,
  presence: Pick<Presence, 'hasRule'>,
): string {
  const watching = subscriptions.names('watch').size > 0 ? ': watching\n: state-ttl\n' : ''
  if (identity.token === undefined) return watching
  const channels = new Set([
    ...subscriptions.names('channel').keys(),
    ...subscriptions.names('follow').keys(),
  ])
  const members = [...channels]
    .filter((channel) => presence.hasRule(channel))
    .map((channel) => `: member {${jsonField('channel', Buffer.from(channel, 'latin1'))}}\n`)
  return watching + members.join('')
}
