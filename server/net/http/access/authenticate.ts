import type { FastifyRequest } from 'fastify'
import type { Client } from '../../../access/client/client.ts'
import type { HttpHost } from '../http-host.ts'
import type { ErrorLine } from '../../../core/resp/reply-writer.ts'
import { basicOf } from './credentials.ts'
import { closedRefusal, tokenOf, type Entrance } from './entrance.ts'
import { failureOf, failureOfLine, type Failure } from '../failure.ts'

/** Redis' own answer to who has not logged in. */
export const NO_AUTH: ErrorLine = 'NOAUTH Authentication required.'

/** For ACL LOG: the command that logs in. */
const OBJECT = 'http'

/**
 * Logs a client in with the credentials of a request: a token, or user and password (Basic).
 *
 * @param options.query A token of the query string counts, where `ws-token-query` allows it.
 * @returns The failure, if it is not logged in.
 */
export function authenticate(
  { core, tracing }: Entrance<Pick<HttpHost, 'login' | 'startup'>>,
  request: FastifyRequest,
  client: Client,
  options: { readonly query: boolean },
): Promise<Failure | undefined> {
  const run = (): Promise<Failure | undefined> => logIn(core, request, client, options)
  return tracing ? tracing.step('login', request, run) : run()
}

async function logIn(
  core: Pick<HttpHost, 'config' | 'login' | 'startup'>,
  request: FastifyRequest,
  client: Client,
  options: { readonly query: boolean },
): Promise<Failure | undefined> {
  const { login, startup } = core
  if (startup.pending) {
    await startup.pending
    if (client.closed) return failureOf(closedRefusal(client))
  }
  const basic = basicOf(request.headers.authorization)
  const takesToken = client.origin.transport !== 'api'
  const read =
    basic &&
    (takesToken
      ? login.read(basic.user, basic.password)
      : ({ kind: 'password', ...basic } as const))
  const token = read?.kind === 'token' ? read.token : tokenOf(request, core, options)
  if (takesToken && token !== undefined) {
    const rejected = await login.byToken(client, token, OBJECT)
    if (rejected) return withRetryAfter(failureOfLine(rejected.error), rejected.retryMs)
  } else if (read?.kind === 'password') {
    const failed = login.byPassword(client, read, OBJECT, 'toplevel')
    if (failed && failed.waitMs > 0) await login.waited(failed.waitMs)
    if (failed) return failureOfLine(failed.error)
  } else {
    return failureOfLine(NO_AUTH)
  }
  // It gave way to others, or the server ends.
  return client.closed ? failureOf(closedRefusal(client)) : undefined
}

/** Adds the hint that a WebSocket gets in its close reason. Without it, the SSE fallback uses up its attempts before a logout's cutoff. */
function withRetryAfter(failure: Failure, retryMs: number | undefined): Failure {
  if (!retryMs) return failure
  const seconds = String(Math.ceil(retryMs / 1000))
  return { ...failure, headers: { ...failure.headers, 'retry-after': seconds } }
}
