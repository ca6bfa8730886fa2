import type { ChatRequestOptions, ChatTransport, UIMessage, UIMessageChunk } from 'ai'
import { systemClock } from '../client/browser-environment.ts'
import { boundTo } from '../../shared/options.ts'
import { inTime } from '../client/call-options.ts'
import { readStream, StreamError } from '../stream/index.ts'
import type { ReadStreamOptions, StreamClient, StreamHandle } from '../stream/index.ts'
import { answerOf } from './answer.ts'

/** A value, or a function that returns it for each request. */
type Resolvable<Value> = Value | (() => Value | PromiseLike<Value>)

type SendOptions<Message extends UIMessage> = Parameters<ChatTransport<Message>['sendMessages']>[0]

/** Options of a {@link RespcastChatTransport}. */
export interface RespcastChatTransportOptions extends Omit<ReadStreamOptions, 'signal'> {
  /** The result of `connect`. Its token must allow subscribing to the channels of the answers. */
  readonly client: StreamClient
  /** The URL of the chat route. Default `/api/chat`. */
  readonly api?: string | URL | undefined
  readonly headers?: Resolvable<Record<string, string> | Headers> | undefined
  /** Further fields for the body of the POST. */
  readonly body?: Resolvable<object> | undefined
  readonly credentials?: 'include' | 'omit' | 'same-origin' | undefined
  /** Replaces the global `fetch`, for example to change a request. */
  readonly fetch?: ((url: string, init: RequestInit) => Promise<Response>) | undefined
}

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
  readonly resumeStreamIsReplay = true
  readonly #options: RespcastChatTransportOptions
  readonly #api: string
  /** The latest POST of each chat, while it is in flight. */
  readonly #posts = new Map<string, { readonly response: Promise<Response>; isLatest: boolean }>()

  constructor(options: RespcastChatTransportOptions) {
    if (typeof options?.client?.subscribe !== 'function')
      throw new TypeError('RespcastChatTransport needs { client }, the result of connect()')
    this.#options = options
    this.#api = String(options.api ?? '/api/chat')
  }

  /** Starts an answer with `POST <api>`. */
  async sendMessages(options: SendOptions<Message>): Promise<ReadableStream<UIMessageChunk>> {
    const { abortSignal, chatId, messageId, messages, trigger } = options
    if (abortSignal?.aborted) throw abortSignal.reason
    const body = { ...options.body, id: chatId, messages, trigger, messageId }
    // The signal ends only the wait: `cancel` needs the response to know that there is an answer to stop.
    const post = {
      response: this.#request('POST', this.#api, { headers: options.headers, body }),
      isLatest: true,
    }
    const previous = this.#posts.get(chatId)
    if (previous) previous.isLatest = false
    this.#posts.set(chatId, post)
    const posting = post.response.finally(() => post.isLatest && this.#posts.delete(chatId))
    // After a tool result or an approval, the SDK continues an assistant message.
    const last = messages.find(({ id }) => id === messageId) ?? messages.at(-1)
    const continued = trigger === 'submit-message' && last?.role === 'assistant' ? last : undefined
    const response = await inTime(posting, systemClock, abortSignal, Infinity)
    return this.#read(response, abortSignal, continued?.id)
  }

  /** Replays the running answer of `GET <api>/<chatId>/stream`. @returns Null for a 204, which means that there is none. */
  async reconnectToStream({
    abortSignal,
    chatId,
    headers,
  }: ChatRequestOptions & {
    readonly chatId: string
    readonly abortSignal?: AbortSignal | undefined
  }): Promise<ReadableStream<UIMessageChunk> | null> {
    const response = await this.#request('GET', this.#urlOf(chatId), { abortSignal, headers })
    return response.status === 204 ? null : this.#read(response, abortSignal)
  }

  /** Asks the backend to stop the answer, with `DELETE <api>/<chatId>/stream`. The SDK's `stop` only disconnects this page. */
  async cancel(
    chatId: string,
    { headers }: Pick<ChatRequestOptions, 'headers'> = {},
  ): Promise<void> {
    const url = this.#urlOf(chatId)
    const post = this.#posts.get(chatId)
    await post?.response.catch(() => undefined)
    // The DELETE would stop the answer to a question that was sent meanwhile.
    if (post?.isLatest === false) return
    await this.#request('DELETE', url, { headers })
  }

  #urlOf(chatId: string): string {
    // A dot segment would address another route, even if it were percent-encoded.
    if (typeof chatId !== 'string' || /^\.{0,2}$/.test(chatId))
      throw new TypeError('A chat id must be a non-empty string other than "." and ".."')
    return this.#api.replace(/\/?(?=[?#]|$)/, `/${encodeURIComponent(chatId)}/stream`)
  }

  async #request(
    method: string,
    url: string,
    request: {
      readonly abortSignal?: AbortSignal | undefined
      readonly body?: object
      readonly headers: ChatRequestOptions['headers']
    },
  ): Promise<Response> {
    const common = this.#options
    const { credentials = 'same-origin', fetch = globalThis.fetch } = common
    const headers = new Headers(await resolve(boundTo(common, common.headers)))
    new Headers(request.headers).forEach((value, name) => headers.set(name, value))
    if (request.body) headers.set('content-type', 'application/json')
    const response = await fetch(url, {
      method,
      headers,
      credentials,
      cache: 'no-store',
      body: request.body
        ? JSON.stringify({ ...(await resolve(boundTo(common, common.body))), ...request.body })
        : null,
      signal: request.abortSignal ?? null,
    })
    if (response.ok) return response
    const text = (await response.clone().text()).slice(0, 1000)
    const message = `${method} ${url} failed with ${response.status}${text && `: ${text}`}`
    throw new StreamError('ERR_STREAM_REQUEST', message, { cause: response })
  }

  async #read(
    response: Response,
    signal: AbortSignal | undefined,
    messageId?: string,
  ): Promise<ReadableStream<UIMessageChunk>> {
    const handle = await handleIn(response)
    const { client, offlineMs, timeoutMs } = this.#options
    const chunks = readStream(client, handle, { offlineMs, timeoutMs })
    return answerOf(chunks, messageId ?? `${handle.channel}:${handle.position}`, signal)
  }
}

async function resolve<Value extends object>(
  value: Resolvable<Value> | undefined,
): Promise<Value | undefined> {
  return typeof value === 'function' ? value() : value
}

/** Parses a response. `readStream` validates the result. */
async function handleIn(response: Response): Promise<StreamHandle> {
  const type = response.headers.get('content-type') ?? 'no content type'
  try {
    if (!type.startsWith('text/event-stream'))
      return JSON.parse(await response.text()) as StreamHandle
    // A route that was written for the default transport would keep us waiting for its whole answer.
    await response.body?.cancel()
  } catch (error) {
    if (!(error instanceof SyntaxError)) throw error
  }
  throw new StreamError(
    'ERR_STREAM_HANDLE',
    `Invalid stream handle: expected the result of publishStream as JSON, got ${response.status} with ${type}`,
  )
}
