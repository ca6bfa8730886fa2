import { formatPosition, parsePosition, type Position } from '../../../shared/position.ts'
import { MAX_RANGE_COUNT, readRange, type RangeQuery } from '../../history/range.ts'
import { NEWEST } from '../../history/store.ts'
import type { Recorded } from '../../history/tail.ts'
import type { ErrorLine, ReplyWriter } from '../../resp/reply-writer.ts'
import type { Request } from '../../resp/request.ts'
import { parseInteger } from '../arguments.ts'
import type { CommandContext, Handler } from '../context.ts'
import { NOT_AN_INTEGER, SYNTAX_ERROR } from '../error-texts.ts'
import { answerWhenKnown } from '../when-known.ts'
import { INVALID_ID } from './follow-arguments.ts'
import { ruleOf } from './follow.ts'
import { whenLoaded } from './when-loaded.ts'

const LAST = Number.MAX_SAFE_INTEGER

/** XRANGE and XREVRANGE. */
export function range(isReversed: boolean): Handler {
  return (context, request) => {
    const { reply, server } = context
    const query = readQuery(context, request, isReversed)
    if (typeof query === 'string') return reply.error(query)
    const channel = request.text(1)
    const rule = ruleOf(server, channel)
    if (typeof rule === 'string') return reply.error(rule)
    const need = { channels: [channel], extents: [query], upTo: NEWEST }
    return whenLoaded(context, need, (current) => {
      writeMessages(current.reply, readRange(server.history.log.read(channel, rule), query))
    })
  }
}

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

function readQuery(
  { client }: CommandContext,
  request: Request,
  isReversed: boolean,
): RangeQuery | ErrorLine {
  const start = readBound(request.text(isReversed ? 3 : 2), 1)
  const end = readBound(request.text(isReversed ? 2 : 3), -1)
  if (start === undefined || end === undefined) return INVALID_ID
  let count: number | undefined = MAX_RANGE_COUNT
  if (request.count > 4) {
    if (request.count !== 6 || request.text(4).toLowerCase() !== 'count') return SYNTAX_ERROR
    count = parseInteger(request.text(5))
    if (count === undefined) return NOT_AN_INTEGER
  }
  const { maxMessageBytes } = client
  return { start, end, count: Math.min(count, MAX_RANGE_COUNT), isReversed, maxMessageBytes }
}

/** @param inward The direction in which `(` moves the bound: 1 for the start, -1 for the end. */
function readBound(text: string, inward: 1 | -1): Position | undefined {
  if (text === '-') return { epoch: 0, number: 0 }
  if (text === '+') return { epoch: LAST, number: LAST }
  const isExclusive = text.startsWith('(')
  const bound = parsePosition(text.slice(isExclusive ? 1 : 0), inward === 1 ? 0 : LAST)
  return bound && isExclusive ? { epoch: bound.epoch, number: bound.number + inward } : bound
}

/** Stream entries hold only strings, so a message without a sender has no such field. */
function writeMessages(reply: ReplyWriter, messages: readonly Recorded[]): void {
  reply.array(messages.length)
  for (const message of messages) {
    const { payload, sender } = message
    reply.array(2)
    reply.bulk(formatPosition(message))
    const fields =
      sender === undefined ? ['payload', payload] : ['payload', payload, 'sender', sender]
    reply.array(fields.length)
    for (const field of fields) reply.bulk(field)
  }
}
