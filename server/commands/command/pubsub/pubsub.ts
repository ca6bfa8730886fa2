import * as arg from '../argument.ts'
import { compileGlob } from '../../../../shared/base/glob.ts'
import { ENTRY_BYTES } from '../../../../shared/protocol/resp/reply-size.ts'
import type { Control } from '../../../fleet/control/control.ts'
import type { PublishSpace } from '../../../core/pubsub/registry.ts'
import type { ReplyWriter } from '../../../core/resp/reply-writer.ts'
import type { CommandContext, Handler } from '../context.ts'
import { subcommandArity } from '../error-texts.ts'
import { CONTAINER, helpOf } from '../container.ts'
import { LISTING, PLAIN, unlimitedNames } from '../guards/description.ts'
import { writeLongReply } from '../slices.ts'
import type { CommandData, CommandRecord } from '../spec.ts'
import { splitXpublish } from './publish-request.ts'
import { publish, xcheck, xpublish } from './publish.ts'
import { subscribe, unsubscribe } from './subscribe.ts'

/** Who is asked about all gateways; undefined alone, and within EXEC, which runs in one go and counts this gateway. */
function fleetOf({ server, inTransaction }: CommandContext): Control['questions'] {
  return inTransaction ? undefined : server.control.questions
}

function channels(space: PublishSpace): Handler {
  return (context, request) => {
    const { server, reply } = context
    if (request.count > 3) {
      reply.error(subcommandArity(request))
      return undefined
    }
    const pattern = request.count === 3 ? request.text(2) : undefined
    const fleet = fleetOf(context)
    if (fleet !== undefined) {
      return fleet.names(space, pattern).then((names) => (later) => writeNames(later, [...names]))
    }
    return writeNames(context, [...server.registry.listing.channelNames(space)], pattern)
  }
}

function writeNames(
  context: CommandContext,
  names: readonly string[],
  pattern?: string,
): ReturnType<Handler> {
  const glob = pattern === undefined ? undefined : compileGlob(pattern)
  return writeLongReply(context, names.length * ENTRY_BYTES, function* (reply) {
    const matching: string[] = []
    for (const name of names) {
      if (!glob || glob.matches(name)) matching.push(name)
      yield
    }
    reply.array(matching.length)
    for (const name of matching) yield reply.bulk(name)
  })
}

function numSub(space: PublishSpace): Handler {
  return (context, request) => {
    const { server, reply } = context
    const names: string[] = []
    for (let i = 2; i < request.count; i++) names.push(request.text(i))
    const fleet = names.length === 0 ? undefined : fleetOf(context)
    if (fleet !== undefined) {
      return fleet.counts(space, names).then((counts) => (later) => {
        writeCounts(later.reply, names, counts)
      })
    }
    const counts = names.map((name) => server.registry.listing.countOf(space, name))
    writeCounts(reply, names, counts)
    return undefined
  }
}

function writeCounts(
  reply: ReplyWriter,
  names: readonly string[],
  counts: readonly number[],
): void {
  reply.array(names.length * 2)
  for (const [at, name] of names.entries()) {
    reply.bulk(name)
    reply.integer(counts[at] ?? 0)
  }
}

const numPat: Handler = (context) => {
  const fleet = fleetOf(context)
  if (fleet !== undefined) {
    return fleet.patterns().then(
      (count) =>
        ({ reply }) =>
          reply.integer(count),
    )
  }
  context.reply.integer(context.server.registry.patternCount)
  return undefined
}

const PUBLISHER = {
  arity: 3,
  flags: ['pubsub', 'loading', 'stale', 'fast'],
  categories: ['pubsub', 'fast'],
  group: 'pubsub',
  guards: { ...PLAIN, channels: { kind: 'publish', first: 1, last: 1 } },
  mayReplicate: true,
} as const satisfies Partial<CommandData>

