import { mayEverRun } from '../../../access/acl/authorize.ts'
import { Client } from '../../../access/client/client.ts'
import type { NameTraffic } from '../../../core/pubsub/meter.ts'
import type { Subscriber } from '../../../core/pubsub/subscriber.ts'
import type { ReplyWriter } from '../../../core/resp/reply-writer.ts'
import type { Request } from '../../../core/resp/request.ts'
import * as arg from '../argument.ts'
import { parseInteger } from '../arguments.ts'
import { ADMIN, readOnly } from '../container.ts'
import type { CommandContext, ReadCompletion, ReadContext } from '../context.ts'
import { NOT_AN_INTEGER, SYNTAX_ERROR } from '../error-texts.ts'
import { LISTING } from '../guards/description.ts'
import { writeBulks, writeField, writeFields } from '../replies.ts'
import { visitThenAnswer } from '../slices.ts'
import type { CommandData } from '../spec.ts'
import type { ClientTraffic } from '../../stats/activity.ts'
import { HISTORY_FIGURES } from '../../stats/samples.ts'
import { listClients } from './client-search.ts'

/** Most users that RESPCAST CHANNEL lists. */
const LISTED_USERS = 200

/** RESPCAST HISTORY [AFTER end-ms | LAST ms]: a table of intervals; the last one is still open. */
function history({ reply, server }: ReadContext, request: Request): void {
  const isAfter = hasAtMostOption(request, 'after')
  if (!isAfter && !hasAtMostOption(request, 'last')) {
    reply.error(SYNTAX_ERROR)
    return
  }
  const ms = request.count === 2 ? 0 : parseInteger(request.text(3))
  if (ms === undefined || ms < 0) {
    reply.error(NOT_AN_INTEGER)
    return
  }
  const intervals = isAfter ? server.samples.after(ms) : server.samples.last(ms)
  const fields = [...HISTORY_FIGURES, 'events']
  writeTableHead(reply, fields, intervals.length)
  for (const interval of intervals) {
    reply.array(fields.length)
    for (const name of HISTORY_FIGURES) reply.integer(interval.figures[name])
    writeFields(reply, interval.events)
  }
}

/** RESPCAST TOP: the rankings of the last window; `span-ms` is 0 until there is one. */
function top({ reply, server }: ReadContext): void {
  const {
    spanMs = 0,
    meter,
    channels = [],
    clients = [],
    slow = [],
  } = server.activity.watch() ?? {}
  reply.map(5)
  writeField(reply, 'span-ms', spanMs)
  writeField(reply, 'sampled', meter?.isSampled ? 1 : 0)
  reply.bulk('channels')
  reply.array(channels.length)
  for (const traffic of channels) {
    writeFields(reply, [['kind', traffic.space], ['name', traffic.name], ...trafficFields(traffic)])
  }
  writeClients(reply, 'clients', clients)
  writeClients(reply, 'slow', slow)
}

function writeClients(reply: ReplyWriter, title: string, ranking: readonly ClientTraffic[]): void {
  reply.bulk(title)
  reply.array(ranking.length)
  for (const { id, user, bytesIn, bytesOut, queuedBytes } of ranking) {
    writeFields(reply, [
      ['id', id],
      ['user', user],
      ['bytes-in', bytesIn],
      ['bytes-out', bytesOut],
      ['omem', queuedBytes],
    ])
  }
}

function trafficFields(traffic: NameTraffic | undefined): (readonly [string, number])[] {
  return (['messages', 'deliveries', 'bytes'] as const).map((name) => [name, traffic?.[name] ?? 0])
}

/** RESPCAST CHANNEL <name> [PATTERN | SHARD]: its traffic in the last window, and its subscribers by user. */
function channel(context: ReadContext, request: Request): void | Promise<ReadCompletion> {
  const { server } = context
  const option = request.count === 4 ? request.text(3).toLowerCase() : ''
  const space = option === 'pattern' || option === 'shard' ? option : 'channel'
  if (request.count > 3 && space === 'channel') {
    context.reply.error(SYNTAX_ERROR)
    return
  }
  const name = request.text(2)
  const subscribers = server.registry.listing.subscribersOf(space, name)
  const users = new Map<string, number>()
  const window = server.activity.watch()
  const count = (subscriber: Subscriber): void => {
    if (subscriber instanceof Client) addOne(users, subscriber.identity.user.name)
  }
  return visitThenAnswer(context, subscribers, count, ({ reply }) => {
    const fields: (readonly [string, number])[] = [
      ['span-ms', window?.spanMs ?? 0],
      ['sampled', window?.meter.isSampled ? 1 : 0],
      ...trafficFields(window?.meter.of(space, name)),
      ['subscribers', subscribers.length],
      ['user-count', users.size],
    ]
    reply.map(fields.length + 1)
    for (const [field, value] of fields) writeField(reply, field, value)
    reply.bulk('users')
    writeFields(reply, [...users].sort((one, other) => other[1] - one[1]).slice(0, LISTED_USERS))
  })
}

