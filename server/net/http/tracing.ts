import type * as OpenTelemetry from '@opentelemetry/api'
import type { FastifyReply, FastifyRequest } from 'fastify'
import { RespcastError } from '../../foundation/base/errors.ts'
import type { PublishAnswer } from '../../fleet/broker/broker.ts'
import { RESPCAST_VERSION } from '../../foundation/base/version.ts'
import { failureOfLine, type Failure } from './failure.ts'
import { peerAddress } from './headers.ts'
import { documentedUrl } from './openapi.ts'
import type { Message } from './publish/messages.ts'

/** Bytes of a channel's name that a span keeps. */
const MOST_NAME_BYTES = 256

/** The global provider of the API: a proxy for that of the SDK, once one is registered. */
interface Provider extends OpenTelemetry.TracerProvider {
  getDelegate?(): Provider
  forceFlush?(): Promise<void>
}

/**
 * Loads the OpenTelemetry API, an optional peer dependency. The process brings the SDK.
 *
 * @throws RespcastError `ERR_CONFIG` if the API is not installed, or no SDK is registered.
 */
export async function loadTracing(): Promise<Tracing> {
  const api = await import('@opentelemetry/api').catch((cause: unknown) => {
    const text = 'opentelemetry: the API cannot be loaded. Run: npm install @opentelemetry/api'
    throw new RespcastError('ERR_CONFIG', text, { cause, directives: ['opentelemetry'] })
  })
  const proxy: Provider = api.trace.getTracerProvider()
  const provider = proxy.getDelegate?.() ?? proxy
  if (provider.forceFlush === undefined) {
    throw new RespcastError(
      'ERR_CONFIG',
      'opentelemetry: no SDK is registered. Load one first, as with NODE_OPTIONS=--import=./tracing.mjs: see docs/operate/monitoring.md.',
      { directives: ['opentelemetry'] },
    )
  }
  return new Tracing(api, provider)
}

/** Records spans of HTTP requests, their logins and their messages. Payloads, credentials and query strings are never recorded. */
export class Tracing {
  readonly #api: typeof OpenTelemetry
  readonly #provider: Provider
  readonly #tracer: OpenTelemetry.Tracer
  /** Spans of unanswered requests. Requests wait in shared queues, so the active context may be another request's. */
  readonly #requests = new WeakMap<FastifyRequest, OpenTelemetry.Span>()

  constructor(api: typeof OpenTelemetry, provider: Provider) {
    this.#api = api
    this.#provider = provider
    this.#tracer = provider.getTracer('respcast', RESPCAST_VERSION)
  }

  /** Starts the span of a request, in the trace that its headers name. It ends with the response. */
  startRequest(request: FastifyRequest, reply: FastifyReply): void {
    const { propagation, ROOT_CONTEXT, SpanKind } = this.#api
    const route = documentedUrl(request.routeOptions.url ?? '')
    const attributes = {
      'http.request.method': request.method,
      'http.route': route,
      'client.address': peerAddress(request),
    }
    const parent = propagation.extract(ROOT_CONTEXT, request.headers)
    const options = { kind: SpanKind.SERVER, attributes }
    this.#requests.set(
      request,
      this.#tracer.startSpan(`${request.method} ${route}`, options, parent),
    )
    reply.raw.once('close', () => this.endRequest(request, reply))
  }

  /** Ends the span of a request, if it is open. A stream calls this once its headers are sent. */
  endRequest(request: FastifyRequest, { raw }: FastifyReply): void {
    const span = this.#requests.get(request)
    if (span === undefined) return
    this.#requests.delete(request)
    if (!raw.headersSent) {
      this.#end(span, 'aborted')
      return
    }
    span.setAttribute('http.response.status_code', raw.statusCode)
    this.#end(span, raw.statusCode >= 500 ? String(raw.statusCode) : undefined)
  }

  /** Runs a step of a request in a span. */
  step(
    name: 'login' | 'subscribe',
    request: FastifyRequest,
    run: () => Promise<Failure | undefined>,
  ): Promise<Failure | undefined> {
    const span = this.#tracer.startSpan(name, {}, this.#contextOf(request))
    return this.#within(span, run, (failure) => failure?.code)
  }

  /**
   * Publishes a message in a span.
   *
   * @param request Undefined for `app.respcast`, whose span is a child of the caller's.
   */
  publish<Answer extends PublishAnswer>(
    name: 'publish' | 'spublish',
    { channel, payload }: Message,
    request: FastifyRequest | undefined,
    run: () => Promise<Answer>,
  ): Promise<Answer> {
    const { context, SpanKind } = this.#api
    const attributes = {
      'messaging.system': 'respcast',
      'messaging.operation.type': 'send',
      'messaging.operation.name': name,
      'messaging.destination.name': channel.toString('utf8', 0, MOST_NAME_BYTES),
      'messaging.message.body.size': payload.length,
    }
    const parent = request ? this.#contextOf(request) : context.active()
    const span = this.#tracer.startSpan(name, { kind: SpanKind.PRODUCER, attributes }, parent)
    return this.#within(span, run, (answer: PublishAnswer) => {
      if (typeof answer !== 'number') return failureOfLine(answer).code
      span.setAttribute('respcast.receivers', answer)
      return undefined
    })
  }

  /** Exports the spans that the SDK still holds. Rejects if the collector does not take them. */
  async flush(): Promise<void> {
    await this.#provider.forceFlush?.()
  }

  #contextOf(request: FastifyRequest): OpenTelemetry.Context {
    const { ROOT_CONTEXT, trace } = this.#api
    const span = this.#requests.get(request)
    return span ? trace.setSpan(ROOT_CONTEXT, span) : ROOT_CONTEXT
  }

  /** @param judge Returns the error code of a result, if it is a failure. */
  async #within<Result>(
    span: OpenTelemetry.Span,
    run: () => Promise<Result>,
    judge: (result: Result) => string | undefined,
  ): Promise<Result> {
    try {
      const result = await run()
      this.#end(span, judge(result))
      return result
    } catch (error) {
      this.#end(span, error instanceof RespcastError ? error.code : '_OTHER')
      throw error
    }
  }

  #end(span: OpenTelemetry.Span, errorType: string | undefined): void {
    if (errorType !== undefined) {
      span.setAttribute('error.type', errorType).setStatus({ code: this.#api.SpanStatusCode.ERROR })
    }
    span.end()
  }
}
