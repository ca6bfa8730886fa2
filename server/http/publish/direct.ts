import type { IncomingMessage } from 'node:http'
import type { Core } from '../../core.ts'
import type { PublishAnswer } from '../../upstream/backplane.ts'
import { failureOfLine, type Failure } from '../failure.ts'
import type { BodyHandler, JsonAnswer } from '../shortcut.ts'
import { channelOfUrl } from './messages.ts'
import type { Publishers } from './publishers.ts'
import { TOO_FAST, type PublishRates } from './rates.ts'

/**
 * The fast path of `POST <path>/<channel>`: serves a back end whose connection is logged in, without Fastify. Logins, requests of
 * pages, idempotency keys and requests that are refused by their head are left to the route.
 */
export class DirectPublishing {
  readonly #core: Core
  readonly #publishers: Publishers
  readonly #rates: PublishRates
  readonly #path: string
  readonly #prefix: string

  constructor(core: Core, publishers: Publishers, rates: PublishRates, path: string) {
    this.#core = core
    this.#publishers = publishers
    this.#rates = rates
    this.#path = path
    this.#prefix = `${path}/`
  }

  /** Takes a request of the plain kind. @returns Undefined for any other: nothing was counted. */
  readonly choose = (request: IncomingMessage): BodyHandler | undefined => {
    const { admission, config } = this.#core
    const { url = '' } = request
    if (!url.startsWith(this.#prefix) || !isPlain(request, config.memory('http-max-payload')))
      return undefined
    const known = this.#publishers.knownOf(request)
    const channel = channelOfUrl(url, this.#path)
    if (known === undefined || typeof channel === 'string') return undefined
    if (!this.#rates.admitsRequest(known.ip)) return undefined
    const { publisher } = known
    return (payload, answer) => {
      const publish = (): void => {
        if (this.#rates.admitsMessages(publisher.client.identity.user.name, 1)) {
          publisher.send(channel, payload, (outcome) => answer(this.#answerTo(outcome)))
        } else {
          answer(this.#failed(TOO_FAST))
        }
      }
      admission.whenDue('public', publish, () => request.socket.destroy())
    }
  }

  #answerTo(outcome: PublishAnswer): JsonAnswer {
    return typeof outcome === 'number'
      ? { status: 200, json: `{"receivers":${outcome}}` }
      : this.#failed(failureOfLine(outcome))
  }

  #failed({ status, code, message, headers }: Failure): JsonAnswer {
    this.#core.counters.countHttpFailure(code)
    return { status, json: JSON.stringify({ error: { code, message } }), headers }
  }
}

/** Reports whether a request comes from no page, has a body of a known and allowed size, and asks for nothing special. */
function isPlain({ method, headers }: IncomingMessage, mostBytes: number): boolean {
  return (
    method === 'POST' &&
    headers.origin === undefined &&
    headers.cookie === undefined &&
    headers['idempotency-key'] === undefined &&
    headers['content-encoding'] === undefined &&
    Number(headers['content-length']) <= mostBytes
  )
}
