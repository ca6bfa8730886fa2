import { causeOfReply, type ErrorCause } from '../../shared/protocol/error-cause.ts'
import { isTemporaryError } from '../../shared/protocol/temporary-error.ts'
import type { SchemaIssue } from '../../shared/base/standard-schema.ts'

/**
 * - `ERR_NOT_ONLINE`: nothing was sent, since there is no connection; only a publish with `retry` waits for a later one.
 * - `ERR_LOST`: the connection broke before the reply; whether the command was carried out is unknown.
 * - `ERR_REPLY`: the server answered with an error; `prefix` is its code.
 * - `ERR_DENIED`: a subscription, or the whole connection, was refused.
 * - `ERR_CLOSED`: `close()` or `unsubscribe()` was called, or their signal was aborted; a publish with `retry` was aborted, or its user changed.
 * - `ERR_COMMAND`: the command would change what the connection is, and is left to the client's own methods.
 * - `ERR_TIMEOUT`: the server did not answer a command in time; it may have carried it out.
 * - `ERR_SETUP`: the client cannot work here: there is no WebSocket, or the address is none.
 * - `ERR_DECODE`: a codec could not read a payload, or a schema rejected it; the message was not delivered.
 * - `ERR_LIMIT`: the server does not take a command of this size; it was not sent.
 * - `ERR_OVERFLOW`: a subscription that was told to end rather than to lose messages was not read fast enough; the send queue is full.
 * - `ERR_GAP`: a subscription may have missed messages, and the application has nothing that handles it.
 */
export type RespcastErrorCode =
  | 'ERR_NOT_ONLINE'
  | 'ERR_LOST'
  | 'ERR_REPLY'
  | 'ERR_DENIED'
  | 'ERR_CLOSED'
  | 'ERR_COMMAND'
  | 'ERR_TIMEOUT'
  | 'ERR_SETUP'
  | 'ERR_DECODE'
  | 'ERR_LIMIT'
  | 'ERR_OVERFLOW'
  | 'ERR_GAP'

/** The cause of an error that no reply explains. A command that may not be repeated changes it to `UNKNOWN`. */
const CAUSES: Readonly<Record<RespcastErrorCode, string>> = {
  ERR_NOT_ONLINE: 'UNREACHABLE',
  ERR_LOST: 'UNREACHABLE',
  ERR_REPLY: 'ERR',
  ERR_DENIED: 'NOAUTH',
  ERR_CLOSED: 'STOPPED',
  ERR_COMMAND: 'BADREQUEST',
  ERR_TIMEOUT: 'TIMEOUT',
  ERR_SETUP: 'CONFIG',
  ERR_DECODE: 'BADRESPONSE',
  ERR_LIMIT: 'TOOLARGE',
  ERR_OVERFLOW: 'NOROOM',
  ERR_GAP: 'GAP',
}

/** An error of the client library: `code` is stable, `message` is for people. Each kind has a class of its own. */
export class RespcastError extends Error implements ErrorCause {
  override readonly name: string = 'RespcastError'
  readonly code: RespcastErrorCode
  /** The cause, with the same code in the backend library and the plugin, such as `NOPERM` or `NOHISTORY`. */
  readonly causeCode: string
  /** The same call is safe to repeat, and may succeed later. */
  readonly retry: boolean
  /** The code of the server's error reply (`NOPERM`, `ERR`), where there was one. */
  readonly prefix: string | undefined
  /** Set if a publish with `retry` fails. False: the message was certainly not published. */
  declare readonly mayBePublished?: boolean

  constructor(code: RespcastErrorCode, message: string, prefix?: string) {
    super(message)
    this.code = code
    this.prefix = prefix
    const reply = code === 'ERR_REPLY' ? causeOfReply(message) : undefined
    this.causeCode = reply?.causeCode ?? (prefix === 'LOST' ? 'NOPERM' : (prefix ?? CAUSES[code]))
    this.retry = reply?.retry ?? /^(UNREACHABLE|TIMEOUT|NOROOM)$/.test(this.causeCode)
  }
}

/** There is no connection (`ERR_NOT_ONLINE`), it broke before the reply (`ERR_LOST`), or no reply came (`ERR_TIMEOUT`). */
export class ConnectionError extends RespcastError {
  override readonly name = 'ConnectionError'
}

/** A mistake on this side (`ERR_SETUP`), which no server has seen. */
export class SetupError extends RespcastError {
  override readonly name = 'SetupError'
}

/** The server answered a command with an error (`ERR_REPLY`). */
export class ReplyError extends RespcastError {
  override readonly name = 'ReplyError'
}

/** Reports whether the server replied with an error such as `TRYAGAIN`. Unlike `retry`, this includes an unknown outcome. */
export function isTemporary(error: RespcastError): boolean {
  return error instanceof ReplyError && isTemporaryError(error.message)
}

/** A subscription, or the client as a whole, was refused (`ERR_DENIED`). */
export class DeniedError extends RespcastError {
  override readonly name = 'DeniedError'
}

/** The client, or the subscription, was ended by its owner (`ERR_CLOSED`). */
export class ClosedError extends RespcastError {
  override readonly name = 'ClosedError'
}

/** Messages did not fit into the buffer of a subscription that must not lose any, or into the send queue (`ERR_OVERFLOW`). */
export class OverflowError extends RespcastError {
  override readonly name = 'OverflowError'
}

/** A command is larger than the server takes (`ERR_LIMIT`): it was not sent, and the connection stays. */
export class LimitError extends RespcastError {
  override readonly name = 'LimitError'
}

/** A payload that a codec could not read or a schema rejected (`ERR_DECODE`); `cause` is what the codec threw. */
export class DecodeError extends RespcastError {
  override readonly name = 'DecodeError'
  override readonly cause: unknown
  /** The findings of the schema, if it rejected the message. */
  readonly issues?: readonly SchemaIssue[] | undefined

  constructor(channel: string, cause: unknown, issues?: readonly SchemaIssue[]) {
    super('ERR_DECODE', `Cannot decode message on ${channel}: ${String(cause)}`)
    this.cause = cause
    this.issues = issues
  }
}

/**
 * Thrown by a token provider when nobody is signed in and there is no token: the client stops instead of
 * trying again.
 */
export class SignedOutError extends Error {
  override readonly name = 'SignedOutError'
}
