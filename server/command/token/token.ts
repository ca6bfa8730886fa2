import { sum } from '../../base/eventually.ts'
import { toByteString } from '../../base/byte-string.ts'
import * as arg from '../argument.ts'
import { describeClient } from '../../client/describe.ts'
import type { CommitOutcome } from '../../control/control.ts'
import type { ErrorLine, ReplyWriter } from '../../resp/reply-writer.ts'
import type { Request } from '../../resp/request.ts'
import type { BegunRevocation, RevocationActor } from '../../token/revoke/enforcement.ts'
import { REVOCATION_KINDS, type RevocationOrder } from '../../token/revoke/revocation.ts'
import type { ReadOrder } from '../../token/revoke/order.ts'
import { pairOf } from '../../token/revoke/user-pair.ts'
import { BAD_WAIT, readWait, type Wait } from '../../token/revoke/wait.ts'
import { textsFrom, parseIdArgument } from '../arguments.ts'
import { actorOf, ALL_SOON, fencedWithinMs, localFirstError, NOT_SYNCED } from '../commit.ts'
import { ADMIN, CONTAINER, helpOf } from '../container.ts'
import type { CommandContext, Completion, ReadContext } from '../context.ts'
import { NOT_AN_INTEGER, SYNTAX_ERROR } from '../error-texts.ts'
import { LISTING, PLAIN } from '../guards/description.ts'
import { writeBulks, writeField } from '../replies.ts'
import type { CommandData } from '../spec.ts'
import { explain, explainClient, isAboutClient, why } from './explain.ts'
import { revocations } from './revocations.ts'

/** Number of sessions that a dry run shows. */
const SAMPLE_SIZE = 10

const NOT_DURABLE = 'MISCONF revocation is in effect but not durable'
const LIFT_NOT_DURABLE = 'MISCONF revocation is lifted but not durable'
type Committed = Extract<CommitOutcome, { readonly state: 'committed' }>

const TOO_MANY =
  'ERR too many active revocations. Remove some with TOKEN UNREVOKE, or give them a TTL'

function revoke(context: CommandContext, request: Request): void | Promise<Completion> {
  const { reply, server } = context
  const { revocation } = server.tokens
  const read = revocation.read(textsFrom(request, 2))
  if ('error' in read) {
    reply.error(read.error)
  } else if (read.dryRun) {
    writeDryRun(context, ordersOf(read))
  } else if (server.tokens.revocations.isFull) {
    reply.error(TOO_MANY)
  } else {
    const atMs = Math.floor(server.sharedClock.wallMs())
    return finish(context, {
      begun: ordersOf(read).map((order) => revocation.begin(order, revokerOf(context), atMs)),
      wait: read.wait,
      notDurable: NOT_DURABLE,
      answer: (later, sessions) => later.integer(sessions),
    })
  }
}

function ordersOf({
  order,
  userOrder,
}: Exclude<ReadOrder, { error: ErrorLine }>): RevocationOrder[] {
  return userOrder ? [order, userOrder] : [order]
}

/** A revocation that was begun or taken back here, and the answer to that. */
interface BegunChange {
  readonly begun: readonly BegunRevocation[]
  readonly wait: Wait | undefined
  readonly notDurable: ErrorLine
  readonly answer: (reply: ReplyWriter, sessions: number) => void
}

/** Has it done at the other gateways as well, and answers. */
async function finish(
  context: CommandContext,
  { begun, wait, notDurable, answer }: BegunChange,
): Promise<Completion> {
  const committed = commit(context, begun, wait)
  const [outcome, ...here] = await Promise.all([committed, ...begun.map(({ done }) => done)])
  const isDurable =
    here.every(({ durable }) => durable) &&
    (!outcome || !('isDurable' in outcome) || outcome.isDurable)
  const isCommitted = outcome?.state === 'committed'
  const sessions = isCommitted
    ? outcome.sessions
    : here.reduce((total, each) => total + each.sessions, 0)
  return ({ reply }) => {
    const error = outcome && localFirstError(outcome, isDurable)
    if (wait && (!outcome || isCommitted)) writeResult(reply, sessions, isDurable, outcome)
    else if (error !== undefined) reply.error(error)
    else if (!isDurable) reply.error(notDurable)
    else answer(reply, sessions)
  }
}

