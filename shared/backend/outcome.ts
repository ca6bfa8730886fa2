import type { ErrorFields } from '../operations/error.ts'
import { parseJsonObject, type JsonObject } from '../token/text.ts'
import { isRecord } from './checks.ts'

/** A request that brought no result. */
export interface Failure {
  readonly error: ErrorFields
  /** The error comes from the backend API, not from the network, a proxy or another server. */
  readonly isAnswer?: boolean
  readonly mayHaveRun: boolean
  /** A second copy of the request was sent, and may have run. */
  readonly isHedged?: boolean
  readonly retryAfterMs?: number
}

/** The end of one request. */
export type Outcome = { readonly result: JsonObject } | Failure

const NO_API =
  'set "http-api yes" or use the admin listener, check the path of the URL, and upgrade a server that has no backend API'
const WRONG_HOST = 'a proxy denies the request, or the host name is not in admin-hosts'

/** Ends the message of a proxy's 413. */
export const PROXY_SIZE_LIMIT = 'the request exceeds the size limit of a proxy'

/** The Retry-After of these codes spreads the reconnects of browsers, and is longer than the default timeout. */
const ADMISSION_ERRORS = ['TOOFAST', 'NOROOM']

/** The codes and likely causes of responses that are not the API's. */
const STATUSES: Readonly<Record<number, readonly [code: string, cause: string]>> = {
  400: ['BADRESPONSE', 'check the scheme, host and port of the URL'],
  401: ['BADRESPONSE', 'a proxy asks for a login of its own'],
  403: ['BADRESPONSE', WRONG_HOST],
  404: ['NOAPI', NO_API],
  405: ['NOAPI', NO_API],
  413: ['BADRESPONSE', PROXY_SIZE_LIMIT],
  421: ['BADRESPONSE', WRONG_HOST],
}

/** Failures before a request is sent, by the codes of Node.js and Bun, and by the text of Deno, which has none. */
const NOT_CONNECTED =
  /ECONNREFUSED|ENOTFOUND|EAI_AGAIN|CONNECT_TIMEOUT|\bconnect E[A-Z]+|CERT_|_CERT|LEAF_SIGNATURE|WRONG_VERSION_NUMBER|bad port|ConnectionRefused|FailedToOpenSocket|\(Connect\)/

/** Reads a response. A foreign body is never quoted, since it may echo the credentials. @param fields Those of every result. */
export async function outcomeOf(
  url: string,
  response: Response,
  fields: readonly string[],
): Promise<Outcome> {
  const { status, headers } = response
  const body = parseJsonObject(await response.text())
  if (status === 200 && body && fields.every((name) => name in body)) return { result: body }
  const facts = {
    mayHaveRun: status >= 500,
    retryAfterMs: Number(headers.get('retry-after')) * 1000 || 0,
  }
  const error = body?.['error']
  if (isErrorFields(error)) {
    return {
      error,
      isAnswer: true,
      // The status of a batch is that of its first failed message.
      mayHaveRun: facts.mayHaveRun || error.receivers !== undefined,
      retryAfterMs: ADMISSION_ERRORS.includes(error.code) ? 0 : facts.retryAfterMs,
    }
  }
  const [code, cause] = explain(status)
  const message = `${url} answered with HTTP status ${status}: ${cause}`
  return { ...facts, error: { code, message, retry: code === 'UNREACHABLE' } }
}

function explain(status: number): readonly [code: string, cause: string] {
  if (status >= 500 || status === 408 || status === 429)
    return ['UNREACHABLE', 'the server is down or busy, or a proxy cannot reach it']
  if (status >= 300 && status < 400)
    return [
      'BADRESPONSE',
      'redirects are not followed, so use the final URL, such as that with https',
    ]
  return STATUSES[status] ?? ['BADRESPONSE', 'this is not a response of Respcast, so check the URL']
}

function isErrorFields(error: unknown): error is ErrorFields {
  return (
    isRecord(error) &&
    typeof error['code'] === 'string' &&
    typeof error['message'] === 'string' &&
    typeof error['retry'] === 'boolean'
  )
}

/** Describes an error of `fetch`. The error itself is dropped, since it may hold the request's headers. */
export function networkFailure(url: string, error: unknown): Failure {
  const { cause = error } = Object(error) as { cause?: unknown }
  const { code = '', message: text = '' } = Object(cause) as { code?: string; message?: string }
  const reason = (text.includes(code) ? text : `${code} ${text}`).trim()
  const message = `cannot reach ${url} (${reason}): check that the server runs, and that this is its HTTP or admin listener`
  return {
    error: { code: 'UNREACHABLE', message, retry: true },
    mayHaveRun: !NOT_CONNECTED.test(reason),
  }
}

/** Describes a request that was given up. */
export function timeoutFailure(url: string): Failure {
  return {
    error: { code: 'TIMEOUT', message: `${url} did not answer in time (timeoutMs)`, retry: true },
    mayHaveRun: true,
  }
}
