import type { IncomingMessage, ServerResponse } from 'node:http'
import type { Core } from '../../core.ts'
import type { Publisher } from '../../transport/publisher.ts'
import { failureOfLine, type Failure } from '../failure.ts'
import { headerProblem, JSON_TYPE, SECURITY_HEADERS } from '../headers.ts'
import { collectBody } from './body.ts'
import { channelOfUrl } from './messages.ts'
import type { Publishers } from './publishers.ts'
import { TOO_FAST, type PublishRates } from './rates.ts'

/** Names and values in turn, the form that the runtime writes fastest. */
const HEADERS = Object.entries({ 'content-type': JSON_TYPE, ...SECURITY_HEADERS }).flat()

/**
 * The fast path of `POST <path>/<channel>`: serves a back end whose connection is logged in, without Fastify. Logins, requests of
 * pages, idempotency keys and requests that are refused by their head are left to the route.
 */
export class DirectPublishing {
  readonly #core: Core
  readonly #publishers: Publishers
  readonly #rates: PublishRates
  readonly #path: string

  constructor(core: Core, publishers: Publishers, rates: PublishRates, path: string) {
    this.#core = core
    this.#publishers = publishers
    this.#rates = rates
    this.#path = path
  }

  /**
   * Serves a request, if it is of the plain kind.
   *
   * @param url Its target as it came, below the path.
   * @returns False if it is not: nothing was read or counted.
   */
  serve(request: IncomingMessage, response: ServerResponse, url: string): boolean {
    const { admission, config } = this.#core
    const mostBytes = config.memory('http-max-payload')
    if (!isPlain(request, mostBytes)) return false
    const known = this.#publishers.knownOf(request)
    const channel = channelOfUrl(url, this.#path)
    if (known === undefined || typeof channel === 'string') return false
    if (!this.#rates.admitsRequest(known.ip)) return false
    const read = (): void =>
      collectBody(request, mostBytes, (payload) => {
        if (payload) this.#publish(known.publisher, channel, payload, response)
      })
    admission.whenDue('public', read, () => request.socket.destroy())
    return true
  }

  #publish(publisher: Publisher, channel: Buffer, payload: Buffer, response: ServerResponse): void {
    if (!this.#rates.admitsMessages(publisher.client.identity.user.name, 1)) {
      this.#fail(response, TOO_FAST)
      return
    }
    void publisher
      .publish(channel, payload)
      .then((answer) =>
        typeof answer === 'number'
          ? send(response, 200, HEADERS, `{"receivers":${answer}}`)
          : this.#fail(response, failureOfLine(answer)),
      )
  }

  #fail(response: ServerResponse, { status, code, message, headers = {} }: Failure): void {
    this.#core.counters.countHttpFailure(code)
    const all = [...HEADERS, ...Object.entries(headers).flat()]
    send(response, status, all, JSON.stringify({ error: { code, message } }))
  }
}

/** Reports whether a request comes from no page, has a body of a known and allowed size, and asks for nothing special. */
function isPlain({ method, headers, rawHeaders }: IncomingMessage, mostBytes: number): boolean {
  return (
    method === 'POST' &&
    headers.origin === undefined &&
    headers.cookie === undefined &&
    headers['idempotency-key'] === undefined &&
    headers['content-encoding'] === undefined &&
    Number(headers['content-length']) <= mostBytes &&
    headerProblem(rawHeaders) === undefined
  )
}

function send(
  response: ServerResponse,
  status: number,
  headers: readonly string[],
  json: string,
): void {
  response.writeHead(status, [...headers, 'content-length', String(Buffer.byteLength(json))])
  response.end(json)
}
