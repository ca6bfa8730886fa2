import { WRONG_TIME_UNIT } from '../../../../shared/protocol/position-errors.ts'
import { formatPosition, parsePosition } from '../../../../shared/protocol/position.ts'
import {
  compareToEdge,
  edgeOf,
  hasWrongUnit,
  type Bound,
} from '../../../../shared/protocol/range-bound.ts'
import type { HistoryRule } from '../../../foundation/config/history-rules.ts'
import { NEWEST } from '../../../history/store.ts'
import type { Recorded } from '../../../history/tail.ts'
import type { ErrorLine } from '../../../core/resp/reply-writer.ts'
import type { Request } from '../../../core/resp/request.ts'
import * as arg from '../argument.ts'
import { ADMIN } from '../container.ts'
import type { CommandContext, Handler } from '../context.ts'
import { SYNTAX_ERROR } from '../error-texts.ts'
import { LISTING } from '../guards/description.ts'
import { INVALID_ID } from '../history/follow-arguments.ts'
import { ruleOf } from '../history/follow.ts'
import { whenLoaded } from '../history/when-loaded.ts'
import { writeField, writeFields } from '../replies.ts'
import type { CommandData } from '../spec.ts'

const PAGE_MESSAGES = 20
const PAYLOAD_BYTES = 4_096

/** RESPCAST MESSAGES <channel> [BEFORE position]. XREVRANGE has no times, and returns payloads of up to 16 MB whole. */
const messages: Handler = (context, request) => {
  const before = readBefore(request)
  if (typeof before === 'string') return context.reply.error(before)
  if (hasWrongUnit(before, context.server.history.head)) return context.reply.error(WRONG_TIME_UNIT)
  const channel = request.text(2)
  const early = ruleOf(context.server, channel)
  if (typeof early === 'string') return context.reply.error(early)
  return whenLoaded(context, { channels: [channel], upTo: NEWEST }, (current) => {
    // The rules may have changed during a wait.
    const rule = ruleOf(current.server, channel)
    if (typeof rule === 'string') current.reply.error(rule)
    else writePage(current, channel, rule, before)
  })
}

function readBefore(request: Request): Bound | ErrorLine {
  const side = { isStart: false, isExclusive: true }
  if (request.count === 3) return { ...NEWEST, ...side }
  if (request.count !== 5 || request.text(3).toLowerCase() !== 'before') return SYNTAX_ERROR
  const position = parsePosition(request.text(4))
  return position ? { ...position, ...side } : INVALID_ID
}

function writePage(
  { reply, server }: CommandContext,
  channel: string,
  rule: HistoryRule,
  before: Bound,
): void {
  const tail = server.history.log.read(channel, rule)
  const edge = edgeOf(before, server.history.head, tail)
  const end = tail.search((message) => compareToEdge(message, edge) > 0)
  const start = Math.max(0, end - PAGE_MESSAGES)
  const wallOffsetMs = server.clock.wallMs() - server.clock.monotonicMs()
  reply.map(3)
  writeField(reply, 'total', tail.length)
  writeField(reply, 'older', start)
  reply.bulk('messages')
  reply.array(end - start)
  for (let at = end - 1; at >= start; at--) {
    const message = tail.at(at) as Recorded
    writeFields(reply, [
      ['position', formatPosition(message)],
      ['at', Math.round(message.atMs + wallOffsetMs)],
      ['sender', message.sender],
      ['bytes', message.payload.length],
      ['payload', message.payload.slice(0, PAYLOAD_BYTES)],
    ])
  }
}

export const MESSAGES: CommandData = {
  ...ADMIN,
  flags: [...ADMIN.flags, 'no_multi'],
  since: '0.1.0',
  arity: -3,
  syntax: '<channel> [BEFORE <position>]',
  arguments: [arg.string('channel'), arg.string('position', { token: 'BEFORE', optional: true })],
  summary: "Previews a page of a channel's kept messages, newest first.",
  complexity: 'O(log N) with N messages kept.',
  // `+respcast` alone must not reveal payloads.
  guards: { ...LISTING, reveals: { command: 'xrevrange', channelAt: 2 } },
  handler: messages,
}
