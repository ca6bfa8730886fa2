import type { UIMessage } from 'ai'
import { utf8Length } from '../../shared/base/bytes.ts'
import {
  callsOf,
  hasResult,
  isTool,
  mapCalls,
  sizeOf,
} from '../../shared/protocol/answers/parts.ts'
import type { Part, ToolPart } from '../../shared/protocol/answers/parts.ts'
import { isMarked } from '../../shared/protocol/answers/protocol.ts'
import type { ChatState } from '../../shared/protocol/answers/protocol.ts'

/** Above this, it is worth a request to learn what is stored. A third of the default limit of `express.json()`. */
const MAX_REPEATED_BYTES = 32_768

/** What a page knows about the backend's copy of a chat, so that its requests do not grow with the chat. */
export class StoredChat {
  /** Whether the backend is `answerRoutes`. A hand-written route may need every message. */
  #isStored: boolean | undefined
  /** The states of each message's tool calls, as the backend last saw them. */
  #states = new Map<string, string>()

  /** Notes the response to a resume. @returns The stored messages, if it has them. */
  found(response: unknown): UIMessage[] | undefined {
    if (!isMarked(response)) return undefined
    const { messages } = response as ChatState
    this.accepted(response, messages)
    return messages
  }

  /** Notes the response to a start. */
  accepted(response: unknown, messages: readonly UIMessage[]): void {
    this.#isStored = isMarked(response)
    this.#states = new Map(messages.map((message) => [message.id, statesOf(message)]))
  }

  /** Returns the messages to post. @param find Requests the stored chat. */
  async toSend(
    messages: UIMessage[],
    find: () => Promise<unknown>,
    isStored = this.#isStored,
  ): Promise<UIMessage[]> {
    if (isStored === false) return messages
    const news = isStored ? this.#newsOf(messages) : messages
    const repeated = news.at(-1)?.role === 'user' ? news.slice(0, -1) : news
    if (utf8Length(JSON.stringify(repeated)) <= MAX_REPEATED_BYTES) return news
    // A hand-written backend need not have this route. The POST reports any other failure.
    const stored = this.found(await find().catch(() => undefined))
    return stored ? withoutStored(this.#newsOf(messages), stored) : news
  }

  /** The last answer and what follows it, late replies to earlier tool calls, and system messages, which the routes check. */
  #newsOf(messages: UIMessage[]): UIMessage[] {
    const start = messages.findLastIndex((each) => each.role === 'assistant' && sizeOf(each) > 0)
    return messages.filter((message, at) => {
      const known = this.#states.get(message.id)
      return at >= start || message.role === 'system' || (known && known !== statesOf(message))
    })
  }
}

function statesOf({ parts }: UIMessage): string {
  return parts.flatMap((part) => (isTool(part) ? part.state : [])).join()
}

function withoutStored(messages: UIMessage[], stored: UIMessage[]): UIMessage[] {
  const originals = new Map(stored.map((message) => [message.id, message]))
  const lastStored = messages.findLastIndex(({ id }) => originals.has(id))
  const lastQuestion = messages.findLastIndex(({ role }) => role === 'user')
  return messages.flatMap((message, at) => {
    if (message.role !== 'user') return outlineOf(message, originals.get(message.id))
    return at > lastStored || at === lastQuestion ? message : []
  })
}

/** Keeps what the routes read of an answer: the number and types of its parts, and new tool results and approvals. */
function outlineOf(message: UIMessage, original: UIMessage | undefined): UIMessage {
  const calls = callsOf(original)
  const { id, role, parts } = mapCalls(message, (call, key) => {
    const { type, toolCallId } = call
    const known = calls.get(key)
    if (!hasResult(call) || !known || !hasResult(known)) return { ...call, input: undefined }
    // The routes count this state as a result, but never store it, so it cannot replace the real one.
    return { type, toolCallId, state: 'output-denied' } as ToolPart
  })
  return {
    id,
    role,
    parts: parts.map((part) => (isTool(part) ? part : ({ type: part.type } as Part))),
  }
}
