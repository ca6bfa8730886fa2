import type { ErrorFields } from '../../shared/operations/error.ts'
import { parseJsonObject, type JsonObject } from '../../shared/token/text.ts'
import { isRecord } from './checks.ts'

/** A request that brought no result. */
export interface Failure {
  readonly error: ErrorFields
  /** The error comes from the backend API, not from the network, a proxy or another server. */
  readonly isAnswer?: boolean
  /** A proxy seems to have rejected the request, but it may have replaced the API's response instead. */
  readonly isRejection?: boolean
  /** The response looks like a success that a proxy has damaged. */
  readonly isSpoiled?: boolean
  readonly mayHaveRun: boolean
  /** A second copy of the request was sent, and may have run. */
  readonly isHedged?: boolean
  readonly retryAfterMs?: number
}

/** The end of one request. */
export type Outcome = { readonly result: JsonObject } | Failure

const NO_API = 'set "http-api yes" or use the admin listener, and check the path of the URL'
const WRONG_HOST = 'a proxy denies the request, or the host name is not in admin-hosts'

/** The Retry-After of these codes spreads the reconnects of browsers, and is longer than the default timeout. */
const ADMISSION_ERRORS = ['TOOFAST', 'NOROOM']

/** The codes and likely causes of responses that are not the API's. */
const STATUSES: Readonly<Record<number, readonly [code: string, cause: string]>> = {
  400: ['BADRESPONSE', 'check the scheme, host and port of the URL'],
  401: ['BADRESPONSE', 'a proxy asks for a login of its own'],
  403: ['BADRESPONSE', WRONG_HOST],
  404: ['NOAPI', NO_API],
  405: ['NOAPI', NO_API],
  413: ['BADRESPONSE', 'the request exceeds the size limit of a proxy'],
  421: ['BADRESPONSE', WRONG_HOST],
}

/** Failures before a request is sent, by the codes of Node.js and Bun, and by the text of Deno, which has none. */
const NOT_CONNECTED =
  /ECONNREFUSED|ENOTFOUND|EAI_AGAIN|CONNECT_TIMEOUT|\bconnect E[A-Z]+|CERT_|_CERT|LEAF_SIGNATURE|WRONG_VERSION_NUMBER|bad port|ConnectionRefused|FailedToOpenSocket|\(Connect\)/

/**
 * Reads a response. A foreign body is never quoted, since it may echo the credentials.
 *
 * @param fields Those of every result.
 * @param count The number of messages, for a batch.
 */
export async function outcomeOf(
  url: string,
  response: Response,
  fields: readonly string[],
  count?: number,
): Promise<Outcome> {
  const { status, headers } = response
  const body = parseJsonObject(await response.text())
  const isOk = status >= 200 && status < 300
  const hasResult = body !== undefined && isResult(body, fields, count)
  if (isOk && hasResult) return { result: body }
  const isSpoiled = isOk || hasResult
  const facts = {
    mayHaveRun: isSpoiled || status >= 500,
    retryAfterMs: Number(headers.get('retry-after')) * 1000 || 0,
  }
  const error = body?.['error']
  if (isErrorFields(error) && hasOutcomes(error, count)) {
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
  const retry = code === 'UNREACHABLE'
  return {
    ...facts,
    isSpoiled,
    isRejection: !facts.mayHaveRun,
    error: { code, message, retry, httpStatus: status },
  }
}

function isResult(body: JsonObject, fields: readonly string[], count: number | undefined): boolean {
  if (!fields.includes('receivers')) return fields.every((name) => name in body)
  const hasCount = (each: unknown): boolean => isRecord(each) && Number.isInteger(each['receivers'])
  return hasCount(body) && isAbsentOrList(body['results'], count, hasCount)
}

function hasOutcomes({ receivers, errors }: ErrorFields, count: number | undefined): boolean {
  return (
    isAbsentOrList(receivers, count, (each) => each === null || Number.isInteger(each)) &&
    isAbsentOrList(errors, count, (each) => each === null || isErrorFields(each))
  )
}

function isAbsentOrList(
  value: unknown,
  length: number | undefined,
  isItem: (item: unknown) => boolean,
): boolean {
  return (
    value === undefined || (Array.isArray(value) && value.length === length && value.every(isItem))
  )
}

function explain(status: number): readonly [code: string, cause: string] {
  if (status >= 500 || status === 408 || status === 429)
    return ['UNREACHABLE', 'the server is down or busy, or a proxy cannot reach it']
  if (status >= 300 && status < 400)
    return [
      'BADRESPONSE',
      'redirects are not followed, so use the final URL, such as that with https',
    ]
  return (
    STATUSES[status] ?? [
      'BADRESPONSE',
      'this is not a response of Respcast, so check the URL and any proxy',
    ]
  )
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

/** Describes a request that was given up. @param option The setting that raises the limit. */
export function timeoutFailure(url: string, option: string | undefined): Failure {
  const message = `${url} did not answer in time${option ? ` (${option})` : ''}`
  return { error: { code: 'TIMEOUT', message, retry: true }, mayHaveRun: true }
}
