import type { UIMessage, UIMessageChunk } from 'ai'
import type { Source } from './answer.ts'
import {
  callKey,
  callsOf,
  hasResult,
  lastCalls,
  mapCalls,
  unsentQuestions,
  withReplies,
} from '../../shared/protocol/answers/parts.ts'
import type { ToolPart } from '../../shared/protocol/answers/parts.ts'
import type { ChatState } from '../../shared/protocol/answers/protocol.ts'
import { chunksOfCall, chunksOfMessage } from './replay.ts'

/** Updates the messages of a page at once. */
export type SetMessages = (update: (messages: UIMessage[]) => UIMessage[]) => void

/** Shows the stored messages, with what the page has not sent yet. @returns The page's previous messages, if it gave them. */
export function adopt(chat: ChatState, setMessages: SetMessages): UIMessage[] | undefined {
  const stored = chat.messages
  let previous: UIMessage[] | undefined
  setMessages((shown) => {
    previous = shown
    // The page is ahead of the storage: it shows part of the answer to the last stored question.
    const isAhead = shown.at(-2)?.id === stored.at(-1)?.id && shown.at(-2)?.role === 'user'
    if (stored.length === 0 || (isAhead && chat.state === 'idle')) return shown
    const copies = new Map(shown.map((message) => [message.id, message]))
    return [
      ...stored.map((message) => withReplies(message, copies.get(message.id))),
      ...(chat.state === 'running' ? [] : unsentQuestions(stored, shown)),
    ]
  })
  return previous
}

/**
 * Decides what a resume replays besides a running stream. Undefined if the page needs nothing.
 *
 * @param isInterrupted The page shows part of an answer.
 */
export function replayOf(
  chat: ChatState,
  isInterrupted: boolean,
  setMessages: SetMessages,
): Pick<Source, 'head' | 'translate' | 'applied'> | undefined {
  const shown = adopt(chat, setMessages)
  const head = headOf(chat, isInterrupted, shown)
  return head && { head, ...keepingReplies(chat.messages, shown ?? [], setMessages) }
}

function headOf(
  chat: ChatState,
  isInterrupted: boolean,
  shown: readonly UIMessage[] | undefined,
): UIMessageChunk[] | undefined {
  if (chat.state === 'running') {
    const { id, parts } = chat.continues ?? {}
    const continued = chat.messages.find((message) => message.id === id)
    return continued
      ? chunksOfMessage({ ...continued, parts: continued.parts.slice(0, parts) })
      : []
  }
  const last = chat.messages.at(-1)
  const answer = last?.role === 'assistant' ? last : undefined
  const calls = answer ? lastCalls(answer) : []
  if (chat.state === 'failed' || chat.state === 'cancelled') {
    // A replay would run the client-side tools of an answer that has ended.
    const hasOpenCall = calls.some(
      (call) => call.state === 'input-available' && !call.providerExecuted,
    )
    const head = answer && !shown && (isInterrupted || !hasOpenCall) ? chunksOfMessage(answer) : []
    if (chat.state === 'failed') return [...head, { type: 'error', errorText: chat.error }]
    return head.length > 0 ? [...head, { type: 'abort' }] : undefined
  }
  // The SDK runs client-side tools, `onFinish` and `sendAutomaticallyWhen` only for a stream.
  const isDue = calls.length > 0 || shown?.at(-1)?.id !== answer?.id
  return answer && (isInterrupted || (chat.state === 'finished' && isDue))
    ? chunksOfMessage(answer)
    : undefined
}

/** A replay starts its message over. This restores its tool results and approvals, so that no tool runs and no user is asked twice. */
function keepingReplies(
  stored: readonly UIMessage[],
  shown: readonly UIMessage[],
  setMessages: SetMessages,
): Pick<Source, 'translate' | 'applied'> {
  let messageId: string | undefined
  let known = new Map<string, ToolPart>()
  let step = 0
  const isReplayed = ({ id }: UIMessage): boolean => id === messageId
  return {
    translate(chunk) {
      if (chunk.type === 'start') {
        messageId = chunk.messageId
        const [message, copy] = [stored.find(isReplayed), shown.find(isReplayed)]
        known = new Map([...callsOf(copy), ...callsOf(message && withReplies(message, copy))])
      }
      if (chunk.type === 'start-step') step++
      const call =
        chunk.type === 'tool-input-available' && known.get(callKey(step, chunk.toolCallId))
      return call && hasResult(call) && !call.approval ? chunksOfCall(call) : [chunk]
    },
    applied() {
      if (![...known.values()].some(needsRepair)) return
      setMessages((messages) =>
        messages.map((message) =>
          isReplayed(message)
            ? mapCalls(message, (call, key) => repaired(call, known.get(key)))
            : message,
        ),
      )
    },
  }
}

/** SDK 6 has no chunk for the response to an approval, and a rebuilt failure keeps its raw input. */
function needsRepair({ approval, state }: ToolPart): boolean {
  return approval?.approved !== undefined || state === 'output-error'
}

function repaired(call: ToolPart, known: ToolPart | undefined): ToolPart {
  if (!known || !needsRepair(known)) return call
  if (call.state === 'approval-requested' || (call.state === known.state && hasResult(known)))
    return known
  return call.approval ? ({ ...call, approval: known.approval } as ToolPart) : call
}

/**
 * Makes SDK 6's `useChat` start a message over. It drops `resumeStreamIsReplay`, and would append the replay to an interrupted message.
 *
 * It does start over if the id differs, which it tests at its second read. A chunk with another id would add an empty message.
 */
export function restarting(start: UIMessageChunk & { type: 'start' }): UIMessageChunk {
  let reads = 0
  const get = (): unknown => (++reads === 2 ? `${start.messageId}:replay` : start.messageId)
  return Object.defineProperty({ ...start }, 'messageId', { get, enumerable: true })
}
