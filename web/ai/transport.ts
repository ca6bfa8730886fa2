import type { ChatRequestOptions, ChatTransport, UIMessage, UIMessageChunk } from 'ai'
import { systemClock } from '../client/browser-environment.ts'
import { inTime } from '../client/call-options.ts'
import { handleOf } from '../../shared/protocol/stream/handle.ts'
import { readStream } from './stream/index.ts'
import type { ReadStreamOptions, StreamClient } from './stream/index.ts'
import { activityOf } from './activity.ts'
import type { Activity } from './activity.ts'
import { answerOf } from './answer.ts'
import type { Source } from './answer.ts'
import { cancellation } from '../../shared/protocol/answers/errors.ts'
import { continuesByItself } from '../../shared/protocol/answers/parts.ts'
import { isMarked } from '../../shared/protocol/answers/protocol.ts'
import type { ChatState, Running, Started } from '../../shared/protocol/answers/protocol.ts'
import { recover } from './recovery.ts'
import { Requests } from './requests.ts'
import type { RequestOptions, SendOptions } from './requests.ts'
import { adopt, replayOf, restarting } from './resume.ts'
import type { SetMessages } from './resume.ts'

/** Options of a {@link RespcastChatTransport}. */
export interface RespcastChatTransportOptions<Message extends UIMessage = UIMessage>
  extends Omit<ReadStreamOptions, 'signal'>, RequestOptions<Message> {
  /** The result of `connect`. Its token must allow subscribing to the channels of the answers. */
  readonly client: StreamClient
  /** Whether the backend stores the chat, so that requests leave out earlier messages. By default, the transport detects `answerRoutes`. */
  readonly stored?: boolean | undefined
  /** Updates the chat's messages at once. With `answerRoutes`, it lets the transport show the stored messages. */
  readonly setMessages?:
    | ((update: <Each extends UIMessage>(messages: Each[]) => Each[], chatId: string) => void)
    | undefined
}

/** The pages whose SDK has read `resumeStreamIsReplay` since their last resume. */
const informed = new WeakSet<StreamClient>()

type ChatRequest = ChatRequestOptions & { readonly chatId: string }

/**
 * A transport for the AI SDK's `useChat`. Your backend responds with a stream handle, and the answer arrives through Respcast.
 *
 * @example
 * const transport = new RespcastChatTransport({ client })
 * const { messages, sendMessage } = useChat({ id, transport, resume: true })
 */
export class RespcastChatTransport<
  Message extends UIMessage = UIMessage,
