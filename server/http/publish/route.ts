import { createHash } from 'node:crypto'
import type { IncomingMessage } from 'node:http'
import type { FastifyInstance, FastifyReply, FastifyRequest } from 'fastify'
import type { Core } from '../../core.ts'
import { mayBePublished, type Publisher } from '../../transport/publisher.ts'
import type { PublishAnswer } from '../../upstream/backplane.ts'
import { allowPage, answerPreflight } from '../cors.ts'
import { refusalOfRequest, type Entrance } from '../entrance.ts'
import { fail, failureOf, failureOfLine, type Failure } from '../failure.ts'
import { JSON_TYPE, peerAddress } from '../headers.ts'
import { PUBLISH_LIST, PUBLISH_ONE } from '../openapi.ts'
import { Shortcut } from '../shortcut.ts'
import { collectBody } from './body.ts'
import { DirectPublishing } from './direct.ts'
import { IdempotentAnswers } from './idempotency.ts'
import { channelOfUrl, readMessages, type Message } from './messages.ts'
import { Publishers } from './publishers.ts'
import { PublishRates, TOO_FAST } from './rates.ts'

declare module 'fastify' {
  interface FastifyRequest {
    /** Of a request that publishes. */
    respcastPublisher: Publisher | undefined
  }
}

/** A request whose path was replaced. */
interface Renamed {
  originalUrl?: string
}

/** Longest idempotency key. */
const LONGEST_KEY = 255

/**
 * Publishing by requests: `POST <path>/<channel>`, whose body is the payload, and `POST <path>` with messages in JSON.
 *
 * A request logs in as a WebSocket does at its upgrade, and its message goes the way of PUBLISH.
 *
 * @param isHostRequest Reports whether a request below the path belongs to an embedding application.
 */
export async function openPublishRoute(
  app: FastifyInstance,
  entrance: Entrance,
  path: string,
  isHostRequest?: (request: IncomingMessage) => boolean,
): Promise<void> {
  const publishers = new Publishers(entrance)
  const rates = new PublishRates(entrance.core)
  const route = new PublishRoute(entrance, publishers, rates, path)
  const direct = new DirectPublishing(entrance.core, publishers, rates, path)
  // The connections of an embedding application are its own affair, and spans belong to requests of the framework.
  const shortcut =
    entrance.waiting && entrance.tracing === undefined
      ? new Shortcut(app.server, entrance.waiting, entrance.core.clock, direct.choose)
      : undefined
  const [prefix, standIn] = [`${path}/`, `${path}/-`]
  // The router decodes paths as UTF-8, which channels need not be.
  app.server.prependListener('request', (request: IncomingMessage & Renamed) => {
    const { url = '' } = request
    if (!url.startsWith(prefix) || isHostRequest?.(request) === true) return
    request.originalUrl = url
    request.url = standIn
    shortcut?.attach(request.socket)
  })
  // What is registered here holds here alone, also in an application that embeds the server.
  await app.register(async (scope) => {
    scope.decorateRequest('respcastPublisher', undefined)
    scope.removeAllContentTypeParsers()
    scope.addContentTypeParser('*', (request, payload, done) => {
      collectBody(payload, entrance.core.config.memory('http-max-payload'), (body) =>
        done(null, body ?? null),
      )
    })
    for (const [url, handler, respcastOperation] of [
      [`${path}/:channel`, route.publishOne, PUBLISH_ONE],
      [path, route.publishList, PUBLISH_LIST],
    ] as const) {
      scope.options(url, (request, reply) => answerPreflight(request, reply, entrance, 'POST'))
      scope.post(url, { onRequest: route.enter, handler, config: { respcastOperation } })
    }
  })
}

