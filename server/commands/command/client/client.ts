import * as arg from '../argument.ts'
import { describeClient } from '../../../access/client/describe.ts'
import type { Request } from '../../../core/resp/request.ts'
import { isPrintableName, nameError, nameTooLong } from '../arguments.ts'
import { CONTAINER, helpOf, readOnly } from '../container.ts'
import type { CommandContext } from '../context.ts'
import { NOT_IN_MULTI, SYNTAX_ERROR } from '../error-texts.ts'
import { LISTING, PLAIN } from '../guards/description.ts'
import type { CommandData } from '../spec.ts'
import { kill, list } from './filters.ts'
import { pause, unblock } from './pause-commands.ts'
import { caching, noteRedirect, tracking, trackingInfo } from './tracking.ts'

function getName({ client, reply }: CommandContext): void {
  if (client.name === '') reply.null()
  else reply.bulk(client.name)
}

function setName({ client, reply }: CommandContext, request: Request): void {
  const name = request.text(2)
  const error = nameError(client, name)
  if (error !== undefined) {
    reply.error(error)
    return
  }
  client.name = name
  reply.ok()
}

function setInfo({ client, reply }: CommandContext, request: Request): void {
  const attribute = request.text(2)
  const value = request.text(3)
  const word = attribute.toLowerCase()
  if (word !== 'lib-name' && word !== 'lib-ver') {
    reply.error(`ERR Unrecognized option '${attribute}'`)
  } else if (!isPrintableName(value)) {
    reply.error(`ERR ${attribute} cannot contain spaces, newlines or special characters.`)
  } else {
    const error = nameTooLong(client, value)
    if (error !== undefined) reply.error(error)
    else if (word === 'lib-name') client.libraryName = value
    else client.libraryVersion = value
    if (error === undefined) reply.ok()
  }
}

function setReplyMode({ client, reply }: CommandContext, request: Request): void {
  switch (request.text(2).toLowerCase()) {
    case 'on':
      client.replyMode = 'on'
      reply.ok()
      return
    case 'off':
      client.replyMode = 'off'
      return
    case 'skip':
      if (client.replyMode !== 'off') client.replyMode = 'skip-next'
      return
    default:
      reply.error(SYNTAX_ERROR)
  }
}

function info({ client, reply, server }: CommandContext): void {
  noteRedirect(client, server)
  reply.verbatim(`${describeClient(client, server.clock.monotonicMs())}\n`)
}

/** Sets a switch that is stored and shown. */
function toggle(field: 'noEvict' | 'noTouch') {
  return ({ client, reply }: CommandContext, request: Request): void => {
    const word = request.text(2).toLowerCase()
    if (word !== 'on' && word !== 'off') {
      reply.error(SYNTAX_ERROR)
      return
    }
    client[field] = word === 'on'
    reply.ok()
  }
}

const OPEN = {
  flags: ['noscript', 'loading', 'stale'],
  categories: ['slow', 'connection'],
  group: 'connection',
  complexity: 'O(1)',
} as const satisfies Partial<CommandData>

const ADMIN = {
  flags: ['admin', 'noscript', 'loading', 'stale'],
  categories: ['admin', 'slow', 'dangerous', 'connection'],
  group: 'connection',
  complexity: 'O(1)',
} as const satisfies Partial<CommandData>

const HELP_ORDER =
  'caching getname getredir id info kill list no-evict no-touch pause reply setinfo setname tracking trackinginfo ' +
  'unblock unpause'

