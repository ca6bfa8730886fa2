import { hasLoneSurrogate, LONE_SURROGATE } from '../../base/bytes.ts'
import { parsePosition } from '../position.ts'
import { StreamError } from './error.ts'

/** Identifies a stream. It is plain JSON, and grants no access. */
export interface StreamHandle {
  readonly channel: string
  /** The history's position before the first frame. */
  readonly position: string
}

/** Excludes `0`, `start` and the like, from which a subscription would skip lost messages without a gap. */
export function isExactPosition(value: unknown): value is string {
  return typeof value === 'string' && value.includes('-') && Boolean(parsePosition(value)?.epoch)
}

/** Validates a handle. @throws {StreamError} `ERR_STREAM_HANDLE` */
export function handleOf(value: unknown): StreamHandle {
  if (typeof value !== 'object' || value === null)
    throw invalid(`expected { channel, position }, got ${value === null ? 'null' : typeof value}`)
  if ('then' in value) throw invalid('it is a promise, so await it first')
  const { channel, position } = value as Record<string, unknown>
  if (typeof channel !== 'string' || channel === '')
    throw invalid('channel must be a non-empty string')
  if (hasLoneSurrogate(channel)) throw invalid(`channel ${LONE_SURROGATE}`)
  if (!isExactPosition(position)) throw invalid('position must have the form <epoch>-<number>')
  return { channel, position }
}

function invalid(reason: string): StreamError {
  return new StreamError('ERR_STREAM_HANDLE', `Invalid stream handle: ${reason}`)
}
