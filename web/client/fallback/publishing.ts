import { isError } from '../../../shared/resp/types.ts'
import type { RespValue } from '../../../shared/resp/types.ts'
import { RETRY_WINDOW_HEADER } from '../../../shared/retry-window.ts'
import { isTemporaryError } from '../../../shared/temporary-error.ts'
import type { Command } from '../imitation/commands.ts'
import { pushOf } from '../imitation/replies.ts'
import { blocksOf, linesOf } from './event-blocks.ts'
import { field, percentEncoded, refusalOf, type EventData } from './http-format.ts'

/** What requests need of their socket. */
export interface PublisherHost {
  /** The URL of a route. */
  at(name: string): string
  login(): { headers: Record<string, string>; credentials: 'include' | 'same-origin' }
  reply(value: RespValue): void
  /** Ends the socket as one that broke. */
  lose(): void
}

const NOT_PUBLISHED = { type: 'error', message: 'TRYAGAIN not published' } as const

/** PUBLISH, XPUBLISH and the question for the retry window, as HTTP requests. */
export class Publisher {
  /** The user that the stream was accepted as; a byte string. */
  user: string | undefined
  readonly #host: PublisherHost
  /** The client has asked for the window, and a publish has failed since: the next one may have waited for long. */
  #isResending = false
  /** What the client was last told; undefined until it asks. */
  #windowMs: number | undefined

  constructor(host: PublisherHost) {
    this.#host = host
  }

  async publish({ id, channel, payload }: Command<'publish'>): Promise<void> {
    const host = this.#host
    if (this.#isResending && host.login().credentials === 'include') {
      // Each request logs in with the cookie of the moment, which may be another user's by now.
      const user = await this.#cookieUser().catch(() => undefined)
      if (user === undefined || user !== this.user) {
        host.reply(NOT_PUBLISHED)
        if (user !== undefined) host.lose()
        return
      }
    }
    try {
      const response = await this.#post(`/${percentEncoded(channel)}`, payload, id)
      const reply = response.ok ? await receiversOf(response) : await errorOf(response)
      // Only these two answers are known to come from the code that sets the header.
      const hasRun = !isError(reply) || reply.message.startsWith('TRYAGAIN unknown whether')
      const hasOutbox = this.#windowMs !== undefined
      if (hasOutbox && id !== undefined && hasRun && windowOf(response) !== this.#windowMs)
        this.#pushWindow(response)
      this.#isResending = hasOutbox && isError(reply)
      host.reply(reply)
    } catch {
      // Whether it was published is unknown, as with a WebSocket that breaks.
      host.lose()
    }
  }

  /** Answers `PING respcast-retry` with an empty batch, which publishes nothing. */
  async probe(echo: Uint8Array): Promise<void> {
    const response = await this.#post('', '[]', 'probe').catch(() => undefined)
    if (!response) return this.#host.reply(NOT_PUBLISHED)
    const { message } = await errorOf(response)
    // A failure says nothing about the window. An older server may reject the empty batch.
    if (response.status >= 500 || response.status === 401 || isTemporaryError(message))
      return this.#host.reply(NOT_PUBLISHED)
    this.#pushWindow(response)
    this.#host.reply(echo)
  }

  #pushWindow(response: Response): void {
    this.#windowMs = windowOf(response)
    this.#host.reply(pushOf('retry', this.#windowMs))
  }

  #post(path: string, body: Uint8Array | string, id: string | undefined): Promise<Response> {
    const { headers, credentials } = this.#host.login()
    return fetch(this.#host.at('publish') + path, {
      method: 'POST',
      headers: {
        ...headers,
        ...(id !== undefined && { 'idempotency-key': id }),
        ...(typeof body === 'string' && { 'content-type': 'application/json' }),
      },
      credentials,
      body: body as Uint8Array<ArrayBuffer> | string,
    })
  }

  /** Opens a stream without names, only to read whom it is accepted as. */
  async #cookieUser(): Promise<string | undefined> {
    const stream = new AbortController()
    try {
      const { ok, body } = await fetch(`${this.#host.at('events')}?login`, {
        ...this.#host.login(),
        signal: stream.signal,
      })
      if (!ok || !body) return undefined
      for await (const block of blocksOf(body)) {
        const data = JSON.parse(linesOf(block, 'data: ')[0] ?? '{}') as EventData
        if (data['about'] === 'accepted') return field(data, 'user')
      }
      return undefined
    } finally {
      stream.abort()
    }
  }
}

function windowOf({ headers }: Response): number {
  const text = headers.get(RETRY_WINDOW_HEADER) ?? ''
  return /^\d{1,15}$/.test(text) ? Number(text) : 0
}

/** @throws If the response is not the server's. */
async function receiversOf(response: Response): Promise<number> {
  const { receivers } = (await response.json()) as { receivers?: unknown }
  if (typeof receivers !== 'number') throw new TypeError('no receiver count')
  return receivers
}

async function errorOf(response: Response): Promise<{ type: 'error'; message: string }> {
  const { code, message } = await refusalOf(response)
  return { type: 'error', message: `${code} ${message}` }
}
