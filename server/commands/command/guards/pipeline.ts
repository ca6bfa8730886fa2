import { SKIPPED } from '../../../../shared/protocol/try.ts'
import type { PublishAnswer } from '../../../fleet/broker/answer.ts'
import type { Once } from '../../../fleet/broker/once/once.ts'
import type { Client } from '../../../access/client/client.ts'
import type { Settings } from '../../../foundation/config/settings.ts'
import type { ErrorLine } from '../../../core/resp/reply-writer.ts'
import type { Request } from '../../../core/resp/request.ts'
import { SYNTAX_ERROR, wrongArity } from '../error-texts.ts'
import { hasPrevious, PublishRequest } from '../pubsub/publish-request.ts'

const MAX_MESSAGES = 64
const MAX_BYTES = 65_536

/** A full pipeline uses this much of a rate. If it is throttled, the connection's other commands wait that long. */
const RATE_SECONDS = 0.5

/** A pipeline ends when hooks have taken this long for its recent messages, so that a PING or an AUTH behind it gets its answer. */
const MAX_HOOK_MS = 2_000

/** Each tab of a shared connection has its own pipeline. */
const MAX_PIPELINES = 16

/** The messages of a pipeline whose replies its sender may not have yet. */
interface Recent {
  readonly count: number
  /** A moving sum of the time that hooks took for them. */
  readonly hookMs: number
}

const NONE: Recent = { count: 0, hookMs: 0 }

/** By the id of each pipeline's last message, oldest first. */
const tails = new WeakMap<Client, Map<string, Recent>>()

/** The unanswered messages and bytes that a WebSocket should stay within. */
export function pipelineLimits(config: Settings): readonly [messages: number, bytes: number] {
  const rate = Math.min(config.limit('ws-publish-rate'), config.limit('ws-command-rate'))
  const inputBytes = Math.ceil(config.limit('ws-input-rate') * RATE_SECONDS)
  return [
    Math.min(MAX_MESSAGES, Math.max(2, Math.ceil(rate * RATE_SECONDS))),
    Math.min(MAX_BYTES, config.memory('ws-max-payload'), inputBytes),
  ]
}

/**
 * Starts an attempt to publish with an id. This precedes the ACL and the hook, which must not see a skipped message.
 *
 * @returns The error line if the message could overtake the one that it names with AFTER.
 */
export function enterPipeline(client: Client, request: Request): ErrorLine | undefined {
  const own = tails.get(client)
  // Only the outcome of the last attempt counts.
  own?.delete(request.text(1))
  if (!hasPrevious(request)) return undefined
  if (request.count !== 6) return `ERR ${wrongArity('xpublish')}`
  if (request.text(2).toLowerCase() !== 'after') return SYNTAX_ERROR
  if (!own?.has(request.text(3))) return `${SKIPPED} not published: resend it without AFTER`
  client.rates?.notePipeline(client.lastHeardMs)
  return undefined
}

/** Returns the function that takes an XPUBLISH's answer, and lets the next message follow if it was published. */
export function pipelineStep(
  client: Client,
  request: Request,
  once: Once,
): ((answer: PublishAnswer) => void) | undefined {
  // It cannot send AFTER.
  if (client.origin.transport === 'api') return undefined
  const own = tails.get(client) ?? new Map<string, Recent>()
  tails.set(client, own)
  const previous = hasPrevious(request) ? request.text(3) : ''
  const before = own.get(previous) ?? NONE
  own.delete(previous)
  const count = Math.min(before.count + 1, MAX_MESSAGES)
  const ownMs = request instanceof PublishRequest ? request.hookMs : 0
  const hookMs = before.hookMs * (1 - 1 / MAX_MESSAGES) + ownMs
  return (answer) => {
    // A rejection is not remembered. If its reply is lost, the hook may pass the retry, which would then be out of order.
    const isFinal = typeof answer === 'number'
    // A reconnect repeats all of them, so none may evict another's id. Half is left for the user's other pages.
    const maxCount = Math.min(once.share ?? Infinity, once.limits.maxIdsPerUser) / 2
    if (isFinal && hookMs < MAX_HOOK_MS && count < maxCount) own.set(once.id, { count, hookMs })
    if (own.size > MAX_PIPELINES) own.delete(own.keys().next().value ?? once.id)
  }
}