/** @returns Undefined where it concerns this gateway alone. */
async function commit(
  context: CommandContext,
  begun: readonly BegunRevocation[],
  wait = ALL_SOON,
): Promise<CommitOutcome | undefined> {
  const { control, sharedRevocations } = context.server
  const changes = begun.flatMap(({ record }) => sharedRevocations.changeOf(record) ?? [])
  if (changes.length === 0) return undefined
  const enforced = Promise.resolve(sum(begun.map((each) => each.enforced)))
  return control.commit({ changes, actor: actorOf(context), enforced, wait })
}

/** Writes the answer to a command with WAIT. */
function writeResult(
  reply: ReplyWriter,
  sessions: number,
  isDurable: boolean,
  outcome: Committed | undefined,
): void {
  const { confirmed = [], missing = [], unstored = [] } = outcome ?? {}
  reply.map(unstored.length > 0 ? 6 : 5)
  writeField(reply, 'sessions', sessions)
  reply.bulk('confirmed')
  writeBulks(reply, confirmed.map(toByteString))
  reply.bulk('missing')
  writeBulks(
    reply,
    missing.map(({ name }) => toByteString(name)),
  )
  writeField(reply, 'fenced-by', fencedWithinMs(missing))
  writeField(reply, 'durable', isDurable ? 1 : 0)
  if (unstored.length === 0) return
  reply.bulk('unstored')
  writeBulks(reply, unstored.map(toByteString))
}

/** TOKEN REVOKE ... DRYRUN. */
function dryRun(context: ReadContext, request: Request): void {
  const read = context.server.tokens.revocation.read(textsFrom(request, 2))
  if ('error' in read) context.reply.error(read.error)
  else writeDryRun(context, ordersOf(read))
}

function writeDryRun({ reply, server }: ReadContext, orders: readonly RevocationOrder[]): void {
  const targets = orders.flatMap((order) => server.tokens.revocation.targets(order))
  const sample = targets.slice(0, SAMPLE_SIZE)
  const nowMs = server.clock.monotonicMs()
  reply.map(2)
  reply.bulk('sessions')
  reply.integer(targets.length)
  reply.bulk('sample')
  reply.array(sample.length)
  for (const client of sample) reply.utf8(describeClient(client, nowMs))
}

function unrevoke(context: CommandContext, request: Request): void | Promise<Completion> {
  const { reply, server } = context
  const id = parseIdArgument(request.text(2))
  if (id === undefined) {
    reply.error(NOT_AN_INTEGER)
    return
  }
  let wait: Wait | undefined
  if (request.count > 3) {
    if (request.count !== 6 || request.text(3).toUpperCase() !== 'WAIT') {
      reply.error(SYNTAX_ERROR)
      return
    }
    wait = readWait(request.text(4), request.text(5))
    if (!wait) {
      reply.error(`ERR ${BAD_WAIT}`)
      return
    }
  }
  if (server.tokens.revocations.get(id)) return lift(context, id, wait)
  // Another gateway may have made it a moment ago, or while this one was cut off.
  return server.control.sync().then((isSynced) => (later) => {
    if (isSynced) return lift(later, id, wait)
    later.reply.error(NOT_SYNCED)
  })
}