/** CLIENT and its subcommands. */
export const client: CommandData = {
  ...CONTAINER,
  group: 'connection',
  since: '2.4.0',
  summary: 'A container for client connection commands.',
  subcommands: {
    id: {
      ...OPEN,
      arity: 2,
      since: '5.0.0',
      summary: 'Returns the id of this connection.',
      guards: PLAIN,
      handler: (context) => context.reply.integer(context.client.id),
    },
    getname: {
      ...OPEN,
      arity: 2,
      since: '2.6.9',
      summary: 'Returns the name of this connection.',
      guards: PLAIN,
      handler: getName,
    },
    setname: {
      ...OPEN,
      arity: 3,
      since: '2.6.9',
      syntax: '<name>',
      arguments: [arg.string('connection-name')],
      summary: 'Sets the name of this connection.',
      tips: ['request_policy:all_nodes', 'response_policy:all_succeeded'],
      guards: PLAIN,
      handler: setName,
    },
    setinfo: {
      ...OPEN,
      arity: 4,
      since: '7.2.0',
      syntax: '(LIB-NAME|LIB-VER) <value>',
      arguments: [
        arg.oneOf('attr', [
          arg.string('libname', { token: 'LIB-NAME' }),
          arg.string('libver', { token: 'LIB-VER' }),
        ]),
      ],
      summary: 'Sets the name or version of the client library.',
      tips: ['request_policy:all_nodes', 'response_policy:all_succeeded'],
      guards: PLAIN,
      handler: setInfo,
    },
    info: {
      ...OPEN,
      arity: 2,
      since: '6.2.0',
      summary: 'Returns information about this connection.',
      tips: ['nondeterministic_output'],
      guards: PLAIN,
      handler: info,
    },
    list: {
      ...ADMIN,
      arity: -2,
      since: '2.4.0',
      syntax: '[options ...]',
      arguments: [
        arg.oneOf('client-type', arg.words('NORMAL MASTER REPLICA PUBSUB'), {
          token: 'TYPE',
          since: '5.0.0',
          optional: true,
        }),
        arg.integer('client-id', { token: 'ID', since: '6.2.0', optional: true, multiple: true }),
      ],
      history: [
        ['2.8.12', 'Added the field `id`.'],
        ['5.0.0', 'Added the option `TYPE`.'],
        ['6.0.0', 'Added the field `user`.'],
        [
          '6.2.0',
          'Added the fields `argv-mem`, `tot-mem`, `laddr` and `redir`, and the option `ID`.',
        ],
        ['7.0.0', 'Added the fields `resp`, `multi-mem`, `rbs` and `rbp`.'],
        ['7.0.3', 'Added the field `ssub`.'],
      ],
      summary: 'Lists connections, one per line.',
      help: [
        'Lists connections. Options are:',
        '* TYPE (NORMAL|MASTER|REPLICA|PUBSUB)',
        '* ID <client-id> [<client-id> ...]',
      ],
      complexity: 'O(N) with N connections.',
      tips: ['nondeterministic_output'],
      guards: LISTING,
      ...readOnly(list),
    },
    kill: {
      ...ADMIN,
      arity: -3,
      since: '2.4.0',
      syntax: [
        ['<ip:port>', 'Closes the connection from ip:port.'],
        [
          '<option> <value> [<option> <value> [...]]',
          'Closes connections. Options are:',
          '* ADDR (<ip:port>|<unixsocket>:0)',
          '  Match the remote address.',
          '* LADDR (<ip:port>|<unixsocket>:0)',
          '  Match the local address.',
          '* TYPE (NORMAL|MASTER|REPLICA|PUBSUB)',
          '* USER <username>',
          '* SKIPME (YES|NO)',
          '  Skip the calling connection (default: yes).',
          '* ID <client-id>',
          '* MAXAGE <seconds>',
          '  Match connections at least this old.',
          '* JWT-SUB <sub>, JWT-JTI <jti>, JWT-ISS <iss>',
          '  Match token sessions by claim.',
          '* TRANSPORT (TCP|TLS|UNIX|WEBSOCKET|SSE|HTTP)',
        ],
      ],
      arguments: [
        arg.oneOf('filter', [
          arg.string('old-format', { shown: 'ip:port', deprecatedSince: '2.8.12' }),
          arg.oneOf(
            'new-format',
            [
              arg.integer('client-id', { token: 'ID', since: '2.8.12', optional: true }),
              arg.oneOf(
                'client-type',
                [
                  arg.word('NORMAL'),
                  arg.word('MASTER', { since: '3.2.0' }),
                  arg.word('SLAVE'),
                  arg.word('REPLICA', { since: '5.0.0' }),
                  arg.word('PUBSUB'),
                ],
                { token: 'TYPE', since: '2.8.12', optional: true },
              ),
              arg.string('username', { token: 'USER', optional: true }),
              arg.string('addr', { token: 'ADDR', shown: 'ip:port', optional: true }),
              arg.string('laddr', {
                token: 'LADDR',
                shown: 'ip:port',
                since: '6.2.0',
                optional: true,
              }),
              arg.oneOf('skipme', arg.words('YES NO'), { token: 'SKIPME', optional: true }),
              arg.integer('maxage', { token: 'MAXAGE', since: '7.4.0', optional: true }),
              arg.string('jwt-sub', { token: 'JWT-SUB', optional: true }),
              arg.string('jwt-jti', { token: 'JWT-JTI', optional: true }),
              arg.string('jwt-iss', { token: 'JWT-ISS', optional: true }),
              arg.oneOf('transport', arg.words('TCP TLS UNIX WEBSOCKET SSE HTTP'), {
                token: 'TRANSPORT',
                optional: true,
              }),
            ],
            { multiple: true },
          ),
        ]),
      ],
      history: [
        ['2.8.12', 'Added the filter form.'],
        ['2.8.12', 'Added the option `ID`.'],
        ['3.2.0', 'Added the type `master`.'],
        ['5.0.0', 'Added the type `replica`; `slave` remains an alias.'],
        ['6.2.0', 'Added the option `LADDR`.'],
        ['7.4.0', 'Added the option `MAXAGE`.'],
      ],
      summary: 'Closes connections.',
      complexity: 'O(N) with N connections.',
      guards: PLAIN,
      handler: kill,
    },
    reply: {
      ...OPEN,
      arity: 3,
      since: '3.2.0',
      syntax: '(ON|OFF|SKIP)',
      arguments: [arg.oneOf('action', arg.words('ON OFF SKIP'))],
      summary: 'Turns replies on or off. Push messages are still delivered.',
      // EXEC would announce more replies than it sends. Valkey 9.1 refuses it too.
      guards: PLAIN,
      refuseInMulti: () => NOT_IN_MULTI,
      handler: setReplyMode,
    },
    'no-evict': {
      ...ADMIN,
      arity: 3,
      since: '7.0.0',
      syntax: '(ON|OFF)',
      arguments: [arg.oneOf('enabled', arg.words('ON OFF'))],
      summary: 'Exempts this connection from eviction.',
      guards: PLAIN,
      handler: toggle('noEvict'),
    },
    'no-touch': {
      ...OPEN,
      arity: 3,
      since: '7.2.0',
      syntax: '(ON|OFF)',
      arguments: [arg.oneOf('enabled', arg.words('ON OFF'))],
      summary: 'Has no effect: there are no keys to touch.',
      help: ['Has no effect: there are no keys.'],
      guards: PLAIN,
      handler: toggle('noTouch'),
    },
    pause: {
      ...ADMIN,
      arity: -3,
      since: '3.0.0',
      syntax: '<timeout> [WRITE|ALL]',
      arguments: [
        arg.integer('timeout'),
        arg.oneOf('mode', arg.words('WRITE ALL'), { since: '6.2.0', optional: true }),
      ],
      history: [['6.2.0', 'Added the modes `WRITE` and `ALL`.']],
      summary: 'Suspends command processing.',
      help: [
        'Suspends publishing (WRITE) or all commands (ALL, the default) for <timeout> milliseconds.',
      ],
      guards: PLAIN,
      handler: pause,
    },
    unblock: {
      ...ADMIN,
      arity: -3,
      since: '5.0.0',
      syntax: '<client-id> [TIMEOUT|ERROR]',
      arguments: [
        arg.integer('client-id'),
        arg.oneOf('unblock-type', arg.words('TIMEOUT ERROR'), { optional: true }),
      ],
      summary: 'Ends the blocked XREAD of a client.',
      guards: PLAIN,
      handler: unblock,
    },
    unpause: {
      ...ADMIN,
      arity: 2,
      since: '6.2.0',
      summary: 'Resumes command processing after CLIENT PAUSE.',
      guards: PLAIN,
      handler: ({ reply, server }) => {
        server.pause.end()
        reply.ok()
      },
    },
    caching: {
      ...OPEN,
      arity: 3,
      since: '6.0.0',
      syntax: '(YES|NO)',
      arguments: [arg.oneOf('mode', arg.words('YES NO'))],
      summary: 'Has no effect: there are no keys to cache.',
      guards: PLAIN,
      handler: caching,
    },
    getredir: {
      ...OPEN,
      arity: 2,
      since: '6.0.0',
      summary: 'Returns the client ID that tracking notifications are redirected to.',
      help: ['Returns the client ID that tracking notifications are redirected to.'],
      guards: PLAIN,
      handler: (context) => context.reply.integer(context.client.tracking?.redirect ?? -1),
    },
    tracking: {
      ...OPEN,
      arity: -3,
      since: '6.0.0',
      syntax: '(ON|OFF) [REDIRECT <id>] [BCAST] [PREFIX <prefix> [...]] [OPTIN] [OPTOUT] [NOLOOP]',
      arguments: [
        arg.oneOf('status', arg.words('ON OFF')),
        arg.integer('client-id', { token: 'REDIRECT', optional: true }),
        arg.string('prefix', {
          token: 'PREFIX',
          optional: true,
          multiple: true,
          multipleToken: true,
        }),
        arg.word('BCAST', { optional: true }),
        arg.word('OPTIN', { optional: true }),
        arg.word('OPTOUT', { optional: true }),
        arg.word('NOLOOP', { optional: true }),
      ],
      summary: 'Stores the tracking settings. Has no effect: there are no keys.',
      guards: PLAIN,
      handler: tracking,
    },
    trackinginfo: {
      ...OPEN,
      arity: 2,
      since: '6.2.0',
      summary: 'Returns the CLIENT TRACKING settings of this connection.',
      guards: PLAIN,
      handler: trackingInfo,
    },
    help: {
      ...helpOf('client', '5.0.0', HELP_ORDER.split(' ')),
      group: 'connection',
      categories: ['slow', 'connection'],
    },
  },
}
