import type {
  ChatRequestOptions,
  ChatTransport,
  PrepareReconnectToStreamRequest,
  PrepareSendMessagesRequest,
  UIMessage,
} from 'ai'
import { boundTo } from '../../shared/base/options.ts'
import { StreamError } from './stream/index.ts'
import { errorTextOf } from '../../shared/protocol/answers/error-text.ts'
import { PARTIAL } from '../../shared/protocol/answers/protocol.ts'

/** A value, or a function that returns it for each request. */
type Resolvable<Value> = Value | (() => Value | PromiseLike<Value>)

type Credentials = 'include' | 'omit' | 'same-origin'

/** The argument of a transport's `sendMessages`. */
export type SendOptions<Message extends UIMessage> = Parameters<
  ChatTransport<Message>['sendMessages']
>[0]

/** The options that the SDK's `DefaultChatTransport` has too. */
export interface RequestOptions<Message extends UIMessage> {
  /** The URL of the chat route. Default `/api/chat`. */
  readonly api?: string | URL | undefined
  readonly headers?: Resolvable<Record<string, string> | Headers> | undefined
  /** Further fields for the body of the POST. */
  readonly body?: Resolvable<object> | undefined
  readonly credentials?: Resolvable<Credentials> | undefined
  /** Replaces the global `fetch`, for example to change a request. */
  readonly fetch?: ((url: string, init: RequestInit) => Promise<Response>) | undefined
  readonly prepareSendMessagesRequest?: PrepareSendMessagesRequest<Message> | undefined
  /** Also prepares the request of `cancel`, which has the same URL. */
  readonly prepareReconnectToStreamRequest?: PrepareReconnectToStreamRequest | undefined
}

type Draft = Parameters<PrepareReconnectToStreamRequest>[0]
type Prepared = Awaited<ReturnType<PrepareReconnectToStreamRequest>>

/** The HTTP requests of a chat transport. */
export class Requests<Message extends UIMessage> {
  readonly api: string
  readonly #options: RequestOptions<Message>

  constructor(options: RequestOptions<Message>) {
    this.#options = options
    this.api = String(options.api ?? '/api/chat')
  }

  /**
   * `POST <api>`. It has no signal, because a cancel needs the response to know that there is an answer to stop.
   *
   * @param toSend Selects the messages, unless the application prepares its own body or URL.
   */
  async start(options: SendOptions<Message>, toSend: () => Promise<UIMessage[]>): Promise<unknown> {
    const { chatId: id, messages, trigger, messageId } = options
    const fields = { id, messages, trigger, messageId }
    const draft = await this.#draft(id, options, true)
    const prepared = await this.#options.prepareSendMessagesRequest?.({ ...draft, ...fields })
    const isMoved = (prepared?.api ?? draft.api) !== draft.api
    const sent = isMoved || prepared?.body ? messages : await toSend()
    const isPartial = messages.some((message, at) => message !== sent[at])
    const body = JSON.stringify(
      prepared?.body ?? {
        ...draft.body,
        ...fields,
        messages: sent,
        [PARTIAL]: isPartial || undefined,
      },
    )
    return jsonIn(await this.#send(draft, prepared, { method: 'POST', body }))
  }

  /** `GET <api>/<chatId>/stream`. @returns Undefined for a 204. */
  async find(id: string, options: ChatRequestOptions, signal?: AbortSignal): Promise<unknown> {
    const response = await this.#toStream(id, options, { method: 'GET', signal: signal ?? null })
    return response.status === 204 ? undefined : jsonIn(response)
  }

  /** `DELETE <api>/<chatId>/stream`. It outlives the page, since users stop an answer and leave. */
  async cancel(id: string, options: ChatRequestOptions): Promise<void> {
    await this.#toStream(id, options, { method: 'DELETE', keepalive: true })
  }

  async #toStream(id: string, options: ChatRequestOptions, init: RequestInit): Promise<Response> {
    // A dot segment would address another route, even if it were percent-encoded.
    if (typeof id !== 'string' || /^\.{0,2}$/.test(id))
      throw new TypeError('A chat id must be a non-empty string other than "." and ".."')
    const common = this.#options
    const draft = await this.#draft(id, options, Boolean(common.prepareReconnectToStreamRequest))
    const api = this.api.replace(/\/?(?=[?#]|$)/, `/${encodeURIComponent(id)}/stream`)
    return this.#send(
      { ...draft, api },
      await common.prepareReconnectToStreamRequest?.(draft),
      init,
    )
  }

  async #draft(id: string, options: ChatRequestOptions, needsBody: boolean): Promise<Draft> {
    const common = this.#options
    const resolve = async <Value extends object | string>(
      value: Resolvable<Value> | undefined,
    ): Promise<Value | undefined> =>
      typeof value === 'function' ? boundTo(common, value as () => Value)() : value
    return {
      id,
      api: this.api,
      body: { ...(needsBody && (await resolve(common.body))), ...options.body },
      headers: { ...recordOf(await resolve(common.headers)), ...recordOf(options.headers) },
      credentials: await resolve(common.credentials),
      requestMetadata: options.metadata,
    }
  }

  async #send(draft: Draft, prepared: Prepared | undefined, init: RequestInit): Promise<Response> {
    const { fetch = globalThis.fetch } = this.#options
    const url = prepared?.api ?? draft.api
    const response = await fetch(url, {
      body: null,
      ...init,
      headers: new Headers({
        ...(init.body && { 'content-type': 'application/json' }),
        ...recordOf(prepared?.headers ?? draft.headers),
      }),
      credentials: prepared?.credentials ?? draft.credentials ?? 'same-origin',
      cache: 'no-store',
    })
    if (response.ok) return response
    // The message and fields of the SDK's own error, since applications parse them.
    const [statusCode, responseBody] = [response.status, await response.clone().text()]
    const fallback = `${init.method} ${url} failed with ${statusCode}`
    const message = errorTextOf(statusCode, responseBody, fallback)
    const error = new StreamError('ERR_STREAM_REQUEST', message, { cause: response })
    throw Object.assign(error, { url, statusCode, responseBody })
  }
}

/** As in the SDK, a header without a value is left out. */
function recordOf(headers: Draft['headers'] = {}): Record<string, string> {
  const entries = Symbol.iterator in headers ? [...headers] : Object.entries(headers)
  return Object.fromEntries(new Headers(entries.filter(([, value]) => value != null)))
}

async function jsonIn(response: Response): Promise<unknown> {
  const type = response.headers.get('content-type') ?? 'no content type'
  try {
    if (!type.startsWith('text/event-stream')) return JSON.parse(await response.text())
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
