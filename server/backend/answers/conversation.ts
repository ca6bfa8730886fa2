// The storage is the record of a chat. A page may be stale or forged, so it only adds questions, tool results and approvals.

import { readUIMessageStream } from 'ai'
import type { UIMessage, UIMessageChunk } from 'ai'
import { joinDeltas } from '../../../shared/protocol/answers/chunks.ts'
import {
  hasResult,
  isTool,
  mapCalls,
  sizeOf,
  unsentQuestions,
  withReplies,
} from '../../../shared/protocol/answers/parts.ts'
import type { Part, ToolPart } from '../../../shared/protocol/answers/parts.ts'
import { asJson } from './application.ts'
import type { Question } from './question.ts'
import { outdated, Rejection } from './rejection.ts'

/** Returns the messages that an answer follows. @throws {Rejection} */
export function withQuestion(stored: readonly UIMessage[], question: Question): UIMessage[] {
  const { continued, isRegeneration, messageId, messages } = question
  const indexes = new Map<unknown, number>(stored.map(({ id }, at) => [id, at]))
  if (messages.some(({ id, role }) => role === 'system' && !indexes.has(id)))
    throw new Rejection(400, 'A page cannot send system messages. Set them in the model call.')
  const copies = new Map(messages.map((message) => [message.id, message]))
  const chat = stored.map((message) => withReplies(message, copies.get(message.id)))

  if (continued) {
    const last = chat.at(-1)
    const isCurrent = last?.role === 'assistant' && sizeOf(last) === sizeOf(continued)
    if (isCurrent && last.id === continued.id && (messageId ?? last.id) === last.id) return chat
    throw outdated()
  }
  const unsent = unsentQuestions(stored, messages)
  if (unsent.length > 0) return [...chat, ...unsent]

  const last = messages.at(-1)
  // A late reply to a tool call of an earlier answer.
  if (!isRegeneration && (messageId ?? last?.id) !== last?.id && indexes.has(messageId))
    throw outdated()
  const named = last?.id ?? messageId ?? chat.at(-1)?.id
  const upToNamed = chat.slice(0, (indexes.get(named) ?? -1) + 1)
  const at = upToNamed.findLastIndex(({ role }) => role === 'user')
  const asked = chat[at]
  // Later questions are dropped only if the user chose the message, as for an edit.
  const hasLater = chat.slice(at + 1).some(({ role }) => role === 'user')
  if (!asked || (hasLater && messageId === undefined)) throw outdated()
  const isEdit = !isRegeneration && last?.role === 'user' && last.id === asked.id
  return [...chat.slice(0, at), isEdit ? last : asked]
}

/** Leaves out what a cancel or an error left unfinished, and approvals that the user skipped. Models reject such a chat for good. */
export function forModel(messages: readonly UIMessage[]): UIMessage[] {
  return asJson(messages).flatMap((message, at) => {
    if (message.role !== 'assistant') return [message]
    const isContinued = at === messages.length - 1
    const parts = message.parts
      .map((part) => (isContinued ? part : interrupted(part)))
      .filter((part) => isUsable(part, isContinued))
    if (isContinued) return [{ ...message, parts }]
    // Some providers reject reasoning that nothing follows.
    const end = parts.findLastIndex(({ type }) => !/^(reasoning|step-start|data-)/.test(type))
    const kept = parts.filter(({ type }, index) => index <= end || type.startsWith('data-'))
    return kept.length > 0 ? [{ ...message, parts: kept }] : []
  })
}

/** A call that may have run stays, or the model would repeat a payment that the user stopped too late. */
function interrupted(part: Part): Part {
  if (!isTool(part) || hasResult(part) || part.providerExecuted) return part
  if (part.state === 'input-streaming' || (part.approval && !part.approval.approved)) return part
  const { output: _output, preliminary: _preliminary, ...call } = part as Record<string, unknown>
  const errorText = 'The call was interrupted, and may or may not have taken effect.'
  return { ...call, state: 'output-error', errorText } as Part
}

function isUsable(part: Part, isContinued: boolean): boolean {
  if (part.type === 'text') return part.text !== '' || part.state !== 'streaming'
  if (part.type === 'reasoning') return part.state !== 'streaming'
  if (!isTool(part) || hasResult(part)) return true
  const isDeferred = part.state === 'input-available' && part.providerExecuted === true
  return isContinued && (part.state === 'approval-responded' || isDeferred)
}

/** Returns the message that a page shows after some chunks, unless it is empty. */
export async function messageOf(
  chunks: readonly UIMessageChunk[],
  continued: UIMessage | undefined,
  onError: (error: unknown) => void,
): Promise<UIMessage | undefined> {
  const stream = new ReadableStream<UIMessageChunk>({
    start(controller) {
      for (const chunk of asJson(joinDeltas(chunks))) controller.enqueue(chunk)
      controller.close()
    },
  })
  let last: UIMessage | undefined
  // The SDK clones the message at every chunk, so earlier tool results stay out of it.
  const outputs = new Map<unknown, unknown>()
  const detach = (call: ToolPart): ToolPart => {
    if (call.state !== 'output-available') return call
    const placeholder = crypto.randomUUID()
    outputs.set(placeholder, call.output)
    return { ...call, output: placeholder }
  }
  const attach = (call: ToolPart): ToolPart =>
    outputs.has(call.output) ? ({ ...call, output: outputs.get(call.output) } as ToolPart) : call
  const start = continued && { message: asJson(mapCalls(continued, detach)) }
  for await (const message of readUIMessageStream({ stream, onError, ...start })) last = message
  return last && sizeOf(last) > 0 ? mapCalls(last, attach) : undefined
}

/**
 * Puts an answer in its place in the stored chat, which may have changed while the model ran.
 *
 * @param anchor The question, or the message that was continued.
 * @returns Undefined if that place is gone.
 */
export function withAnswer(
  stored: readonly UIMessage[],
  anchor: UIMessage,
  answer: UIMessage,
): UIMessage[] | undefined {
  const at = stored.findIndex(({ id }) => id === anchor.id)
  if (at < 0) return undefined
  return anchor.id === answer.id ? stored.with(at, answer) : stored.toSpliced(at + 1, 0, answer)
}
