import { isError } from '../../../../shared/protocol/resp/types.ts'
import { NOT_PUBLISHED, UNKNOWN, type PublishAnswer } from '../../../fleet/broker/answer.ts'
import type { ArgumentList } from '../../../core/resp/request.ts'
import { MAY_HAVE_RUN, NOT_RUN, type Caller } from '../../transport/caller.ts'
import { lineOfReply } from '../failure.ts'

/** Runs a publishing command, after those of earlier calls. */
export async function publishBy(caller: Caller, command: ArgumentList): Promise<PublishAnswer> {
  const reply = await caller.send(command)
  if (reply === NOT_RUN) return NOT_PUBLISHED
  if (reply === MAY_HAVE_RUN) return UNKNOWN
  return isError(reply) ? lineOfReply(reply.message) : Number(reply)
}
