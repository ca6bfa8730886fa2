import * as arg from '../argument.ts'
import { LISTING, PLAIN, unlimitedNames } from '../guards/description.ts'
import { unsubscribe } from '../pubsub/subscribe.ts'
import type { CommandData, CommandRecord } from '../spec.ts'
import { deleteMessages } from './delete.ts'
import { readFollowArguments, splitStreams } from './follow-arguments.ts'
import { follow } from './follow.ts'
import { range } from './range.ts'
import { position, trim } from './read.ts'
import { scan } from './scan.ts'
import { readXreadArguments } from './xread-arguments.ts'
import { xread } from './xread.ts'

const OWN = {
  flags: ['noscript', 'loading', 'stale'],
  categories: ['stream', 'slow'],
  group: 'stream',
  since: '0.1.0',
} as const satisfies Partial<CommandData>

/** A gateway has to ask the upstream, and EXEC cannot wait. */
const refuseInMulti: CommandData['refuseInMulti'] = ({ server }) =>
  server.history.shared && 'ERR history commands are not allowed inside MULTI on a gateway'

const ONE_CHANNEL = { kind: 'subscribe', first: 1, last: 1 } as const

const READER = {
  arity: -4,
  flags: ['readonly'],
  categories: ['read', 'stream', 'slow'],
  group: 'stream',
  since: '5.0.0',
  complexity: 'O(log(N)+M) with N messages kept and M returned.',
  guards: { ...LISTING, channels: ONE_CHANNEL },
  refuseInMulti,
} as const satisfies Partial<CommandData>

const CHANNEL = arg.string('channel')
const COUNT = arg.integer('count', { token: 'COUNT', optional: true })
const WITHTIME = arg.word('WITHTIME', { optional: true })
const RANGE_OPTIONS = [COUNT, WITHTIME, arg.word('STRICT', { optional: true })]
const STREAMS = arg.block(
  'streams',
  [arg.string('channel', { multiple: true }), arg.string('id', { multiple: true })],
  { token: 'STREAMS' },
)

const splitFollow = splitStreams('xsubscribe', readFollowArguments)
const splitRead = splitStreams('xread', readXreadArguments)

/** Commands of the group `stream`. They take channels where Redis takes keys. */
export const HISTORY_COMMANDS: CommandRecord = {
  xsubscribe: {
    ...OWN,
    arity: -4,
    syntax:
      '[LATEST] [WITHTIME] [REPLACE] [COUNT <count>] STREAMS <channel> [<channel> ...] <id> [<id> ...]',
    arguments: [
      arg.word('LATEST', { optional: true }),
      WITHTIME,
      arg.word('REPLACE', { optional: true }),
      COUNT,
      STREAMS,
    ],
    summary: 'Subscribes to channels from a position in their history.',
    complexity: 'O(N+M) with N channels and M messages replayed.',
    guards: { ...LISTING, channels: { ...ONE_CHANNEL, split: splitFollow, holds: 'follow' } },
    refuseInMulti: () => 'ERR XSUBSCRIBE is not allowed inside MULTI',
    handler: follow,
  },
  xunsubscribe: {
    ...OWN,
    arity: -1,
    syntax: '[<channel> ...]',
    arguments: [arg.string('channel', { optional: true, multiple: true })],
    summary: 'Ends the given subscriptions of XSUBSCRIBE, or all of them.',
    complexity: 'O(N) with N channels.',
    guards: unlimitedNames(1),
    handler: unsubscribe('follow'),
  },
  xrange: {
    ...READER,
    syntax: '<channel> <start> <end> [COUNT <count>] [WITHTIME] [STRICT]',
    arguments: [CHANNEL, arg.string('start'), arg.string('end'), ...RANGE_OPTIONS],
    summary: 'Returns kept messages of a channel, oldest first.',
    handler: range(false),
  },
  xrevrange: {
    ...READER,
    syntax: '<channel> <end> <start> [COUNT <count>] [WITHTIME] [STRICT]',
    arguments: [CHANNEL, arg.string('end'), arg.string('start'), ...RANGE_OPTIONS],
    summary: 'Returns kept messages of a channel, newest first.',
    handler: range(true),
  },
  xread: {
    ...READER,
    flags: ['readonly', 'blocking'],
    categories: [...READER.categories, 'blocking'],
    syntax:
      '[COUNT <count>] [BLOCK <milliseconds>] [PAGE <size>] STREAMS <channel> [<channel> ...] <id> [<id> ...]',
    arguments: [
      COUNT,
      arg.integer('milliseconds', { token: 'BLOCK', optional: true }),
      arg.integer('size', { token: 'PAGE', optional: true }),
      STREAMS,
    ],
    summary: 'Returns the messages of channels after a position, and may wait for them.',
    guards: { ...LISTING, channels: { ...ONE_CHANNEL, split: splitRead } },
    follows: 'xrange',
    handler: xread,
  },
  xtrim: {
    arity: -4,
    flags: ['write'],
    categories: ['write', 'stream', 'slow'],
    group: 'stream',
    since: '5.0.0',
    syntax: '<channel> MAXLEN 0',
    arguments: [CHANNEL, arg.integer('threshold', { token: 'MAXLEN' })],
    summary: "Erases a channel's history.",
    complexity: 'O(N) with N messages kept.',
    guards: { ...PLAIN, channels: { kind: 'publish', first: 1, last: 1 } },
    refuseInMulti,
    handler: trim,
  },
  xdel: {
    arity: -3,
    flags: ['write', 'fast'],
    categories: ['write', 'stream', 'fast'],
    group: 'stream',
    since: '5.0.0',
    syntax: '<channel> <id> [<id> ...]',
    arguments: [CHANNEL, arg.string('id', { multiple: true })],
    summary: 'Deletes kept messages of a channel.',
    complexity: 'O(N+M*log(N)) with N messages kept and M ids.',
    guards: { ...PLAIN, channels: { kind: 'publish', first: 1, last: 1 } },
    follows: 'xtrim',
    refuseInMulti,
    handler: deleteMessages,
  },
  xscan: {
    ...OWN,
    arity: -2,
    syntax: '<cursor> [MATCH <pattern>] [COUNT <count>]',
    arguments: [
      arg.integer('cursor'),
      arg.string('glob', { token: 'MATCH', optional: true }),
      COUNT,
    ],
    summary: 'Iterates the channels that have kept messages.',
    complexity: 'O(1) for each call. O(N) for a whole iteration over N channels.',
    guards: LISTING,
    refuseInMulti,
    handler: scan,
  },
  xposition: {
    ...OWN,
    arity: 1,
    categories: ['stream', 'fast'],
    flags: [...OWN.flags, 'fast'],
    summary: 'Returns the newest position of the history.',
    complexity: 'O(1)',
    guards: PLAIN,
    refuseInMulti,
    handler: position,
  },
}
