import { formatPosition, type Position } from '../../../shared/position.ts'
import type { HistoryRule } from '../../config/history-rules.ts'
import {
  extentOf,
  readStreams,
  resolveTime,
  type ReadGap,
  type TimeStart,
} from '../../history/read.ts'
import { NEWEST, type Start } from '../../history/store.ts'
import type { Recorded } from '../../history/tail.ts'
import type { ErrorLine, ReplyWriter } from '../../resp/reply-writer.ts'
import type { CommandContext, Completion, Handler, Services } from '../context.ts'
import type { Later } from '../deferred.ts'
import { block } from './block.ts'
import { ruleOf } from './follow.ts'
import { writeMessages } from './range.ts'
import { whenReadable } from './when-loaded.ts'
import { readXreadArguments, startsOf } from './xread-arguments.ts'

/** The largest reply to a browser or token, which the fullest channel fits into, and to a backend. */
const MAX_PACED_REPLY_MB = 32
const MAX_REPLY_MB = 512

/** One attempt of an XREAD. */
interface Read {
  /** Byte strings. */
  readonly channels: readonly string[]
  readonly starts: readonly (Start | TimeStart)[]
  /** A gateway's head has to reach this first. */
  readonly upTo: Position
  readonly count: number
  /** Monotonic milliseconds until which it waits for a message. */
  readonly deadlineMs: number
}

export const xread: Handler = (context, request) => {
  const { inTransaction, reply, server } = context
  const args = readXreadArguments(request)
  if (typeof args === 'string') return reply.error(args)
  const starts = startsOf(args, server.history.head)
  if (typeof starts === 'string') return reply.error(starts)
  const { channels, count, blockMs } = args
  // As in Redis, a transaction does not block.
  const deadlineMs = inTransaction || blockMs === 0 ? 0 : server.clock.monotonicMs() + blockMs
  return load(context, { channels, starts, upTo: NEWEST, count, deadlineMs })
}

function load(context: CommandContext, read: Read): void | Later<Completion> {
  const { history } = context.server
  const { head } = history
  const rules = rulesOf(context.server, read)
  if (typeof rules === 'string') return context.reply.error(rules)
  const { channels, starts, upTo } = read
  const extents = starts.map((start) => extentOf(start, head))
  // The extents hold for one epoch.
  return whenReadable(context, { channels, extents, upTo }, (current) =>
    history.head.epoch === head.epoch ? answer(current, read) : load(current, read),
  )
}

function answer(context: CommandContext, read: Read): void | Later<Completion> {
  const { client, reply, server } = context
  const { log, head } = server.history
  // Again, because they may have changed during a wait.
  const rules = rulesOf(server, read)
  if (typeof rules === 'string') return reply.error(rules)
  const { channels, starts, count, deadlineMs } = read
  const nowMs = server.clock.wallMs()
  const sources = channels.map((channel, at) => {
    const tail = log.read(channel, rules[at] as HistoryRule)
    return { tail, start: resolveTime(starts[at] as Start, tail, head, nowMs) }
  })
  const maxMb = client.isWeb || client.identity.token ? MAX_PACED_REPLY_MB : MAX_REPLY_MB
  const result = readStreams(sources, server.history, {
    count,
    maxMessageBytes: client.maxMessageBytes,
    maxReplyBytes: maxMb * 1_048_576,
  })
  if (result === undefined) {
    return reply.error(
      `ERR the reply would exceed ${maxMb} MB: use a lower COUNT or fewer channels`,
    )
  }
  if ('position' in result) return reply.error(gapLine(result))
  client.lastRead = channels.map((channel, at) => ({
    channel,
    number: (result[at]?.at(-1) ?? head).number,
  }))
  if (result.some(({ length }) => length > 0)) return writeStreams(reply, channels, result)
  if (client.hasEnded || server.clock.monotonicMs() >= deadlineMs) return reply.nullArray()
  const isFuture = (start: Start | TimeStart): boolean =>
    'isBare' in start && start.isBare && start.epoch > nowMs
  // Every channel is complete up to the head, which also fixes what `$` means.
  const next = {
    ...read,
    starts: starts.map((start) => (isFuture(start) ? start : head)),
    upTo: head,
  }
  return block(context, channels, deadlineMs, (woken) => load(woken, next))
}

function rulesOf(server: Services, { channels }: Read): HistoryRule[] | ErrorLine {
  const rules: HistoryRule[] = []
  for (const channel of channels) {
    const rule = ruleOf(server, channel)
    if (typeof rule === 'string') return rule
    rules.push(rule)
  }
  return rules
}

/** A NUL would end the line before the position. */
function gapLine({ channel, position }: ReadGap): ErrorLine {
  return `GAP ${channel.replaceAll('\0', ' ')} ${formatPosition(position)}`
}

/** A map in RESP3, and an array of pairs in RESP2. Channels without a message are left out. */
function writeStreams(
  reply: ReplyWriter,
  channels: readonly string[],
  messages: readonly (readonly Recorded[])[],
): void {
  const { length } = messages.filter((some) => some.length > 0)
  if (reply.protocol === 3) reply.map(length)
  else reply.array(length)
  for (const [at, some] of messages.entries()) {
    if (some.length === 0) continue
    if (reply.protocol === 2) reply.array(2)
    reply.bulk(channels[at] as string)
    writeMessages(reply, some, true)
  }
}
