import type { ErrorCause } from '../protocol/error-cause.ts'
import { errorPrefix } from '../protocol/error-prefix.ts'
import { isTemporaryError } from '../protocol/temporary-error.ts'
import { argumentText } from '../protocol/texts.ts'
import {
  boolean,
  integer,
  list,
  object,
  orNull,
  string,
  type Flat,
  type ValueOf,
} from './schema.ts'

const CAUSE = {
  code: string('A stable code, such as BADREQUEST or NOPERM.'),
  message: string('The cause. Its wording can change.'),
  retry: boolean('The same request may succeed later or at another gateway, and is safe to send.'),
}

/** The field beside a receiver count. */
export const EXACT = boolean(
  'False with an upstream, where the count is not the number of receivers. Otherwise absent.',
)

/** The `error` of a failed operation's response. */
export const ERROR = object(CAUSE, {
  argument: string('The argument that is wrong, missing or unknown.'),
  channel: string('With GAP: the channel that lost messages.'),
  position: string('With GAP: the position to continue from.'),
  receivers: list(
    'For a batch: the outcome of each message.',
    orNull(integer('The receiver count, or null if the message failed.')),
  ),
  exact: EXACT,
  errors: list('For a batch: the error of each message, or null.', orNull(object(CAUSE))),
})

/** The cause of each error code that any operation can have. An operation lists its own in `errors`. */
export const COMMON_ERRORS = {
  BADREQUEST: 'An argument is wrong, missing or unknown. The error names it in argument.',
  NOAUTH: 'The request has no credentials.',
  WRONGPASS: 'The user or the password is wrong.',
  NOPERM: 'The user lacks one of the ACL rules, or the channel.',
  TRYAGAIN: 'The server cannot do this at the moment, for example without its upstream.',
}

/** The fields of {@link ERROR}, and one that the backend library adds. */
export type ErrorFields = ValueOf<typeof ERROR> & { httpStatus?: number }

/** A failed operation. Decide by `code`, never by the message. */
export class BackendError extends Error implements ErrorCause {
  override readonly name = 'BackendError'
  /** A stable code, such as `BADREQUEST` or `NOPERM`. */
  readonly code: string
  /** The same as `code`, under the name that the errors of the client and the plugin share. */
  readonly causeCode: string
  /** The same call is safe to repeat, and may succeed later. */
  readonly retry: boolean
  /** The argument that is wrong, missing or unknown. */
  declare readonly argument?: string
  /** With `GAP`: the channel that lost messages. */
  declare readonly channel?: string
  /** With `GAP`: the position to continue from. */
  declare readonly position?: string
  /** For a batch: each message's receiver count, or null if it failed. */
  declare readonly receivers?: (number | null)[]
  /** False if `receivers` only shows which messages were published, as with an upstream. */
  declare readonly exact?: boolean
  /** The status of a response that does not come from the backend API, such as a proxy's. */
  declare readonly httpStatus?: number
  readonly #fields: ErrorFields

  constructor(fields: ErrorFields, options?: { readonly cause?: unknown }) {
    const { code, message, retry, ...details } = fields
    super(message, options)
    this.code = this.causeCode = code
    this.retry = retry
    this.#fields = fields
    Object.assign(this, details)
  }

  // `Flat` lets an application's declarations spell out the fields, since no entry point exports their type.
  toJSON(): Flat<ErrorFields> {
    return this.#fields
  }
}

/** @param problem Continues a sentence that begins with the argument's name. */
export function badArgument(argument: string, problem: string): BackendError {
  const message = argumentText(argument, problem)
  return new BackendError({ code: 'BADREQUEST', message, retry: false, argument })
}

/** Splits an error reply. */
export function fieldsOfLine(line: string): ErrorFields {
  const code = errorPrefix(line)
  const message = line.startsWith(`${code} `) ? line.slice(code.length + 1) : line
  return { code, message, retry: isTemporaryError(line) }
}

/** The error of a request that may have taken effect, and is not safe to repeat. */
export function unknownOutcome(cause: string): ErrorFields {
  return { code: 'UNKNOWN', message: `the outcome is unknown: ${cause}`, retry: false }
}