function lift(
  context: CommandContext,
  id: number,
  wait: Wait | undefined,
): void | Promise<Completion> {
  const { reply, server } = context
  const { revocation, revocations: table } = server.tokens
  const named = table.get(id)
  if (!named) {
    reply.error(`ERR No active revocation with id ${id}`)
    return
  }
  const lifted = pairOf(named, table).flatMap(
    (each) => revocation.unrevoke(each.id, revokerOf(context)) ?? [],
  )
  return finish(context, {
    begun: lifted.map(({ record, done }) => ({
      record,
      enforced: Promise.resolve(0),
      done: done.then((durable) => ({ sessions: 0, durable })),
    })),
    wait,
    notDurable: LIFT_NOT_DURABLE,
    answer: (later) => later.ok(),
  })
}

/** The administrator, as the audit log names him. */
function revokerOf(context: CommandContext): RevocationActor {
  return { ...actorOf(context), node: context.server.control.self.id || undefined }
}

const COMMON = {
  ...ADMIN,
  since: '0.1.0',
} as const satisfies Partial<CommandData>

/** Commands whose answer waits for the disk, which EXEC cannot. */
const ADMIN_WAITING = {
  ...COMMON,
  flags: [...COMMON.flags, 'no_multi'],
} as const satisfies Partial<CommandData>

/** WAIT, for COMMAND DOCS. */
function waitArgument(): arg.Argument {
  const gateways = arg.oneOf('gateways', [arg.integer('count'), arg.word('ALL')])
  return arg.block('wait', [gateways, arg.integer('milliseconds')], {
    token: 'WAIT',
    optional: true,
  })
}

