import * as arg from '../argument.ts'
import { CONTAINER, helpOf } from '../container.ts'
import { LISTING, PLAIN, unlimitedNames } from '../guards/description.ts'
import type { CommandData } from '../spec.ts'
import { count, scan, set, unwatch, watch } from './handlers.ts'

const SINCE = '0.1.0'

const COMMON = {
  flags: ['noscript', 'loading', 'stale'],
  categories: ['slow'],
  group: 'pubsub',
  since: SINCE,
} as const satisfies Partial<CommandData>

/** A gateway has to ask the upstream, and EXEC cannot wait. */
const refuseInMulti: CommandData['refuseInMulti'] = ({ server }) =>
  server.presence.isShared ? 'ERR PRESENCE is not allowed inside MULTI on a gateway' : undefined

const ONE_ROOM = { kind: 'subscribe', first: 2, last: 2 } as const

const CHANNEL = arg.string('channel')

export const presence: CommandData = {
  ...CONTAINER,
  group: 'pubsub',
  since: SINCE,
  summary: 'A container for commands about the users in a channel.',
  subcommands: {
    watch: {
      ...COMMON,
      arity: -3,
      syntax: '<channel> [COUNT]',
      arguments: [CHANNEL, arg.word('COUNT', { optional: true })],
      summary: "Pushes a channel's members and their changes, or only their count.",
      complexity: 'O(N) with N members listed.',
      guards: { ...LISTING, channels: { ...ONE_ROOM, holds: 'watch' } },
      refuseInMulti: () => 'ERR PRESENCE WATCH is not allowed inside MULTI',
      handler: watch,
    },
    unwatch: {
      ...COMMON,
      arity: -2,
      syntax: '[<channel> ...]',
      arguments: [arg.string('channel', { optional: true, multiple: true })],
      summary: 'Stops watching the given channels, or all of them.',
      complexity: 'O(N) with N channels.',
      guards: unlimitedNames(2),
      handler: unwatch,
    },
    set: {
      ...COMMON,
      arity: -4,
      syntax: '<channel> <state> [PX <milliseconds>] [NX]',
      arguments: [
        CHANNEL,
        arg.string('state'),
        arg.integer('milliseconds', { token: 'PX', optional: true }),
        arg.word('NX', { optional: true }),
      ],
      summary: "Sets the user's state in a channel that it is a member of.",
      complexity: 'O(log N) with N states that have a TTL.',
      // Other users see it, so a revocation with ONLY PUBLISH covers it.
      guards: { ...PLAIN, channels: { ...ONE_ROOM, kind: 'publish' } },
      refuseInMulti,
      handler: set,
    },
    count: {
      ...COMMON,
      arity: -3,
      syntax: '<channel> [<channel> ...]',
      arguments: [arg.string('channel', { multiple: true })],
      summary: 'Counts the members of channels.',
      complexity: 'O(N) with N channels.',
      guards: { ...PLAIN, channels: { ...ONE_ROOM, last: -1 } },
      refuseInMulti,
      handler: count,
    },
    scan: {
      ...COMMON,
      arity: -4,
      syntax: '<channel> <cursor> [COUNT <count>]',
      arguments: [
        CHANNEL,
        arg.integer('cursor'),
        arg.integer('count', { token: 'COUNT', optional: true }),
      ],
      summary: "Iterates over a channel's members.",
      complexity: 'O(N) with N members.',
      guards: { ...LISTING, channels: ONE_ROOM },
      refuseInMulti,
      handler: scan,
    },
    help: { ...helpOf('presence', SINCE), group: 'pubsub' },
  },
}
