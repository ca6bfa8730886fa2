import * as arg from '../argument.ts'
import type { Request } from '../../../core/resp/request.ts'
import { parseInteger } from '../arguments.ts'
import { ADMIN, CONTAINER, helpOf } from '../container.ts'
import type { CommandContext } from '../context.ts'
import { subcommandArity } from '../error-texts.ts'
import { LISTING, PLAIN, QUERY } from '../guards/description.ts'
import { writeBulks } from '../replies.ts'
import type { CommandData } from '../spec.ts'

/** Entries that SLOWLOG GET answers without a count. */
const DEFAULT_COUNT = 10

function get({ reply, server }: CommandContext, request: Request): void {
  if (request.count > 3) {
    reply.error(subcommandArity(request))
    return
  }
  const count = request.count === 3 ? parseInteger(request.text(2)) : DEFAULT_COUNT
  if (count === undefined || count < -1) {
    reply.error('ERR count should be greater than or equal to -1')
    return
  }
  const entries = server.slowLog.list(count)
  reply.array(entries.length)
  for (const { id, atSeconds, microseconds, args, address, clientName } of entries) {
    reply.array(6)
    reply.integer(id)
    reply.integer(atSeconds)
    reply.integer(microseconds)
    writeBulks(reply, args)
    reply.bulk(address)
    reply.bulk(clientName)
  }
}

const COMMON = {
  ...ADMIN,
  flags: ['admin', 'loading', 'stale'],
  since: '2.2.12',
  complexity: 'O(N) with N entries.',
} as const satisfies Partial<CommandData>

/** SLOWLOG and its subcommands. */
export const slowlog: CommandData = {
  ...CONTAINER,
  group: 'server',
  since: '2.2.12',
  summary: 'A container for slow log commands.',
  subcommands: {
    get: {
      ...COMMON,
      arity: -2,
      syntax: '[<count>]',
      arguments: [arg.integer('count', { optional: true })],
      history: [['4.0.0', 'Added the client address, port and name.']],
      summary: 'Lists slow commands, newest first.',
      help: [
        'Lists slow commands, newest first (default: 10, -1 for all). Each entry has:',
        'ID, timestamp, duration in microseconds, arguments, client address and client name.',
      ],
      tips: ['request_policy:all_nodes', 'nondeterministic_output'],
      guards: LISTING,
      handler: get,
    },
    len: {
      ...COMMON,
      arity: 2,
      summary: 'Counts the entries of the slow log.',
      help: ['Counts the entries.'],
      tips: ['request_policy:all_nodes', 'response_policy:agg_sum', 'nondeterministic_output'],
      guards: QUERY,
      handler: ({ reply, server }) => reply.integer(server.slowLog.length),
    },
    reset: {
      ...COMMON,
      arity: 2,
      summary: 'Clears the slow log.',
      tips: ['request_policy:all_nodes', 'response_policy:all_succeeded'],
      guards: PLAIN,
      handler: ({ reply, server }) => {
        server.slowLog.reset()
        reply.ok()
      },
    },
    help: helpOf('slowlog', '6.2.0'),
  },
}
