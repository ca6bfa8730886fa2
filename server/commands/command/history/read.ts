import { formatPosition } from '../../../../shared/protocol/position.ts'
import { NEWEST } from '../../../history/store.ts'
import type { Handler } from '../context.ts'
import { answerWhenKnown } from '../when-known.ts'
import { ruleOf } from './follow.ts'
import { whenLoaded } from './when-loaded.ts'

/** XTRIM channel MAXLEN 0. */
export const trim: Handler = (context, request) => {
  const { reply, server } = context
  const words = Array.from({ length: request.count - 2 }, (_, at) => request.text(at + 2))
  if (!/^maxlen( [=~])? 0$/i.test(words.join(' '))) {
    return reply.error('ERR XTRIM supports only MAXLEN 0')
  }
  const channel = request.text(1)
  const rule = ruleOf(server, channel)
  if (typeof rule === 'string') return reply.error(rule)
  return answerWhenKnown(context, server.history.trim(channel, rule), (to, count) =>
    to.integer(count),
  )
}

/** XPOSITION. */
export const position: Handler = (context) =>
  whenLoaded(context, { channels: [], upTo: NEWEST }, ({ reply, server }) => {
    reply.bulk(formatPosition(server.history.head))
  })
