import { byteString } from '../../../shared/base/bytes.ts'
import { OTHER_USER, USER_HEADER } from '../../../shared/protocol/expected-user.ts'
import { isError } from '../../../shared/protocol/resp/types.ts'
import type { RespValue } from '../../../shared/protocol/resp/types.ts'
import { RETRY_WINDOW_HEADER } from '../../../shared/protocol/retry-window.ts'
import { isTemporaryError } from '../../../shared/protocol/temporary-error.ts'
import { MAYBE_PUBLISHED, NOT_PUBLISHED } from '../../../shared/protocol/texts.ts'
import { errorPrefix } from '../../../shared/protocol/error-prefix.ts'
import type { Command } from '../imitation/commands.ts'
import { pushOf } from '../imitation/replies.ts'
import { percentEncoded, refusalOf } from './http-format.ts'

/** What requests need of their socket. */
export interface PublisherHost {
  /** The URL of a route. */
  at(name: string): string
  login(): { headers: Record<string, string>; credentials: 'include' | 'same-origin' }
  reply(value: RespValue): void
  /** Ends the socket as one that broke. */
  lose(): void
}

interface BatchResponse {
  readonly results: [{ receivers?: number; error?: { code: string; message: string } }]
}

const PROBE_ID = 'probe'

const NOT_SENT = { type: 'error', message: NOT_PUBLISHED } as const

/** PUBLISH, XPUBLISH, XCHECK and the question for the retry window, as HTTP requests. */
export class Publisher {
  /** The user that the stream was accepted as; a byte string. */
  user: string | undefined
  readonly #host: PublisherHost
  /** What the client was last told; undefined until it asks. */
  #windowMs: number | undefined

  constructor(host: PublisherHost) {
    this.#host = host
  }

  async publish(command: Command<'publish'>): Promise<void> {
    if (command.name === 'XCHECK')
      return this.#host.reply(await this.#check(command).catch(() => NOT_SENT))
    const { id, channel, payload } = command
    const host = this.#host
    try {
      const response = await this.#post(`/${percentEncoded(channel)}`, payload, id)
      const reply = response.ok ? await receiversOf(response) : await errorOf(response)
      if (isError(reply) && errorPrefix(reply.message) === OTHER_USER) {
        // The next stream is accepted as the new user, which drops the outbox.
        host.reply(NOT_SENT)
        return host.lose()
      }
      // Only these two answers are known to come from the code that sets the header.
      const hasRun = !isError(reply) || reply.message === MAYBE_PUBLISHED
      const hasOutbox = this.#windowMs !== undefined
      if (hasOutbox && id !== undefined && hasRun && windowOf(response) !== this.#windowMs)
        this.#pushWindow(response)
      host.reply(reply)
    } catch {
      // Whether it was published is unknown, as with a WebSocket that breaks.
      host.lose()
    }
  }

  /** Answers `PING respcast-retry` with an empty batch, which publishes nothing. */
  async probe(echo: Uint8Array): Promise<void> {
    const response = await this.#post('', '[]', PROBE_ID).catch(() => undefined)
    if (!response) return this.#host.reply(NOT_SENT)
    const { message } = await errorOf(response)
    // A failure says nothing about the window. A rejection, as by a server without this route, makes it 0.
    if (response.status >= 500 || response.status === 401 || isTemporaryError(message))
      return this.#host.reply(NOT_SENT)
    this.#pushWindow(response)
    this.#host.reply(echo)
  }

  /** @throws If the response has no result. */
  async #check({ id, channel, payload }: Command<'publish'>): Promise<RespValue> {
    const check = { b64channel: btoa(channel), b64payload: btoa(byteString(payload)) }
    const response = await this.#post('', JSON.stringify({ check }), id)
    const [{ receivers = 0, error }] = ((await response.json()) as BatchResponse).results
    return error ? { type: 'error', message: `${error.code} ${error.message}` } : receivers
  }

  #pushWindow(response: Response): void {
    this.#windowMs = windowOf(response)
    this.#host.reply(pushOf('retry', this.#windowMs))
  }

  #post(path: string, body: Uint8Array | string, id: string | undefined): Promise<Response> {
    const { headers, credentials } = this.#host.login()
    // Each request logs in with the cookie of the moment. The probe is exempt, because its rejection would set the window to 0.
    const user =
      id !== undefined && id !== PROBE_ID && credentials === 'include' ? this.user : undefined
    return fetch(this.#host.at('publish') + path, {
      method: 'POST',
      headers: {
        ...headers,
        ...(id !== undefined && { 'idempotency-key': id }),
        ...(user !== undefined && { [USER_HEADER]: percentEncoded(user) }),
        ...(typeof body === 'string' && { 'content-type': 'application/json' }),
      },
      credentials,
      body: body as Uint8Array<ArrayBuffer> | string,
    })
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
