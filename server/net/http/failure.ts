import type { FastifyReply } from 'fastify'
import { REASON_HEADER, rejectionReasonOf } from '../../../shared/protocol/rejection-reason.ts'
import { isTemporaryError } from '../../../shared/protocol/temporary-error.ts'
import {
  INTERNAL_ERROR,
  TOO_MANY_CONNECTIONS,
  TOO_MANY_GUESTS,
} from '../../../shared/protocol/texts.ts'
import { fromByteString, toByteString } from '../../foundation/base/byte-string.ts'
import type { HttpHost } from './http-host.ts'
import type { ErrorLine } from '../../core/resp/reply-writer.ts'
import type { Refusal } from './refusal.ts'
import { withHeaders } from './reply-headers.ts'

/**
 * A refused request: its status, and a code for programs. Replies of commands keep their code and text (`NOPERM`, `WRONGPASS`,
 * `TRYAGAIN`); the other codes are HTTP's own.
 */
export interface Failure {
  readonly status: number
  readonly code: string
  readonly message: string
  readonly headers?: Readonly<Record<string, string>>
  /** Further fields of the error object. */
  readonly details?: object
}

export function isFailure(value: object): value is Failure {
  return 'status' in value
}

/** Codes of refusals that no command has made, by status. */
const CODES: Readonly<Record<number, string>> = {
  400: 'BADREQUEST',
  403: 'FORBIDDEN',
  413: 'TOOLARGE',
  415: 'UNSUPPORTED',
  422: 'KEYREUSED',
  429: 'TOOFAST',
  431: 'TOOLARGE',
  503: 'NOROOM',
}

/** Seconds after which a request that could not be served may be sent again. */
const RETRY_AFTER = { 'retry-after': '1' }

/** A browser that is asked for Basic would ask its user, and send the password with the requests of any page from then on. */
const CHALLENGE = { 'www-authenticate': 'Bearer' }

type Status = Pick<Failure, 'status' | 'headers'> & Partial<Pick<Failure, 'code'>>

/** HTTP statuses by the code of a reply. */
const BY_CODE: ReadonlyMap<string, Status> = new Map([
  ['NOAUTH', { status: 401, headers: CHALLENGE }],
  ['WRONGPASS', { status: 401, headers: CHALLENGE }],
  ['NOPERM', { status: 403 }],
  ['NOHISTORY', { status: 404 }],
  ['NOPRESENCE', { status: 404 }],
  ['NOTMEMBER', { status: 409 }],
  ['STILLREVOKED', { status: 409 }],
  ['GAP', { status: 410 }],
  ['KEYREUSED', { status: 422 }],
  ['REJECTED', { status: 422 }],
  ['UNKNOWN', { status: 500 }],
])

/** HTTP statuses of replies whose code is only `ERR`. */
const BY_ERROR: ReadonlyMap<string, Status> = new Map([
  [TOO_MANY_CONNECTIONS, { status: 429, headers: RETRY_AFTER }],
  [TOO_MANY_GUESTS, { status: 429, code: 'TOOFAST', headers: RETRY_AFTER }],
  [INTERNAL_ERROR, { status: 500 }],
])

/** The client left while a hook of an embedding application ran. Its socket reports no further `close`. */
export const DISCONNECTED: Failure = {
  status: 400,
  code: 'BADREQUEST',
  message: 'the connection was closed',
}

/** The failure of a malformed request. */
export function badRequest(message: string): Failure {
  return { status: 400, code: 'BADREQUEST', message }
}

/** Adds the `retry` field of the backend API. */
export function withRetry(failure: Failure): Failure {
  const retry = failure.status === 429 || failure.status === 503
  return { ...failure, details: { retry, ...failure.details } }
}

/** The failure that a refusal at the entrance is. */
export function failureOf({ status, error, headers }: Refusal): Failure {
  const failure = { status, code: CODES[status] ?? 'ERR', message: error }
  return headers ? { ...failure, headers } : failure
}

/**
 * The failure that an error reply is.
 *
 * @param line Byte string: names in it are shown as UTF-8.
 */
export function failureOfLine(line: ErrorLine): Failure {
  const space = line.indexOf(' ')
  const code = line.slice(0, space)
  const message = fromByteString(line.slice(space + 1))
  const other = isTemporaryError(line) ? { status: 503, headers: RETRY_AFTER } : { status: 400 }
  const failure: Failure = { code, message, ...(BY_CODE.get(code) ?? BY_ERROR.get(line) ?? other) }
  const reason = rejectionReasonOf(line)
  return reason ? { ...failure, headers: { ...failure.headers, [REASON_HEADER]: reason } } : failure
}

/** The same for an error reply that a RESP reader has decoded as UTF-8. */
export function failureOfReply(text: string): Failure {
  return failureOfLine(lineOfReply(text))
}

/** The byte string of such a reply. */
export function lineOfReply(text: string): ErrorLine {
  return toByteString(text) as ErrorLine
}

/**
 * Answers a request with a failure.
 *
 * @param isBodyRead False: what the peer still sends is not read, and the connection ends.
 */
export function fail(
  { counters }: Pick<HttpHost, 'counters'>,
  reply: FastifyReply,
  { status, code, message, headers, details }: Failure,
  isBodyRead = false,
): FastifyReply {
  counters.countHttpFailure(code)
  if (headers) void reply.headers(headers)
  if (!isBodyRead) void withHeaders(reply, { connection: 'close' })
  return reply.code(status).send({ error: { code, message, ...details } })
}