/** TOKEN and its subcommands. */
export const token: CommandData = {
  ...CONTAINER,
  group: 'server',
  since: '0.1.0',
  summary: 'A container for token revocation and inspection commands.',
  subcommands: {
    revoke: {
      ...ADMIN_WAITING,
      arity: -3,
      firstArguments: REVOCATION_KINDS,
      syntax: [
        [
          'JTI <id> | SUB <sub> | GROUP <group> | ROLE <name> | KID <kid> | KEY <thumbprint> [FROM <issuer alias>] [<option> ...]',
          'Revokes the matching tokens and closes their sessions. Returns the number of sessions.',
          'SUB also takes a user name, such as jwt:42.',
        ],
        [
          'ISSUER <alias> | ALL [<option> ...]',
          'Revokes all tokens of one issuer, or of all issuers.',
        ],
        [
          'CHANNEL <pattern> [FOR SUB <sub> | FOR ROLE <name> | FOR GROUP <group>] [FROM <issuer alias>] [ONLY SUBSCRIBE | ONLY PUBLISH] [<option> ...]',
          'Revokes channel access from token sessions, overriding all grants. With BEFORE, a later token can grant it again.',
          'Options: BEFORE <unix-ms>, HARD, TTL <seconds> or PERSIST, REASON <text>, MESSAGE <text>, WAIT <n|ALL> <ms>, DRYRUN.',
        ],
      ],
      arguments: [
        arg.oneOf('target', [
          arg.string('jti', { token: 'JTI', shown: 'id' }),
          arg.string('sub', { token: 'SUB' }),
          arg.string('group', { token: 'GROUP' }),
          arg.string('role', { token: 'ROLE', shown: 'name' }),
          arg.string('kid', { token: 'KID' }),
          arg.string('key', { token: 'KEY', shown: 'thumbprint' }),
          arg.string('issuer', { token: 'ISSUER', shown: 'alias' }),
          arg.word('ALL'),
          arg.block('channel', [
            arg.pattern('pattern', { token: 'CHANNEL' }),
            arg.oneOf(
              'holder',
              [
                arg.string('sub', { token: 'SUB' }),
                arg.string('role', { token: 'ROLE', shown: 'name' }),
                arg.string('group', { token: 'GROUP' }),
              ],
              { token: 'FOR', optional: true },
            ),
            arg.oneOf('use', arg.words('SUBSCRIBE PUBLISH'), { token: 'ONLY', optional: true }),
          ]),
        ]),
        arg.string('issuer-alias', { token: 'FROM', optional: true }),
        arg.integer('unix-time-milliseconds', { token: 'BEFORE', optional: true }),
        arg.word('HARD', { optional: true }),
        arg.oneOf('lifetime', [arg.integer('seconds', { token: 'TTL' }), arg.word('PERSIST')], {
          optional: true,
        }),
        arg.string('reason', { token: 'REASON', optional: true }),
        arg.string('message', { token: 'MESSAGE', optional: true }),
        waitArgument(),
        arg.word('DRYRUN', { optional: true }),
      ],
      summary:
        'Revokes tokens and closes their sessions, or revokes channel access. Returns the number of affected sessions once the revocation is persisted and applied on all gateways.',
      complexity:
        'O(N) with N affected sessions; for channels also O(M) with M subscribed channels and patterns.',
      guards: LISTING,
      handler: revoke,
      read: dryRun,
      isRead: ({ tokens }, request) => {
        const read = tokens.revocation.read(textsFrom(request, 2))
        return 'error' in read || read.dryRun
      },
    },
    unrevoke: {
      ...ADMIN_WAITING,
      arity: -3,
      syntax: '<id> [WAIT (<n>|ALL) <ms>]',
      arguments: [arg.string('id'), waitArgument()],
      summary: 'Removes a revocation. Closed sessions are not restored.',
      help: ['Removes a revocation.'],
      complexity: 'O(1)',
      // Revocations have their own audit log.
      guards: { ...PLAIN, isUnaudited: true },
      handler: unrevoke,
    },
    revocations: {
      ...COMMON,
      arity: -2,
      syntax: '[SUB <sub>] [USER <user>] [CHANNEL <channel>]',
      arguments: [
        arg.string('sub', { token: 'SUB', optional: true }),
        arg.string('user', { token: 'USER', optional: true }),
        arg.string('channel', { token: 'CHANNEL', optional: true }),
      ],
      summary: 'Lists the active revocations, oldest first.',
      help: ['Lists the active revocations, or only those of a subject or a channel.'],
      complexity: 'O(N) with N revocations.',
      guards: LISTING,
      handler: revocations,
    },
    help: helpOf('token', '0.1.0', ['explain', 'revoke', 'revocations', 'unrevoke', 'why']),
    explain: {
      ...COMMON,
      arity: -3,
      syntax: '<jwt> | CLIENT <id> [<command> [<arg> ...]]',
      arguments: [
        arg.oneOf('session', [
          arg.string('token', { shown: 'jwt' }),
          arg.block(
            'client',
            [
              arg.integer('client-id'),
              arg.string('command', { optional: true }),
              arg.string('arg', { optional: true, multiple: true }),
            ],
            { token: 'CLIENT' },
          ),
        ]),
      ],
      summary: 'Explains the permissions of a token or a token session.',
      help: [
        'Explains the permissions of a token or session, and which rule allows or denies a command.',
      ],
      complexity: 'O(N) with N the number of patterns that the token grants.',
      guards: {
        ...LISTING,
        secret: (request, index) => index >= 2 && !isAboutClient(request),
        wraps: { at: (request) => (isAboutClient(request) ? 4 : 3) },
      },
      refuseInMulti: (_context, request) =>
        isAboutClient(request) ? undefined : 'ERR EXPLAIN with a token is not allowed inside MULTI',
      handler: explain,
      read: explainClient,
      isRead: (_server, request) => isAboutClient(request),
    },
    why: {
      arity: 4,
      flags: ['noscript', 'loading', 'stale', 'fast'],
      categories: ['fast', 'connection'],
      group: 'connection',
      since: '0.1.0',
      syntax: '<command> <channel>',
      arguments: [arg.string('command'), arg.string('channel')],
      summary:
        'Checks whether this connection can run a command on a channel, and returns the reason if not.',
      help: ['Returns the reason why this session is denied a command on a channel.'],
      complexity: 'O(N) with N the number of patterns that the user has.',
      guards: { ...PLAIN, channels: { kind: 'none', first: 3, last: 3 } },
      handler: why,
    },
  },
}