const WITH_ID = {
  ...PUBLISHER,
  arity: 4,
  flags: [...PUBLISHER.flags, 'no_multi'],
  syntax: '<id> <channel> <message>',
  arguments: [arg.string('id'), arg.string('channel'), arg.string('message')],
  guards: { ...PLAIN, channels: { ...PUBLISHER.guards.channels, split: splitXpublish } },
  authorizedAs: 'publish',
  publishes: 'channel',
} as const

const SUBSCRIBER = {
  flags: ['pubsub', 'noscript', 'loading', 'stale'],
  categories: ['pubsub', 'slow'],
  group: 'pubsub',
  whileSubscribed: true,
} as const satisfies Partial<CommandData>

const UNSUBSCRIBER = {
  ...SUBSCRIBER,
  arity: -1,
  guards: unlimitedNames(1),
} as const satisfies Partial<CommandData>

const INSPECTOR = {
  flags: ['pubsub', 'loading', 'stale'],
  categories: ['pubsub', 'slow'],
  group: 'pubsub',
  complexity: 'O(N) with N channels.',
} as const satisfies Partial<CommandData>

const ALL_ARGUMENTS = { first: 1, last: -1, step: 1 }

/** PUBSUB: reads the registries of all gateways, and asks the upstream. */
const pubsub: CommandData = {
  ...CONTAINER,
  group: 'pubsub',
  since: '2.8.0',
  summary: 'A container for Pub/Sub introspection commands.',
  subcommands: {
    channels: {
      ...INSPECTOR,
      arity: -2,
      since: '2.8.0',
      syntax: '[<pattern>]',
      arguments: [arg.pattern('pattern', { optional: true })],
      summary: 'Lists the channels that have subscribers.',
      help: ['Lists the channels that have subscribers, filtered by pattern (default: *).'],
      guards: LISTING,
      handler: channels('channel'),
    },
    numpat: {
      ...INSPECTOR,
      arity: 2,
      since: '2.8.0',
      summary: 'Counts the distinct patterns that are subscribed to.',
      complexity: 'O(1)',
      guards: PLAIN,
      handler: numPat,
    },
    numsub: {
      ...INSPECTOR,
      arity: -2,
      since: '2.8.0',
      syntax: '[<channel> ...]',
      arguments: [arg.string('channel', { optional: true, multiple: true })],
      summary: 'Counts the subscribers of channels.',
      help: ['Counts the subscribers of channels, patterns not included (default: none).'],
      guards: unlimitedNames(2),
      handler: numSub('channel'),
    },
    shardchannels: {
      ...INSPECTOR,
      arity: -2,
      since: '7.0.0',
      syntax: '[<pattern>]',
      arguments: [arg.pattern('pattern', { optional: true })],
      summary: 'Lists the shard channels that have subscribers.',
      help: ['Lists the shard channels that have subscribers, filtered by pattern (default: *).'],
      complexity: 'O(N) with N shard channels.',
      guards: LISTING,
      handler: channels('shard'),
    },
    shardnumsub: {
      ...INSPECTOR,
      arity: -2,
      since: '7.0.0',
      syntax: '[<shardchannel> ...]',
      arguments: [arg.string('shardchannel', { optional: true, multiple: true })],
      summary: 'Counts the subscribers of shard channels.',
      help: ['Counts the subscribers of shard channels (default: none).'],
      complexity: 'O(N) with N shard channels.',
      guards: unlimitedNames(2),
      handler: numSub('shard'),
    },
    help: { ...helpOf('pubsub', '6.2.0'), group: 'pubsub' },
  },
}