/** RESPCAST USAGE: the number of connections of each stored user, role and ceiling that has any. */
function usage(context: ReadContext): void | Promise<ReadCompletion> {
  const { clients, users } = context.server
  const counts = new Map<string, number>()
  const count = ({ authenticated, identity }: Client): void => {
    if (!authenticated) return
    const names = new Set([identity.user, ...identity.ceilings].map(({ name }) => name))
    for (const role of identity.token?.roles ?? []) names.add(`role:${role}`)
    for (const name of names) if (users.get(name)) addOne(counts, name)
  }
  return visitThenAnswer(context, clients.all(), count, ({ reply }) =>
    writeFields(reply, [...counts]),
  )
}

/** RESPCAST DENIED [channel]: the commands that the caller may not run at all, or not on that channel. */
function denied({ client, reply, server }: CommandContext, request: Request): void {
  if (request.count > 3) {
    reply.error(SYNTAX_ERROR)
    return
  }
  const name = request.count === 3 ? request.text(2) : undefined
  const refused = [...server.table.all()].filter(
    ({ acl, subcommands }) =>
      subcommands.size === 0 && !mayEverRun(client.identity.user, acl, name),
  )
  writeBulks(
    reply,
    refused.map(({ spec }) => spec.name),
  )
}

/** Reports whether a subcommand has no arguments, or just this option and its value. */
function hasAtMostOption(request: Request, option: string): boolean {
  return request.count === 2 || (request.count === 4 && request.text(2).toLowerCase() === option)
}

function addOne(counts: Map<string, number>, name: string): void {
  counts.set(name, (counts.get(name) ?? 0) + 1)
}

/** Begins a table: `fields` once, and then so many `rows` follow as arrays, which is half the size of a map for each. */
function writeTableHead(reply: ReplyWriter, fields: readonly string[], rows: number): void {
  reply.map(2)
  reply.bulk('fields')
  writeBulks(reply, fields)
  reply.bulk('rows')
  reply.array(rows)
}

const COMMON = { ...ADMIN, since: '0.1.0' } as const satisfies Partial<CommandData>

/** Subcommands of RESPCAST that inspect a running server and change nothing. */
export const INSPECTIONS: Readonly<Record<string, CommandData>> = {
  channel: {
    ...COMMON,
    arity: -3,
    syntax: '<name> [PATTERN|SHARD]',
    arguments: [
      arg.string('name'),
      arg.oneOf('kind', arg.words('PATTERN SHARD'), { optional: true }),
    ],
    summary: 'Returns the traffic of a channel, and its subscribers by user.',
    complexity: 'O(N log N) with N the number of its subscribers.',
    guards: LISTING,
    ...readOnly(channel),
  },
  clients: {
    ...COMMON,
    arity: -2,
    syntax: '[USER <username>] [MATCH <words>] [COUNT <count>]',
    arguments: [
      arg.string('username', { token: 'USER', optional: true }),
      arg.string('words', { token: 'MATCH', optional: true }),
      arg.integer('count', { token: 'COUNT', optional: true }),
    ],
    summary: 'Lists or searches clients, with their transport and roles.',
    complexity: 'O(N) with N the number of clients, or of those of the user.',
    guards: LISTING,
    ...readOnly(listClients),
  },
  denied: {
    ...COMMON,
    // As ACL WHOAMI, it tells of the caller alone.
    flags: ['noscript', 'loading', 'stale'],
    categories: ['slow'],
    arity: -2,
    syntax: '[<channel>]',
    arguments: [arg.string('channel', { optional: true })],
    summary: 'Lists the commands denied to the caller, in general or on a channel.',
    complexity: 'O(N) with N the number of commands.',
    guards: LISTING,
    handler: denied,
  },
  history: {
    ...COMMON,
    arity: -2,
    syntax: '[AFTER <end-ms>|LAST <ms>]',
    arguments: [
      arg.oneOf(
        'range',
        [arg.integer('end-ms', { token: 'AFTER' }), arg.integer('ms', { token: 'LAST' })],
        { optional: true },
      ),
    ],
    summary: 'Returns load, rejections and disconnects for the last 15 minutes.',
    complexity: 'O(N) with N the number of clients.',
    guards: LISTING,
    ...readOnly(history),
  },
  top: {
    ...COMMON,
    arity: 2,
    summary: 'Lists the busiest channels and clients, and slow consumers.',
    help: [
      'Lists the busiest channels and clients, and slow consumers. The first call starts',
      'sampling: call again after two seconds.',
    ],
    complexity: 'O(N) with N the number of clients for the first call, then O(1).',
    guards: LISTING,
    ...readOnly(top),
  },
  usage: {
    ...COMMON,
    arity: 2,
    summary: 'Counts the connections of each user, role and ceiling.',
    complexity: 'O(N) with N the number of clients.',
    guards: LISTING,
    ...readOnly(usage),
  },
}
