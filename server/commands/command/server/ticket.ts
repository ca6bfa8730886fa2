import * as arg from '../argument.ts'
import type { Request } from '../../../core/resp/request.ts'
import { ADMIN } from '../container.ts'
import type { CommandContext } from '../context.ts'
import { SYNTAX_ERROR } from '../error-texts.ts'
import { PLAIN } from '../guards/description.ts'
import type { CommandData } from '../spec.ts'

const NEEDS_PASSWORD =
  "ERR a ticket requires a login with the current password on the admin listener's WebSocket"

function run({ client, reply, server }: CommandContext, request: Request): void {
  const { tickets } = server.login
  const action = request.text(2).toLowerCase()
  if (action === 'issue' && request.count === 3) {
    const secret = tickets.issue(client)
    if (secret === undefined) reply.error(NEEDS_PASSWORD)
    else reply.bulk(secret)
  } else if (action === 'revoke' && request.count === 4) {
    reply.integer(tickets.revoke(request.text(3)) ? 1 : 0)
  } else {
    reply.error(SYNTAX_ERROR)
  }
}

/** RESPCAST TICKET ISSUE | REVOKE <ticket>: the console's session tickets. */
export const ticket: CommandData = {
  ...ADMIN,
  since: '0.1.0',
  arity: -3,
  syntax: [
    [
      'ISSUE',
      "Returns a ticket that AUTH accepts in place of the password on the admin listener's",
      'WebSocket.',
    ],
    ['REVOKE <ticket>', 'Revokes a ticket.'],
  ],
  arguments: [arg.oneOf('action', [arg.word('ISSUE'), arg.string('ticket', { token: 'REVOKE' })])],
  summary: 'Issues or revokes a session ticket for the console.',
  complexity: 'O(N) with N the number of tickets.',
  // Tickets are part of a login.
  guards: { ...PLAIN, secret: 2, isUnaudited: true },
  handler: run,
}
