import { formatPosition, type Position } from '../../../../shared/protocol/position.ts'
import { MAX_REPLY_MB, replyTooLarge } from '../../../../shared/protocol/resp/reply-size.ts'
import { gapLine } from '../../../../shared/protocol/texts.ts'
import type { HistoryRule } from '../../../foundation/config/history-rules.ts'
import {
  extentOf,
  openStreams,
  resolveTime,
  takeAll,
  takePage,
  type Stream,
  type TimeStart,
} from '../../../history/read.ts'
import { NEWEST, type Start } from '../../../history/store.ts'
import type { ErrorLine, ReplyWriter } from '../../../core/resp/reply-writer.ts'
import type { CommandContext, Completion, Handler, Services } from '../context.ts'
import type { Later } from '../deferred.ts'
import { writeBulks } from '../replies.ts'
import { writeLongReply } from '../slices.ts'
import { block } from './block.ts'
import { ruleOf } from './follow.ts'
import { writeMessages } from './range.ts'
import { whenReadable } from './when-loaded.ts'
import { readXreadArguments, startsOf } from './xread-arguments.ts'

/** The largest reply to a browser or token, which the fullest channel fits into. */
const MAX_PACED_REPLY_MB = 32

/** How long a gateway keeps a backlog cached for a backend's next page. Otherwise a slow worker would load all of it for each page. */
const NEXT_PAGE_MS = 60_000

/** One attempt of an XREAD. */
interface Read {
  /** Byte strings. */
  readonly channels: readonly string[]
  readonly starts: readonly (Start | TimeStart)[]
  /** A gateway's head has to reach this first. */
  readonly upTo: Position
  readonly count: number
  readonly page: number | undefined
  /** Monotonic milliseconds until which it waits for a message. */
  readonly deadlineMs: number
}

export const xread: Handler = (context, request) => {
  const { inTransaction, reply, server } = context
  const args = readXreadArguments(request)
  if (typeof args === 'string') return reply.error(args)
  const starts = startsOf(args, server.history.head)
  if (typeof starts === 'string') return reply.error(starts)
  const { channels, count, blockMs, page } = args
  // As in Redis, a transaction does not block.
  const deadlineMs = inTransaction || blockMs === 0 ? 0 : server.clock.monotonicMs() + blockMs
  return load(context, { channels, starts, upTo: NEWEST, count, page, deadlineMs })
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
  const streams = openStreams(sources, server.history, {
    count,
    maxMessageBytes: client.maxMessageBytes,
  })
  if ('position' in streams)
    return reply.error(gapLine(streams.channel, formatPosition(streams.position)))
  if (streams.some(({ next }) => next)) return send(context, streams, read.page)
  client.lastRead = progressOf(streams, head)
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

function send(
  context: CommandContext,
  streams: readonly Stream[],
  page: number | undefined,
): void | Later<Completion> {
  const { client, server } = context
  const { clock, history } = server
  const isBackend = !client.isWeb && !client.identity.token
  const maxMb = isBackend ? MAX_REPLY_MB : MAX_PACED_REPLY_MB
  const maxBytes = maxMb * 1_048_576
  // A page has 1 KB for each message, and at least 1 MB.
  const bytes = page
    ? takePage(streams, page, Math.max(page, 1_024) * 1_024)
    : takeAll(streams, maxBytes)
  if (bytes > maxBytes) return context.reply.error(replyTooLarge(maxMb))
  const unfinished = streams.filter(({ next }) => next).map(({ channel }) => channel)
  if (history.shared && isBackend && unfinished.length > 0)
    clock.after(NEXT_PAGE_MS, history.retain(unfinished))
  const progress = progressOf(streams, history.head)
  return writeLongReply(context, bytes, function* (reply) {
    if (page) reply.array(2)
    yield* writeStreams(reply, streams)
    if (page) writeBulks(reply, unfinished)
    client.lastRead = progress
  })
}

/** A shutdown waits for a reader with messages after these numbers. */
function progressOf(
  streams: readonly Stream[],
  head: Position,
): CommandContext['client']['lastRead'] {
  return streams.map(({ channel, messages, next }) => ({
    channel,
    number: next ? next.number - 1 : (messages.at(-1) ?? head).number,
  }))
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

/** A map in RESP3, and an array of pairs in RESP2. Channels without a message are left out. */
function* writeStreams(reply: ReplyWriter, streams: readonly Stream[]): Generator<void> {
  const filled = streams.filter(({ messages }) => messages.length > 0)
  if (reply.protocol === 3) reply.map(filled.length)
  else reply.array(filled.length)
  for (const { channel, messages } of filled) {
    if (reply.protocol === 2) reply.array(2)
    reply.bulk(channel)
    yield* writeMessages(reply, messages, true)
  }
}