/** Commands of the group `pubsub`. */
export const PUBSUB_COMMANDS: CommandRecord = {
  publish: {
    ...PUBLISHER,
    since: '2.0.0',
    syntax: '<channel> <message>',
    arguments: [arg.string('channel'), arg.string('message')],
    summary: 'Sends a message to the subscribers of a channel and of the patterns that match it.',
    complexity: 'O(N+M): N subscribers of the channel, M matching pattern subscriptions.',
    publishes: 'channel',
    handler: publish('channel'),
  },
  subscribe: {
    ...SUBSCRIBER,
    arity: -2,
    since: '2.0.0',
    syntax: '<channel> [<channel> ...]',
    arguments: [arg.string('channel', { multiple: true })],
    summary: 'Subscribes to channels.',
    complexity: 'O(N) with N channels.',
    guards: { ...PLAIN, channels: { kind: 'subscribe', first: 1, last: -1, holds: 'channel' } },
    handler: subscribe('channel'),
  },
  psubscribe: {
    ...SUBSCRIBER,
    arity: -2,
    since: '2.0.0',
    syntax: '<pattern> [<pattern> ...]',
    arguments: [arg.pattern('pattern', { multiple: true })],
    summary: 'Subscribes to all channels that match the given patterns.',
    complexity: 'O(N) with N patterns.',
    guards: { ...PLAIN, channels: { kind: 'pattern', first: 1, last: -1, holds: 'pattern' } },
    handler: subscribe('pattern'),
  },
  unsubscribe: {
    ...UNSUBSCRIBER,
    since: '2.0.0',
    syntax: '[<channel> ...]',
    arguments: [arg.string('channel', { optional: true, multiple: true })],
    summary: 'Unsubscribes from the given channels, or from all channels.',
    complexity: 'O(N) with N channels.',
    handler: unsubscribe('channel'),
  },
  punsubscribe: {
    ...UNSUBSCRIBER,
    since: '2.0.0',
    syntax: '[<pattern> ...]',
    arguments: [arg.pattern('pattern', { optional: true, multiple: true })],
    summary: 'Unsubscribes from the given patterns, or from all patterns.',
    complexity: 'O(N) with N patterns.',
    handler: unsubscribe('pattern'),
  },
  ssubscribe: {
    ...SUBSCRIBER,
    arity: -2,
    since: '7.0.0',
    syntax: '<shardchannel> [<shardchannel> ...]',
    arguments: [arg.string('shardchannel', { multiple: true })],
    summary: 'Subscribes to shard channels.',
    complexity: 'O(N) with N shard channels.',
    shardChannels: ALL_ARGUMENTS,
    guards: { ...PLAIN, channels: { kind: 'subscribe', first: 1, last: -1, holds: 'shard' } },
    handler: subscribe('shard'),
  },
  sunsubscribe: {
    ...UNSUBSCRIBER,
    since: '7.0.0',
    syntax: '[<shardchannel> ...]',
    arguments: [arg.string('shardchannel', { optional: true, multiple: true })],
    summary: 'Unsubscribes from the given shard channels, or from all shard channels.',
    complexity: 'O(N) with N shard channels.',
    shardChannels: ALL_ARGUMENTS,
    handler: unsubscribe('shard'),
  },
  spublish: {
    ...PUBLISHER,
    since: '7.0.0',
    syntax: '<shardchannel> <message>',
    arguments: [arg.string('shardchannel'), arg.string('message')],
    summary: 'Sends a message to the subscribers of a shard channel.',
    complexity: 'O(N) with N subscribers of the shard channel.',
    shardChannels: { first: 1, last: 1, step: 1 },
    publishes: 'shard',
    handler: publish('shard'),
  },
  xpublish: {
    ...WITH_ID,
    arity: -4,
    syntax: '<id> [AFTER <previous-id>] <channel> <message>',
    arguments: WITH_ID.arguments.toSpliced(
      1,
      0,
      arg.string('previous-id', { token: 'AFTER', optional: true, since: '0.5.0' }),
    ),
    since: '0.2.0',
    summary: 'Publishes a message once, however often it is sent with the same id.',
    complexity: 'As PUBLISH.',
    handler: xpublish,
  },
  xcheck: {
    ...WITH_ID,
    since: '0.3.0',
    summary: 'Asks the publish hook about a message that waits behind one that keeps failing.',
    complexity: 'O(1).',
    onlyAsksHook: true,
    handler: xcheck,
  },
  pubsub,
}
