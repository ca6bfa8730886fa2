import { parsePosition, type Position } from '../../../../shared/protocol/position.ts'
import type { Handler } from '../context.ts'
import { answerWhenKnown } from '../when-known.ts'
import { INVALID_ID } from './follow-arguments.ts'
import { ruleOf } from './follow.ts'

/** Redis rejects an id with a larger part. */
const MAX_ID_PART = 2n ** 64n - 1n

/** XDEL channel id [id ...]. As in Redis, one malformed id rejects them all. */
export const deleteMessages: Handler = (context, request) => {
  const { reply, server } = context
  const positions: Position[] = []
  for (let at = 2; at < request.count; at++) {
    const id = request.text(at)
    const position = parsePosition(id)
    if (position === undefined || id.split('-').some((part) => BigInt(part) > MAX_ID_PART)) {
      return reply.error(INVALID_ID)
    }
    positions.push(position)
  }
  const channel = request.text(1)
  const rule = ruleOf(server, channel)
  if (typeof rule === 'string') return reply.error(rule)
  return answerWhenKnown(context, server.history.delete(channel, positions, rule), (to, count) =>
    to.integer(count),
  )
}
