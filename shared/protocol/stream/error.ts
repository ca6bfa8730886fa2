import type { ErrorCause } from '../error-cause.ts'

/**
 * - `ERR_STREAM_ABORTED`: the producer's signal was aborted.
 * - `ERR_STREAM_CLOSED`: the reader's client was closed.
 * - `ERR_STREAM_DENIED`: the reader may not follow the channel, or its login was rejected.
 * - `ERR_STREAM_EXPIRED`: the history does not have the start of the stream.
 * - `ERR_STREAM_FAILED`: the producer's source threw an error.
 * - `ERR_STREAM_FRAME`: a message is not a valid frame, or two streams have the same handle.
 * - `ERR_STREAM_GAP`: chunks were lost after the start.
 * - `ERR_STREAM_HANDLE`: the handle is malformed.
 * - `ERR_STREAM_NO_HISTORY`: no `history` rule matches the channel.
 * - `ERR_STREAM_OFFLINE`: the reader could not reach the server for too long.
 * - `ERR_STREAM_PUBLISH`: the producer could not take a position or publish a frame, or the history could not hold a large chunk.
 * - `ERR_STREAM_REQUEST`: the application rejected a request of the chat transport.
 * - `ERR_STREAM_TIMEOUT`: the producer stopped sending.
 */
export type StreamErrorCode =
  | 'ERR_STREAM_ABORTED'
  | 'ERR_STREAM_CLOSED'
  | 'ERR_STREAM_DENIED'
  | 'ERR_STREAM_EXPIRED'
  | 'ERR_STREAM_FAILED'
  | 'ERR_STREAM_FRAME'
  | 'ERR_STREAM_GAP'
  | 'ERR_STREAM_HANDLE'
  | 'ERR_STREAM_NO_HISTORY'
  | 'ERR_STREAM_OFFLINE'
  | 'ERR_STREAM_PUBLISH'
  | 'ERR_STREAM_REQUEST'
  | 'ERR_STREAM_TIMEOUT'

const CAUSES: Readonly<Record<StreamErrorCode, string>> = {
  ERR_STREAM_ABORTED: 'STOPPED',
  ERR_STREAM_CLOSED: 'STOPPED',
  ERR_STREAM_DENIED: 'NOPERM',
  ERR_STREAM_EXPIRED: 'GAP',
  ERR_STREAM_FAILED: 'FAILED',
  ERR_STREAM_FRAME: 'BADRESPONSE',
  ERR_STREAM_GAP: 'GAP',
  ERR_STREAM_HANDLE: 'BADREQUEST',
  ERR_STREAM_NO_HISTORY: 'NOHISTORY',
  ERR_STREAM_OFFLINE: 'UNREACHABLE',
  ERR_STREAM_PUBLISH: 'FAILED',
  ERR_STREAM_REQUEST: 'REJECTED',
  ERR_STREAM_TIMEOUT: 'TIMEOUT',
}

/** The failure of a stream. `code` is stable, and `message` is for people. */
export class StreamError extends Error implements ErrorCause {
  override readonly name = 'StreamError'
  readonly code: StreamErrorCode
  /** The cause, with the same code in the client, the backend library and the plugin, such as `NOPERM` or `NOHISTORY`. */
  readonly causeCode: string
  /** Reading the same stream again may succeed. A producer never repeats a stream, because its source is used up. */
  readonly retry: boolean
  /** With `ERR_STREAM_DENIED`: the channel that was denied. Absent if the login was rejected. */
  declare readonly channel?: string

  constructor(
    code: StreamErrorCode,
    message: string,
    options?: {
      readonly cause?: unknown
      readonly causeCode?: string | undefined
      readonly channel?: string | undefined
    },
  ) {
    super(message, options)
    this.code = code
    this.causeCode = options?.causeCode ?? CAUSES[code]
    this.retry = code === 'ERR_STREAM_OFFLINE'
    if (options?.channel !== undefined) this.channel = options.channel
  }

  /** By name too, because the chat transport reports an outage as the `TypeError` that the AI SDK expects. */
  static override [Symbol.hasInstance](value: unknown): boolean {
    return this === StreamError
      ? value instanceof Error && (value.name === 'StreamError' || super[Symbol.hasInstance](value))
      : super[Symbol.hasInstance](value)
  }
}

/** The error for a channel without a `history` rule. It suggests a rule for the channel's first segment. */
export function missingRule(channel: string): StreamError {
  // Only characters that need no quoting in a configuration file, and no escaping in a glob.
  const prefix = /^[^\s\p{C}:*?[\]\\"']*:?/u.exec(channel)?.[0] ?? ''
  return new StreamError(
    'ERR_STREAM_NO_HISTORY',
    `No history rule matches ${JSON.stringify(channel)}. Add this line to the server's configuration: history ${prefix}* count 20000 age 600 bytes 4mb`,
  )
}
