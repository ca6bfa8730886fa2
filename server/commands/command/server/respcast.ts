import * as arg from '../argument.ts'
import { ENTRY_BYTES } from '../../../../shared/protocol/resp/reply-size.ts'
import { NO_SUCH_CLIENT_ID } from '../../../../shared/protocol/texts.ts'
import { hasCommand } from '../../../access/acl/user.ts'
import { CLOSES } from '../../../access/client/close.ts'
import type { KnownNode, NodeRecord } from '../../../fleet/control/membership/node.ts'
import { checkRoleRules } from '../../../access/token/grant/role-check.ts'
import type { ReplyWriter } from '../../../core/resp/reply-writer.ts'
import type { Request } from '../../../core/resp/request.ts'
import { textsFrom, parseIdArgument } from '../arguments.ts'
import { ADMIN, CONTAINER, helpOf, readOnly } from '../container.ts'
import type { CommandContext, ReadCompletion, ReadContext } from '../context.ts'
import { AUDIT } from '../diagnostics/audit.ts'
import { authfailures } from '../diagnostics/auth-failures.ts'
import { CHANGED } from '../diagnostics/changed.ts'
import { FLEET } from '../diagnostics/fleet.ts'
import { FOLLOWERS } from '../diagnostics/followers.ts'
import { IMPACT } from '../diagnostics/impact.ts'
import { INSPECTIONS } from '../diagnostics/inspect.ts'
import { MESSAGES } from '../diagnostics/messages.ts'
import { RULES } from '../diagnostics/rules.ts'
import { TOKEN_USERS } from '../diagnostics/token-users.ts'
import { SYNTAX_ERROR } from '../error-texts.ts'
import { LISTING, PLAIN, QUERY } from '../guards/description.ts'
import { writeBulks, writeField, writeFields } from '../replies.ts'
import { writeLongReply } from '../slices.ts'
import type { CommandData } from '../spec.ts'
import { ticket } from './ticket.ts'

/** RESPCAST PATTERNS: each pattern with the number of its subscribers. */
function patterns(context: ReadContext): void | Promise<ReadCompletion> {
  const all = Array.from(context.server.registry.patterns(), ({ name, size }) => ({ name, size }))
  return writeLongReply(context, all.length * ENTRY_BYTES, function* (reply) {
    reply.map(all.length)
    for (const { name, size } of all) yield writeField(reply, name, size)
  })
}

/** RESPCAST SUBSCRIPTIONS <client-id>: the subscriptions of one client, each with the user who made it. */
function subscriptions(context: ReadContext, request: Request): void | Promise<ReadCompletion> {
  const { reply, server } = context
  const id = parseIdArgument(request.text(2))
  if (id === undefined) {
    reply.error('ERR Invalid client ID')
    return
  }
  const client = server.clients.get(id)
  if (client === undefined) {
    reply.error(NO_SUCH_CLIENT_ID)
    return
  }
  const spaces = [
    ['channels', 'channel'],
    ['patterns', 'pattern'],
    ['shardchannels', 'shard'],
    ...(client.subscriptions.names('follow').size > 0 ? [['followed', 'follow'] as const] : []),
    ...(client.subscriptions.names('watch').size > 0 ? [['watched', 'watch'] as const] : []),
  ] as const
  const lists = spaces.map(([title, space]) => {
    const [names, users]: [string[], string[]] = [[], []]
    for (const [name, user] of client.subscriptions.names(space)) {
      names.push(name)
      users.push(user)
    }
    return { title, names, users }
  })
  const count = lists.reduce((sum, { names }) => sum + names.length, 0)
  return writeLongReply(context, count * ENTRY_BYTES, function* (to) {
    to.map(lists.length)
    for (const { title, names, users } of lists) {
      to.bulk(title)
      to.map(names.length)
      for (const [at, name] of names.entries()) yield writeField(to, name, users[at])
    }
  })
}

/** RESPCAST CHECK <rule> [<rule> ...]: tries the rules of a role. */
function check({ reply, server }: CommandContext, request: Request): void {
  const checked = checkRoleRules(
    server.table.catalog,
    textsFrom(request, 2),
    server.users.ruleOptions,
  )
  if ('error' in checked) {
    reply.error(`ERR ${checked.error}`)
    return
  }
  reply.map(3)
  writeField(reply, 'rules', checked.rules)
  reply.bulk('warnings')
  writeBulks(reply, checked.warnings)
  reply.bulk('grants')
  reply.array(checked.selectors.length)
  for (const selector of checked.selectors) {
    const commands = [...server.table.all()].flatMap(({ acl, spec }) => {
      if (spec.authorizedAs !== undefined) return []
      if (!spec.handler) return []
      if (hasCommand(selector, acl.id)) return [acl.name]
      return (selector.firstArguments.get(acl.id) ?? []).map((first) => `${acl.name}|${first}`)
    })
    reply.map(2)
    reply.bulk('commands')
    writeBulks(reply, commands)
    reply.bulk('channels')
    writeBulks(
      reply,
      selector.allChannels ? ['*'] : selector.channels.map(({ pattern }) => pattern),
    )
  }
}

/** RESPCAST NODES: this gateway, then the others of its namespace, by number. */
function nodes({ reply, server }: CommandContext): void {
  const { clock, control } = server
  const nowMs = clock.monotonicMs()
  const { figures } = control
  const others = [...control.nodes].sort((one, other) => one.number - other.number)
  reply.array(others.length + 1)
  writeNode(reply, control.self, {
    isSelf: true,
    isFenced: figures?.isFenced ?? false,
    leaseMs: figures && Math.floor(figures.leaseSeconds * 1000),
  })
  for (const node of others) writeNode(reply, node, leaseOf(node, nowMs))
}

