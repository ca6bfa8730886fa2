import type { FastifyReply, FastifyRequest } from 'fastify'
import { REASON_HEADER } from '../../../../shared/protocol/rejection-reason.ts'
import { RETRY_WINDOW_HEADER } from '../../../../shared/protocol/retry-window.ts'
import type { HttpHost } from '../http-host.ts'
import { refusalOfPlace, type Entrance } from './entrance.ts'
import { fail, failureOf } from '../failure.ts'

/** Time for which a browser need not ask again, in seconds. */
const MAX_AGE_SECONDS = 600

/** Request headers that every preflight allows, so that the browser can reuse its result. */
const HEADERS = 'authorization, content-type, idempotency-key, last-event-id'

const EXPOSED_HEADERS = `retry-after, idempotent-replayed, www-authenticate, ${REASON_HEADER}, ${RETRY_WINDOW_HEADER}`

/** Lets the page of a request, whose origin was allowed, read the answer (Fetch standard, CORS protocol). */
export function allowPage(
  { headers: { origin } }: FastifyRequest,
  reply: FastifyReply,
  { config }: Pick<HttpHost, 'config'>,
): void {
  if (origin === undefined) return
  // An embedding application may expose headers of its own.
  const exposed = reply.getHeader('access-control-expose-headers') ?? []
  void reply.headers({
    'access-control-allow-origin': origin,
    'access-control-expose-headers': [exposed, EXPOSED_HEADERS].flat().join(', '),
    vary: 'origin',
  })
  // Tokens in headers need no credentials of the browser's own.
  if (config.text('ws-token-cookie') !== '') {
    void reply.header('access-control-allow-credentials', 'true')
  }
}

/**
 * Answers a CORS preflight. An allowed origin may send any header, since polyfills and tracing libraries add their own.
 *
 * It does not use @fastify/cors, which always adds an `OPTIONS *` route. That would take over an embedding application's preflights.
 */
export function answerPreflight(
  request: FastifyRequest,
  reply: FastifyReply,
  entrance: Entrance,
  method: string,
): FastifyReply {
  const refusal = refusalOfPlace(request, entrance)
  if (refusal) return fail(entrance.core, reply, failureOf(refusal), true)
  allowPage(request, reply, entrance.core)
  const requested = request.headers['access-control-request-headers']
  return reply
    .headers({
      'access-control-allow-methods': method,
      'access-control-allow-headers': requested ? `${HEADERS}, ${requested}` : HEADERS,
      'access-control-max-age': String(MAX_AGE_SECONDS),
      vary: 'origin, access-control-request-headers',
    })
    .code(204)
    .send()
}
