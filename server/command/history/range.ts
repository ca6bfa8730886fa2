import { formatPosition, parsePosition, type Position } from '../../../shared/position.ts'
import { MAX_RANGE_COUNT, readRange, type RangeQuery } from '../../history/range.ts'
import { bookmarkAt, hasGap } from '../../history/replay.ts'
import { NEWEST, type Numbering } from '../../history/store.ts'
import type { Recorded, Tail } from '../../history/tail.ts'
import type { ErrorLine, ReplyWriter } from '../../resp/reply-writer.ts'
import type { Request } from '../../resp/request.ts'
import { parseInteger } from '../arguments.ts'
import type { Handler } from '../context.ts'
import { NOT_AN_INTEGER, SYNTAX_ERROR } from '../error-texts.ts'
import { INVALID_ID, optionAt } from './follow-arguments.ts'
import { ruleOf } from './follow.ts'
import { whenLoaded } from './when-loaded.ts'

const LAST = Number.MAX_SAFE_INTEGER

const GAP = 'GAP messages in this range are missing'

interface RangeOptions {
  count: number
  hasTime: boolean
  /** An error takes the place of a reply that would skip messages. */
  isStrict: boolean
}

/** XRANGE and XREVRANGE. */
export function range(isReversed: boolean): Handler {
  return (context, request) => {
    const { client, reply, server } = context
    const start = readBound(request.text(isReversed ? 3 : 2), 1)
    const end = readBound(request.text(isReversed ? 2 : 3), -1)
    if (start === undefined || end === undefined) return reply.error(INVALID_ID)
    const options = readOptions(request)
    if (typeof options === 'string') return reply.error(options)
    const channel = request.text(1)
    const rule = ruleOf(server, channel)
    if (typeof rule === 'string') return reply.error(rule)
    const { count, hasTime, isStrict } = options
    const maxMessageBytes = isStrict ? Infinity : client.maxMessageBytes
    const query: RangeQuery = { start, end, count, isReversed, maxMessageBytes }
    // The lower bound `-` asks for what is kept, of which nothing can be missing.
    const after =
      isStrict && start.epoch > 0 ? { ...start, number: Math.max(start.number - 1, 0) } : undefined
    const extent = after ? { start: after, isLatest: false } : query
    const need = { channels: [channel], extents: [extent], upTo: NEWEST }
    return whenLoaded(context, need, (current) => {
      const { history } = server
      const tail = history.log.read(channel, rule)
      const messages = after ? readAfter(after, tail, history, query) : readRange(tail, query)
      if (!messages || messages.some(({ payload }) => payload.length > client.maxMessageBytes)) {
        current.reply.error(GAP)
      } else writeMessages(current.reply, messages, hasTime)
    })
  }
}

/** The part of a range that XSUBSCRIBE would replay from a position. @returns Undefined where it would send a gap. */
function readAfter(
  after: Position,
  tail: Tail,
  history: Numbering,
  query: RangeQuery,
): readonly Recorded[] | undefined {
  const { head } = history
  if (hasGap(bookmarkAt(after, tail, history), tail, head)) return undefined
  // Numbers continue across epochs, so a bound of the current epoch may stand for a message of an earlier one.
  const firstAfter = (bound: Position): Recorded | undefined =>
    tail.at(tail.search(({ number }) => number > bound.number))
  const start = firstAfter(after)
  const beyond = query.end.epoch === head.epoch ? firstAfter(query.end) : undefined
  const end = beyond ? { epoch: beyond.epoch, number: beyond.number - 1 } : query.end
  return start ? readRange(tail, { ...query, start, end }) : []
}

function readOptions(request: Request): RangeOptions | ErrorLine {
  const options = { hasTime: false, isStrict: false }
  let countText: string | undefined
  for (let at = 4; at < request.count; at++) {
    const word = optionAt(request, at)
    if (word === 'withtime') options.hasTime = true
    else if (word === 'strict') options.isStrict = true
    else if (word === 'count' && countText === undefined && at + 1 < request.count) {
      countText = request.text(++at)
    } else return SYNTAX_ERROR
  }
  const count = countText === undefined ? MAX_RANGE_COUNT : parseInteger(countText)
  if (count === undefined) return NOT_AN_INTEGER
  return { ...options, count: Math.min(count, MAX_RANGE_COUNT) }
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
export function writeMessages(
  reply: ReplyWriter,
  messages: readonly Recorded[],
  hasTime: boolean,
): void {
  reply.array(messages.length)
  for (const message of messages) {
    const { payload, sender, timeMs } = message
    reply.array(2)
    reply.bulk(formatPosition(message))
    const fields = ['payload', payload]
    if (sender !== undefined) fields.push('sender', sender)
    if (hasTime) fields.push('time', `${timeMs}`)
    reply.array(fields.length)
    for (const field of fields) reply.bulk(field)
  }
}