/** What the entry of a gateway says beside its record. */
interface NodeState {
  readonly isSelf: boolean
  readonly isFenced: boolean
  /** Time that is left of its lease; undefined where there are no leases. */
  readonly leaseMs: number | undefined
}

function leaseOf({ leaseEndsMs }: KnownNode, nowMs: number): NodeState {
  const leaseMs = Math.max(0, Math.floor(leaseEndsMs - nowMs))
  return { isSelf: false, isFenced: leaseMs === 0, leaseMs }
}

function writeNode(reply: ReplyWriter, node: NodeRecord, state: NodeState): void {
  const { resp, http, admin } = node.addresses
  reply.map(18)
  writeField(reply, 'id', node.id)
  writeField(reply, 'number', node.number)
  reply.bulk('name')
  reply.utf8(node.name)
  writeField(reply, 'version', node.version)
  reply.bulk('addresses')
  writeFields(reply, [
    ['resp', resp],
    ['http', http],
    ['admin', admin],
  ])
  writeField(reply, 'started', Math.floor(node.startedAtMs))
  writeField(reply, 'clients', node.clients)
  writeField(reply, 'sessions', node.sessions)
  writeField(reply, 'subscriptions', node.subscriptions)
  writeField(reply, 'applied', node.applied)
  writeField(reply, 'draining', node.isDraining ? 1 : 0)
  writeField(reply, 'fenced', state.isFenced ? 1 : 0)
  writeField(reply, 'lease', state.leaseMs)
  writeField(reply, 'self', state.isSelf ? 1 : 0)
  reply.bulk('digests')
  writeFields(reply, [
    ['issuers', node.digests.issuers],
    ['acl', node.digests.acl],
    ['keys', node.digests.keys],
  ])
  writeField(reply, 'clock-skew', node.clockSkewMs)
  reply.bulk('differing-users')
  writeBulks(reply, node.differingUsers?.names ?? [])
  writeField(reply, 'differing-users-count', node.differingUsers?.count ?? 0)
}

/** RESPCAST DRAIN [NOW]: takes the server out of service; the answer is how long that takes at most, in milliseconds. */
function drain({ client, reply, server }: CommandContext, request: Request): void {
  if (request.count === 2) {
    server.worker?.endAll('drain')
    server.drain.begin()
    reply.integer(server.drain.restMs)
  } else if (request.count === 3 && request.text(2).toLowerCase() === 'now') {
    client.close(CLOSES.shutdown)
    server.shutdown()
  } else {
    reply.error(SYNTAX_ERROR)
  }
}

const COMMON = {
  ...ADMIN,
  since: '0.1.0',
} as const satisfies Partial<CommandData>

/** RESPCAST and its subcommands: commands for the console that Redis does not have. */
export const respcast: CommandData = {
  ...CONTAINER,
  group: 'server',
  since: '0.1.0',
  summary: 'A container for Respcast-specific commands.',
  subcommands: {
    audit: AUDIT,
    authfailures,
    changed: CHANGED,
    check: {
      ...COMMON,
      arity: -3,
      syntax: '<rule> [<rule> ...]',
      arguments: [arg.string('rule', { multiple: true })],
      summary: 'Validates the rules of a role without storing them.',
      complexity: 'O(N) with N the number of rules.',
      guards: { ...QUERY, secret: 2 },
      handler: check,
    },
    drain: {
      ...COMMON,
      arity: -2,
      flags: [...COMMON.flags, 'no_multi'],
      syntax: '[NOW]',
      arguments: [arg.word('NOW', { optional: true })],
      summary: 'Drains the server: disconnects clients gradually, then shuts down.',
      help: [
        'Drains the server: /readyz returns 503, clients are disconnected gradually after a grace',
        'period, then the server shuts down. NOW shuts it down immediately.',
      ],
      complexity: 'O(N) with N the number of clients.',
      guards: PLAIN,
      handler: drain,
    },
    fleet: FLEET,
    followers: FOLLOWERS,
    impact: IMPACT,
    messages: MESSAGES,
    nodes: {
      ...COMMON,
      arity: 2,
      summary: 'Lists the gateways that share users and revocations with this one.',
      help: ['Lists the gateways that share users and revocations, this one first.'],
      complexity: 'O(N) with N the number of gateways.',
      guards: LISTING,
      handler: nodes,
    },
    patterns: {
      ...COMMON,
      arity: 2,
      summary: 'Lists the subscribed patterns with their subscriber counts.',
      help: ['Lists the subscribed patterns with their subscriber counts.'],
      complexity: 'O(N) with N the number of patterns.',
      guards: LISTING,
      ...readOnly(patterns),
    },
    rules: RULES,
    subscriptions: {
      ...COMMON,
      arity: 3,
      syntax: '<client-id>',
      arguments: [arg.integer('client-id')],
      summary: 'Lists the subscriptions of a client.',
      help: [
        'Lists the channels, patterns and shard channels of a client, each with the user who',
        'subscribed to it.',
      ],
      complexity: 'O(N) with N the number of its subscriptions.',
      guards: LISTING,
      ...readOnly(subscriptions),
    },
    ticket,
    ...INSPECTIONS,
    ...TOKEN_USERS,
    help: helpOf('respcast', '0.1.0'),
  },
}
