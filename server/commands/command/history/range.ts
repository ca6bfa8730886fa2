import {
  RANGE_GAP,
  TIME_GAP,
  WRONG_TIME_UNIT,
} from '../../../../shared/protocol/position-errors.ts'
import { formatPosition, type Position } from '../../../../shared/protocol/position.ts'
import {
  edgeOf,
  hasWrongUnit,
  mayBeTime,
  parseBound,
  type Bound,
} from '../../../../shared/protocol/range-bound.ts'
import { readRange, type RangeQuery } from '../../../history/range.ts'
import { replyBytesOf } from '../../../history/read.ts'
import { bookmarkAt, hasGap } from '../../../history/replay.ts'
import { NEWEST, type Numbering } from '../../../history/store.ts'
import type { Recorded, Tail } from '../../../history/tail.ts'
import type { ErrorLine, ReplyWriter } from '../../../core/resp/reply-writer.ts'
import type { Request } from '../../../core/resp/request.ts'
import { parseInteger } from '../arguments.ts'
import type { CommandContext, Completion, Handler } from '../context.ts'
import type { Later } from '../deferred.ts'
import { NOT_AN_INTEGER, SYNTAX_ERROR } from '../error-texts.ts'
import { writeLongReply } from '../slices.ts'
import { INVALID_ID, optionAt } from './follow-arguments.ts'
import { ruleOf } from './follow.ts'
import { whenReadable } from './when-loaded.ts'

interface RangeOptions {
  count: number
  hasTime: boolean
  /** An error takes the place of a reply that would skip messages. */
  isStrict: boolean
}

interface RangeRead extends Readonly<RangeOptions> {
  /** Byte string. */
  readonly channel: string
  readonly start: Bound
  readonly end: Bound
  readonly isReversed: boolean
}

/** XRANGE and XREVRANGE. */
export function range(isReversed: boolean): Handler {
  return (context, request) => {
    const { reply, server } = context
    const start = parseBound(request.text(isReversed ? 3 : 2), true)
    const end = parseBound(request.text(isReversed ? 2 : 3), false)
    if (start === undefined || end === undefined) return reply.error(INVALID_ID)
    const { head } = server.history
    if (hasWrongUnit(start, head) || hasWrongUnit(end, head)) return reply.error(WRONG_TIME_UNIT)
    const options = readOptions(request)
    if (typeof options === 'string') return reply.error(options)
    return load(context, { ...options, channel: request.text(1), start, end, isReversed })
  }
}

function load(context: CommandContext, read: RangeRead): void | Later<Completion> {
  const { client, reply, server } = context
  const { history } = server
  const { head } = history
  const { channel, start, end, count, isReversed, isStrict } = read
  const rule = ruleOf(server, channel)
  if (typeof rule === 'string') return reply.error(rule)
  const maxMessageBytes = isStrict ? Infinity : client.maxMessageBytes
  const queryIn = (tail?: Tail): RangeQuery => ({
    start: edgeOf(start, head, tail),
    end: edgeOf(end, head, tail),
    count,
    isReversed,
    maxMessageBytes,
  })
  // To find a time, a gateway has to load the whole channel first.
  const known = mayBeTime(start, head) || mayBeTime(end, head) ? undefined : queryIn()
  // The lower bound `-` asks for what is kept, of which nothing can be missing.
  const after =
    isStrict && start.epoch > 0
      ? { epoch: start.epoch, number: Math.max(edgeOf(start, head).number - 1, 0) }
      : undefined
  const extent = after ? { start: after, isLatest: false } : known
  const need = { channels: [channel], ...(extent && { extents: [extent] }), upTo: NEWEST }
  return whenReadable(context, need, (current) => {
    // The edges hold for one epoch.
    if (history.head.epoch !== head.epoch) return load(current, read)
    const tail = history.log.read(channel, rule)
    const query = known ?? queryIn(tail)
    const messages = after ? readAfter(after, tail, history, query) : readRange(tail, query)
    if (!messages || messages.some(({ payload }) => payload.length > client.maxMessageBytes)) {
      return current.reply.error(mayBeTime(start, head) ? TIME_GAP : RANGE_GAP)
    }
    const bytes = messages.reduce((sum, message) => sum + replyBytesOf(message), 0)
    return writeLongReply(current, bytes, (to) => writeMessages(to, messages, read.hasTime))
  })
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
  const end = query.end.epoch === head.epoch ? { number: query.end.number } : query.end
  return readRange(tail, { ...query, start: { number: after.number + 1 }, end })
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
  const count = countText === undefined ? Infinity : parseInteger(countText)
  if (count === undefined) return NOT_AN_INTEGER
  return { ...options, count }
}

/** Writes messages of one channel. Stream entries hold only strings, so a message without a sender has no such field. */
export function* writeMessages(
  reply: ReplyWriter,
  messages: readonly Recorded[],
  hasTime: boolean,
): Generator<void> {
  const mark = reply.mark()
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
    yield
  }
  reply.allowCompression(mark)
}