> implements ChatTransport<Message> {
  /** Makes the SDK rebuild a resumed message, instead of appending to it. */
  declare readonly resumeStreamIsReplay: true
  readonly #options: RespcastChatTransportOptions<Message>
  readonly #requests: Requests<Message>

  constructor(options: RespcastChatTransportOptions<Message>) {
    if (typeof options?.client?.subscribe !== 'function')
      throw new TypeError(
        'RespcastChatTransport needs { client }, the result of connect() or useRespcast()',
      )
    this.#options = options
    this.#requests = new Requests(options)
    const get = (): true => {
      informed.add(options.client)
      return true
    }
    Object.defineProperty(this, 'resumeStreamIsReplay', { get, enumerable: true })
  }

  /** Starts an answer with `POST <api>`. */
  async sendMessages(options: SendOptions<Message>): Promise<ReadableStream<UIMessageChunk>> {
    const { abortSignal, chatId, messageId, messages, trigger } = options
    if (abortSignal?.aborted) throw abortSignal.reason
    // After a tool result or an approval, the SDK continues an assistant message.
    const last = messages.find(({ id }) => id === messageId) ?? messages.at(-1)
    const continued = trigger === 'submit-message' && last?.role === 'assistant' ? last : undefined
    const cause = trigger === 'regenerate-message' ? 'regeneration' : 'message'
    const activity = this.#activityOf(chatId)
    const posting = activity.start(
      continued && continuesByItself(continued) ? 'automatic' : cause,
      () => this.#start(options),
    )
    const { turn } = activity
    const response = await inTime(posting, systemClock, abortSignal, Infinity)
    if (isMarked(response) && (response as Started).state === 'cancelled') throw cancellation()
    if (isMarked(response)) await this.#catchUp(response as Running, options)
    const source = this.#sourceOf(response, options)
    return answerOf({ ...source, defaultId: continued?.id ?? source.defaultId }, turn, abortSignal)
  }

  /** Replays the answer of `GET <api>/<chatId>/stream`. @returns Null if there is none to replay. */
  async reconnectToStream(
    options: ChatRequest & { readonly abortSignal?: AbortSignal | undefined },
  ): Promise<ReadableStream<UIMessageChunk> | null> {
    const { abortSignal, chatId } = options
    const activity = this.#activityOf(chatId)
    const { starts } = activity
    const turn = await inTime(activity.resume(), systemClock, abortSignal, Infinity)
    const response = await this.#requests.find(chatId, options, abortSignal)
    if (abortSignal?.aborted) throw abortSignal.reason
    activity.stored.found(response)
    // A question that was sent meanwhile has its own reader.
    if (response === undefined || starts !== activity.starts) return null

    const { isInterrupted } = turn
    const chat = isMarked(response) ? (response as ChatState) : undefined
    const replay = chat ? replayOf(chat, isInterrupted, this.#setterOf(chatId)) : {}
    if (!replay) return null
    const hasStream = !chat || chat.state === 'running'
    const source = hasStream ? this.#sourceOf(response, options) : { defaultId: chatId }

    informed.delete(this.#options.client)
    let mayHaveState = isInterrupted || Boolean(replay.head?.length)
    const translate = (chunk: UIMessageChunk): UIMessageChunk[] => {
      const chunks = replay.translate?.(chunk) ?? [chunk]
      if (chunk.type !== 'start' || !mayHaveState) return chunks
      mayHaveState = false
      return informed.has(this.#options.client) ? chunks : [restarting(chunk)]
    }
    return answerOf({ ...source, ...replay, translate }, turn, abortSignal)
  }

  /** Stops the answer in the backend and in every tab, with `DELETE <api>/<chatId>/stream`. The SDK's `stop` only disconnects this page. */
  cancel(chatId: string, options: ChatRequestOptions = {}): Promise<void> {
    return this.#activityOf(chatId).cancel(() => this.#requests.cancel(chatId, options))
  }

  async #start(options: SendOptions<Message>): Promise<unknown> {
    const { abortSignal, chatId } = options
    const { stored } = this.#activityOf(chatId)
    // The SDK may change its array while this waits.
    const messages = [...options.messages]
    const find = (): Promise<unknown> => this.#requests.find(chatId, options, abortSignal)
    const response = await this.#requests.start(options, () =>
      stored.toSend(messages, find, this.#options.stored),
    )
    stored.accepted(response, messages)
    return response
  }

  /** Shows the earlier messages that a page lacks, as those from another tab. */
  async #catchUp({ ids = [] }: Running, options: SendOptions<Message>): Promise<void> {
    const { abortSignal, chatId, messages } = options
    const shown = new Set(messages.map(({ id }) => id))
    if (!this.#options.setMessages || ids.every((id) => shown.has(id))) return
    const { starts } = this.#activityOf(chatId)
    // The answer must not fail for this, and the next question tries again.
    const chat = await this.#requests.find(chatId, options, abortSignal).catch(() => undefined)
    if (isMarked(chat) && starts === this.#activityOf(chatId).starts)
      adopt(chat as ChatState, this.#setterOf(chatId))
  }

  #activityOf(chatId: string): Activity {
    return activityOf(this.#options.client, `${this.#requests.api} ${chatId}`)
  }

  #setterOf(chatId: string): SetMessages {
    // The stored messages have the application's type.
    return (update) =>
      this.#options.setMessages?.((messages) => update(messages) as typeof messages, chatId)
  }

  #sourceOf(response: unknown, request: ChatRequest): Source {
    const { client, offlineMs, setMessages, timeoutMs } = this.#options
    const handle = handleOf(response)
    const recovery = {
      answer: response as Running,
      timeoutMs,
      setMessages: setMessages && this.#setterOf(request.chatId),
      fetchChat: (signal: AbortSignal) =>
        this.#requests.find(request.chatId, request, signal) as Promise<ChatState | undefined>,
    }
    return {
      defaultId: `${handle.channel}:${handle.position}`,
      stream: (signal) => readStream(client, handle, { offlineMs, timeoutMs, signal }),
      recover: isMarked(response) ? (...args) => recover(recovery, ...args) : undefined,
    }
  }
}
