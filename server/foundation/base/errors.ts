import type { ErrorCause } from '../../../shared/protocol/error-cause.ts'

/**
 * Every error that this server throws, by code. docs/reference/errors.md lists each with its remedy, and a test compares the two.
 * A Redis client never reads one of these: handlers answer with an error reply.
 */
export const ERROR_CODES = {
  ERR_RESP_PROTOCOL: 'The peer sent bytes that are not a RESP request.',
  ERR_RESP_TOO_LARGE: 'The peer sent a command larger than its transport allows.',
  ERR_RESP_CROSS_PROTOCOL: 'The peer sent another protocol (HTTP or TLS) to the RESP port.',
  ERR_CONFIG: 'The configuration cannot be used.',
  ERR_ACL_FILE: 'The ACL file cannot be read or contains errors.',
  ERR_LISTEN: 'A listener could not be opened.',
  ERR_DATA_DIR: 'The data directory cannot be used.',
  ERR_NOT_PUBLISHED: 'A message could not be sent to the upstream, or the reply did not arrive.',
  ERR_NO_POSITION: 'A channel has no history rule, or the history is not available.',
  ERR_NO_SERVER: 'An embedded server was called in a process that has no HTTP server or upstream.',
  ERR_NOT_AWAITED: 'The promise of a receiver count was used as a value.',
  ERR_NESTED_COMMAND: 'A command completed while another command was executing.',
  ERR_DIR_IN_USE: 'Another server uses the data directory.',
  ERR_WORKER: 'A worker process could not start, or crashed and cannot be replaced.',
} as const

/** A code of {@link ERROR_CODES}. */
type ErrorCode = keyof typeof ERROR_CODES

/** The cause of an error that no reply explains. Any other is `FAILED`. */
const CAUSES: Partial<Record<ErrorCode, string>> = {
  ERR_CONFIG: 'CONFIG',
  ERR_ACL_FILE: 'CONFIG',
  ERR_LISTEN: 'CONFIG',
  ERR_DATA_DIR: 'CONFIG',
  ERR_DIR_IN_USE: 'CONFIG',
  ERR_NO_SERVER: 'CONFIG',
  ERR_NOT_AWAITED: 'BADREQUEST',
}

/** An error of ours: `code` is stable, `message` is for people. */
export class RespcastError extends Error implements ErrorCause {
  readonly code: ErrorCode
  /** The cause, with the same code in the client and the backend library, such as `CONFIG` or `NOHISTORY`. */
  readonly causeCode: string
  /** The same call is safe to repeat, and may succeed later. */
  readonly retry: boolean
  /** For a mistake in the configuration: the directives whose values can cause it. A property follows its directive, as in `issuer shop secret`. */
  declare readonly directives?: readonly string[]

  constructor(
    code: ErrorCode,
    message: string,
    options?: ErrorOptions & Partial<ErrorCause> & { directives?: readonly string[] },
  ) {
    super(message, options)
    this.name = 'RespcastError'
    this.code = code
    this.causeCode = options?.causeCode ?? CAUSES[code] ?? 'FAILED'
    this.retry = options?.retry ?? false
    if (options?.directives) this.directives = options.directives
  }
}
