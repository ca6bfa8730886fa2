import * as arg from '../argument.ts'
import type { Request } from '../../../core/resp/request.ts'
import { quotaOf, REVOCATION_KINDS } from '../../../access/token/revoke/revocation.ts'
import { ordersOf } from '../../../access/token/revoke/order.ts'
import { textsFrom } from '../arguments.ts'
import { ADMIN, CONTAINER, helpOf } from '../container.ts'
import type { CommandContext, Completion } from '../context.ts'
import { LISTING, PLAIN } from '../guards/description.ts'
import type { CommandData } from '../spec.ts'
import { admit } from './admit.ts'
import { finish, revokerOf } from './change.ts'
import { dryRun, fleetDryRun, writeDryRun } from './dry-run.ts'
import { explain, explainClient, isAboutClient, why } from './explain.ts'
import { lift, unrevoke } from './lift.ts'
import { revocations } from './revocations.ts'

const NOT_DURABLE = 'MISCONF revocation is in effect but not durable'

const DISPOSABLE =
  'MISCONF revocation is in effect, but a deploy can lose it. Set the directive dir to a folder that survives a deploy, or set upstream'

const TOO_MANY = 'TRYAGAIN too many active revocations'

const LIFT_SOME = 'Remove some with TOKEN UNREVOKE, or give them a TTL'

function revoke(context: CommandContext, request: Request): void | Promise<Completion> {
  const { reply, server } = context
  const { revocation } = server.tokens
  const words = textsFrom(request, 2)
  const read = revocation.read(words)
  if ('error' in read) {
    reply.error(read.error)
  } else if (read.fleet) {
    return fleetDryRun(context, words, read)
  } else if (read.dryRun) {
    writeDryRun(context, ordersOf(read))
  } else {
    const orders = ordersOf(read)
    const admitted = admit(server, orders)
    if (typeof admitted === 'string') {
      const remedy = admitted === 'routine' ? server.tokens.revocations.watch.remedy : LIFT_SOME
      return reply.error(`${TOO_MANY}. ${remedy}`)
    }
    const merged = admitted.summaries.map((summary) => revocation.merge(summary))
    const begun = orders.map((order) => revocation.begin(order, revokerOf(context), admitted.atMs))
    const finished = finish(context, {
      begun: [...merged, ...begun],
      ahead: begun.find(({ record }) => server.tokens.revocations.isAhead(record))?.record,
      wait: read.wait,
      notDurable: NOT_DURABLE,
      answer: (later, sessions) => later.integer(sessions),
    })
    // Routine ones need no log: a server that finds none makes pages get new tokens.
    if (!server.isDisposable || orders.every((order) => quotaOf(order) === 'routine'))
      return finished
    return finished.then(() => (later) => later.reply.error(DISPOSABLE))
  }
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
          'Options: BEFORE <unix-ms|NOW> [LIVE] [PURPOSE RECHECK], HARD, TTL <seconds> or PERSIST, REASON <text>, MESSAGE <text>, WAIT <n|ALL> <ms>, DRYRUN [FLEET].',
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
        arg.word('LIVE', { optional: true }),
        arg.oneOf('purpose', arg.words('RECHECK'), { token: 'PURPOSE', optional: true }),
        arg.word('HARD', { optional: true }),
        arg.oneOf('lifetime', [arg.integer('seconds', { token: 'TTL' }), arg.word('PERSIST')], {
          optional: true,
        }),
        arg.string('reason', { token: 'REASON', optional: true }),
        arg.string('message', { token: 'MESSAGE', optional: true }),
        waitArgument(),
        arg.word('DRYRUN', { optional: true }),
        arg.word('FLEET', { optional: true }),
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
    lift: {
      ...ADMIN_WAITING,
      since: '0.3.0',
      arity: -4,
      syntax: '(SUB <sub> | CHANNEL <pattern>) [<option> ...]',
      arguments: [
        arg.oneOf('target', [
          arg.string('sub', { token: 'SUB' }),
          arg.pattern('pattern', { token: 'CHANNEL' }),
        ]),
        arg.string('option', { optional: true, multiple: true }),
      ],
      summary:
        'Lifts the bans of a subject, or the mutes or closures of a channel. Returns their number.',
      help: [
        'Lifts the bans of a subject, or the mutes or closures of a channel. Options: FOR, FROM, ONLY and WAIT, as in REVOKE.',
        'Without permission for UNREVOKE, it lifts only your own.',
      ],
      complexity: 'O(N) with N revocations of the subject, or without one.',
      guards: { ...PLAIN, isUnaudited: true },
      follows: 'token|unrevoke',
      handler: lift,
    },
    revocations: {
      ...COMMON,
      arity: -2,
      syntax:
        '[SUB <sub>] [USER <user>] [CHANNEL <channel>] [KIND <kinds>] [SEARCH <text>] [COUNT <count>] [CURSOR <cursor>] [REV]',
      arguments: [
        arg.string('sub', { token: 'SUB', optional: true }),
        arg.string('user', { token: 'USER', optional: true }),
        arg.string('channel', { token: 'CHANNEL', optional: true }),
        arg.string('kinds', { token: 'KIND', optional: true }),
        arg.string('text', { token: 'SEARCH', optional: true }),
        arg.integer('count', { token: 'COUNT', optional: true }),
        arg.string('cursor', { token: 'CURSOR', optional: true }),
        arg.word('REV', { optional: true }),
      ],
      summary:
        'Lists the active revocations, oldest first. With COUNT, returns the next cursor and one page.',
      help: ['Lists the active revocations, or only those of a subject or a channel.'],
      complexity: 'O(N) with N revocations.',
      guards: LISTING,
      handler: revocations,
    },
    help: helpOf('token', '0.1.0', ['explain', 'lift', 'revoke', 'revocations', 'unrevoke', 'why']),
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
