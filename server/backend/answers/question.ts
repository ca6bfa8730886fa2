import type { UIMessage } from 'ai'
import { isRecord } from '../checks.ts'
import { hasResult, isTool, sizeOf } from '../../../shared/protocol/answers/parts.ts'
import { isMessage } from './application.ts'
import { MAX_KEY_LENGTH } from './body-limits.ts'
import { digestOf } from './channels.ts'
import { Rejection, tooLarge } from './rejection.ts'

const MAX_ID_LENGTH = 256
/** For all unanswered questions of a request. */
const MAX_PARTS = 1000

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
  if (sent.some(({ id }) => id.length > MAX_KEY_LENGTH))
    throw new Rejection(400, `A message id is longer than ${MAX_KEY_LENGTH} characters.`)
  // An answer that failed before its first part leaves an empty message in the page.
  const messages = sent.filter((message) => message.role !== 'assistant' || sizeOf(message) > 0)
  const last = messages.at(-1)
  const isRegeneration = body['trigger'] === 'regenerate-message'
  if (!last && !isRegeneration) throw new Rejection(400, 'messages must not be empty.')
  checkQuestions(messages.slice(messages.findLastIndex(({ role }) => role !== 'user') + 1))
  const calls = messages.flatMap(({ parts }) => parts.filter(isTool))
  if (!calls.every(({ toolCallId }) => isText(toolCallId)))
    throw new Rejection(400, 'A tool call must have a string as its toolCallId.')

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

/** Leaves out the results, because each tab computes its own. The first counts. */
function progressOf(message: UIMessage): unknown {
  const states = message.parts.filter(isTool).map((call) => hasResult(call) || call.state)
  return [message.id, sizeOf(message), states]
}

/** A stored question that the SDK cannot convert would fail every later answer. */
function checkQuestions(messages: readonly UIMessage[]): void {
  if (messages.reduce((sum, { parts }) => sum + parts.length, 0) > MAX_PARTS)
    throw tooLarge(`The new questions have more than ${MAX_PARTS} parts.`)
  const isValid =
    new Set(messages.map(({ id }) => id)).size === messages.length &&
    messages.every(({ parts }) => parts.length > 0 && parts.every(isQuestionPart))
  if (!isValid)
    throw new Rejection(400, 'A question must have its own id, and valid text, file or data parts.')
}

/** The SDK's rules for these parts. Its validator tries every other type too, and keeps an error for each attempt. */
function isQuestionPart(part: { type: string } & Record<string, unknown>): boolean {
  const { type, id = '', text, state = 'done', mediaType, url, filename = '' } = part
  const { providerMetadata = {}, providerReference = {} } = part
  if (type.startsWith('data-')) return isText(id) && 'data' in part
  if (!isRecordOf(providerMetadata, isRecord)) return false
  if (type === 'text') return isText(text) && (state === 'done' || state === 'streaming')
  const isFile = type === 'file' && [mediaType, url, filename].every(isText)
  return isFile && isRecordOf(providerReference, isText)
}

function isRecordOf(value: unknown, test: (field: unknown) => boolean): boolean {
  return isRecord(value) && Object.values(value).every(test)
}

function isText(value: unknown): boolean {
  return typeof value === 'string'
}
