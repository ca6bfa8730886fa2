import type { Request } from '../../../core/resp/request.ts'
import { parseTimeout, parseIdArgument } from '../arguments.ts'
import type { CommandContext } from '../context.ts'
import { NOT_AN_INTEGER, subcommandArity } from '../error-texts.ts'

/** CLIENT PAUSE milliseconds [WRITE|ALL]. */
export function pause({ reply, server }: CommandContext, request: Request): void {
  if (request.count > 4) {
    reply.error(subcommandArity(request))
    return
  }
  const word = request.count === 4 ? request.text(3).toLowerCase() : 'all'
  const milliseconds = parseTimeout(request.text(2), server.clock.wallMs())
  if (word !== 'write' && word !== 'all') {
    reply.error('ERR CLIENT PAUSE mode must be WRITE or ALL')
  } else if (typeof milliseconds === 'string') {
    reply.error(milliseconds)
  } else {
    server.pause.begin(milliseconds, word)
    reply.ok()
  }
}

/** CLIENT UNBLOCK id [TIMEOUT|ERROR]: ends a blocked XREAD. */
export function unblock({ reply, server }: CommandContext, request: Request): void {
  if (request.count > 4) {
    reply.error(subcommandArity(request))
    return
  }
  const word = request.count === 4 ? request.text(3).toLowerCase() : 'timeout'
  const id = parseIdArgument(request.text(2))
  if (word !== 'timeout' && word !== 'error') {
    reply.error('ERR CLIENT UNBLOCK reason should be TIMEOUT or ERROR')
  } else if (id === undefined) {
    reply.error(NOT_AN_INTEGER)
  } else {
    const blocked = server.clients.get(id)?.blocked
    blocked?.end(word === 'error')
    reply.integer(blocked ? 1 : 0)
  }
}
