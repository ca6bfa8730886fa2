import { NO_HISTORY, TRY } from '../../../../shared/protocol/try.ts'
import { namesOf } from '../../../access/acl/authorize.ts'
import type { Client } from '../../../access/client/client.ts'
import type { Request } from '../../../core/resp/request.ts'
import { InnerRequest } from '../arguments.ts'
import type { Services } from '../context.ts'
import { denialOf } from './permissions.ts'

/**
 * Unwraps `TRY [NOHISTORY] <subscription command>`. A skipped command is not logged, so only a token session has this prefix: it can
 * learn the same from `TOKEN WHY`.
 *
 * @returns The command to run, or undefined if the request has no such prefix.
 */
export function triedRequest(
  { clock, history, table }: Services,
  client: Client,
  request: Request,
): Request | 'skipped' | undefined {
  if (!client.isWebSocket || !client.identity.token || client.transaction) return undefined
  if (request.count < 3 || !isWord(request, 0, TRY)) return undefined
  const isPlain = isWord(request, 1, NO_HISTORY)
  const inner = new InnerRequest(request, isPlain ? 2 : 1)
  const command = table.find(inner)
  if (!command?.channels?.holds || !command.accepts(inner.count)) return 'skipped'
  const names = namesOf(command.acl, inner)
  client.rates?.countSubscriptions(names.length, clock.monotonicMs())
  const isSkipped =
    denialOf(client, command, inner) ?? (isPlain && names.some((name) => history.rules.match(name)))
  return isSkipped ? 'skipped' : inner
}

function isWord(request: Request, at: number, word: string): boolean {
  return request.length(at) === word.length && request.text(at).toUpperCase() === word
}