class PublishRoute {
  readonly #entrance: Entrance
  readonly #core: Core
  readonly #path: string
  readonly #publishers: Publishers
  readonly #rates: PublishRates
  readonly #answers = new IdempotentAnswers<readonly PublishAnswer[]>((answers) =>
    answers.some(mayBePublished),
  )

  constructor(entrance: Entrance, publishers: Publishers, rates: PublishRates, path: string) {
    this.#entrance = entrance
    this.#core = entrance.core
    this.#path = path
    this.#publishers = publishers
    this.#rates = rates
  }

  /** Lets a request in, before its body is read. */
  readonly enter = (request: FastifyRequest, reply: FastifyReply, done: () => void): void => {
    this.#entrance.tracing?.startRequest(request, reply)
    const ip = peerAddress(request)
    const failure = this.#refusal(request, reply, ip)
    if (failure) {
      void fail(this.#core, reply, failure)
      return
    }
    request.respcastPublisher = this.#publishers.known(request, ip)
    if (request.respcastPublisher) {
      done()
      return
    }
    void this.#login(request, reply, ip, done)
  }

  async #login(
    request: FastifyRequest,
    reply: FastifyReply,
    ip: string,
    done: () => void,
  ): Promise<void> {
    const result = await this.#publishers.login(request, ip)
    if ('status' in result) {
      void fail(this.#core, reply, result)
      return
    }
    request.respcastPublisher = result
    done()
  }

  #refusal(request: FastifyRequest, reply: FastifyReply, ip: string): Failure | undefined {
    const refusal = refusalOfRequest(request, this.#entrance)
    if (refusal) return failureOf(refusal)
    allowPage(request, reply, this.#core)
    if (!this.#rates.admitsRequest(ip)) return TOO_FAST
    const encoding = request.headers['content-encoding'] ?? 'identity'
    if (encoding === 'identity') return undefined
    return { status: 415, code: 'UNSUPPORTED', message: 'the body may not be compressed' }
  }

  readonly publishOne = (request: FastifyRequest, reply: FastifyReply): void => {
    const channel = channelOfUrl(request.originalUrl, this.#path)
    if (typeof channel === 'string') {
      void fail(this.#core, reply, badRequest(channel), true)
      return
    }
    const payload = bodyOf(request)
    if (payload === undefined) {
      void fail(this.#core, reply, this.#tooLarge())
      return
    }
    this.#publish(request, reply, [{ channel, payload }], (answers) => {
      const [answer = 0] = answers
      if (typeof answer === 'number') void reply.type(JSON_TYPE).send(`{"receivers":${answer}}`)
      else void fail(this.#core, reply, failureOfLine(answer), true)
    })
  }

  readonly publishList = (request: FastifyRequest, reply: FastifyReply): void => {
    const body = bodyOf(request)
    if (body === undefined) {
      void fail(this.#core, reply, this.#tooLarge())
      return
    }
    const messages = readMessages(body)
    if (typeof messages === 'string') {
      void fail(this.#core, reply, badRequest(messages), true)
      return
    }
    this.#publish(request, reply, messages, (answers) => {
      void reply.send({ results: answers.map(resultOf) })
    })
  }

  #publish(
    request: FastifyRequest,
    reply: FastifyReply,
    messages: readonly Message[],
    send: (answers: readonly PublishAnswer[]) => void,
  ): void {
    const { clock, config } = this.#core
    const publisher = request.respcastPublisher as Publisher
    const { name: user } = publisher.client.identity.user
    if (!this.#rates.admitsMessages(user, messages.length)) {
      void fail(this.#core, reply, TOO_FAST, true)
      return
    }
    const publish = (message: Message): Promise<PublishAnswer> => {
      const run = (): Promise<PublishAnswer> => publisher.publish(message.channel, message.payload)
      return this.#entrance.tracing?.publish('publish', message, request, run) ?? run()
    }
    const publishAll = (): Promise<readonly PublishAnswer[]> => Promise.all(messages.map(publish))
    const key = request.headers['idempotency-key']
    const windowMs = config.seconds('http-idempotency-window') * 1000
    if (key === undefined || windowMs === 0) {
      void publishAll().then(send)
      return
    }
    if (typeof key !== 'string' || key === '' || key.length > LONGEST_KEY) {
      void fail(
        this.#core,
        reply,
        badRequest(`an Idempotency-Key has 1 to ${LONGEST_KEY} characters`),
        true,
      )
      return
    }
    const once = this.#answers.once(
      { user, key, print: printOf(messages) },
      { nowMs: clock.monotonicMs(), windowMs },
      publishAll,
    )
    if (once === 'other-request') {
      const message = 'this Idempotency-Key was used for another message'
      void fail(this.#core, reply, { status: 422, code: 'KEYREUSED', message }, true)
      return
    }
    if (once.isRepeated) void reply.header('idempotent-replayed', 'true')
    void once.answer.then(send)
  }

  #tooLarge(): Failure {
    const most = this.#core.config.memory('http-max-payload')
    return { status: 413, code: 'TOOLARGE', message: `the body has more than ${most} bytes` }
  }
}

function badRequest(message: string): Failure {
  return { status: 400, code: 'BADREQUEST', message }
}

/** @returns Undefined if it was too large; empty for a request that brought none. */
function bodyOf({ body }: FastifyRequest): Buffer | undefined {
  if (body === undefined) return Buffer.alloc(0)
  return body === null ? undefined : (body as Buffer)
}

function resultOf(answer: PublishAnswer): object {
  if (typeof answer === 'number') return { receivers: answer }
  const { code, message } = failureOfLine(answer)
  return { error: { code, message } }
}

/** What messages are told apart by: their bytes, and where each begins. */
function printOf(messages: readonly Message[]): string {
  const hash = createHash('sha256')
  for (const { channel, payload } of messages) {
    hash.update(`${channel.length} ${payload.length} `).update(channel).update(payload)
  }
  return hash.digest('base64')
}
