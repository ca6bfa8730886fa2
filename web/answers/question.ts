import { safeValidateUIMessages } from 'ai'
import type { UIMessage } from 'ai'
import { isRecord } from '../../shared/backend/checks.ts'
import { hasResult, isTool } from '../ai/parts.ts'
import { isMessage } from './application.ts'
import { digestOf } from './channels.ts'
import { Rejection } from './rejection.ts'

const MAX_ID_LENGTH = 256

/** A request to start an answer. */
export interface Question {
  readonly chatId: string
  readonly body: Readonly<Record<string, unknown>>
  /** The page's messages, or its last ones. */
  readonly messages: readonly UIMessage[]
  readonly isRegeneration: boolean
  /** The message to edit, regenerate or continue. */
  readonly messageId: string | undefined
  /** The page's copy of the message to continue, after a tool result or an approval. */
  readonly continued: UIMessage | undefined
  /** Equal for requests that one answer serves: a repeated question, or the same continuation from several tabs. */
  readonly key: string
}

/** Validates the body of a POST. @throws {Rejection} */
export async function questionOf(body: unknown): Promise<Question> {
  if (!isRecord(body)) throw new Rejection(400, 'The body must be a JSON object.')
  const chatId = chatIdOf(body['id'])
  // The SDK's guides send only the last message, as `message`.
  const sent = body['messages'] ?? (body['message'] ? [body['message']] : [])
  if (!Array.isArray(sent) || !sent.every(isMessage))
    throw new Rejection(400, 'messages must be an array of { id, role, parts }.')
  // An answer that failed before its first part leaves an empty message in the page.
  const messages = sent.filter((message) => message.role !== 'assistant' || sizeOf(message) > 0)
  const last = messages.at(-1)
  const isRegeneration = body['trigger'] === 'regenerate-message'
  if (!last && !isRegeneration) throw new Rejection(400, 'messages must not be empty.')
  await checkQuestions(messages.slice(messages.findLastIndex(({ role }) => role !== 'user') + 1))

  const messageId = typeof body['messageId'] === 'string' ? body['messageId'] : undefined
  const continued = !isRegeneration && last?.role === 'assistant' ? last : undefined
  const isDeliberate = isRegeneration || (!continued && messageId !== undefined)
  const key = isDeliberate
    ? crypto.randomUUID()
    : await digestOf(continued ? progressOf(continued) : last)
  return { chatId, body, messages, isRegeneration, messageId, continued, key }
}

/** Validates a chat's id. @throws {Rejection} */
export function chatIdOf(id: unknown): string {
  if (typeof id === 'string' && id.length <= MAX_ID_LENGTH && !/^\.{0,2}$|[\p{Cc}\p{Cs}]/u.test(id))
    return id
  throw new Rejection(400, `The chat id must be 1 to ${MAX_ID_LENGTH} printable characters.`)
}

/** Counts the parts with content. The SDK does not show a step until it has one. */
export function sizeOf({ parts }: UIMessage): number {
  return parts.filter(({ type }) => type !== 'step-start').length
}

/** Leaves out the results, because each tab computes its own. The first counts. */
function progressOf(message: UIMessage): unknown {
  const states = message.parts.filter(isTool).map((call) => hasResult(call) || call.state)
  return [message.id, sizeOf(message), states]
}

/** A stored question that the SDK cannot convert would fail every later answer. */
async function checkQuestions(messages: readonly UIMessage[]): Promise<void> {
  if (messages.length === 0) return
  const isValid =
    new Set(messages.map(({ id }) => id)).size === messages.length &&
    messages.every(({ parts }) => parts.every(({ type }) => /^(text$|file$|data-)/.test(type))) &&
    (await safeValidateUIMessages({ messages })).success
  if (!isValid)
    throw new Rejection(400, 'A question must have its own id, and valid text, file or data parts.')
}
