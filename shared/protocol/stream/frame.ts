import { jsonOf } from '../../base/json.ts'
import { StreamError } from './error.ts'

/** One message of a stream. docs/reference/streams.md specifies the format. */
export interface Frame {
  /** Distinguishes the streams of one channel. */
  readonly id: string
  /** Counts from 0, so that a reader can drop a resent frame and detect a lost one. */
  readonly seq: number
  /** The position of the handle, in frame 0. */
  readonly start?: string
  readonly chunks?: readonly unknown[]
  /** A piece of the JSON text of `chunks`, which `FrameSequence.chunksOf` joins. */
  readonly part?: string | undefined
  /** Another part follows. */
  readonly more?: boolean
  readonly end?: boolean
  readonly error?: string
  /** The error is a cancellation. */
  readonly aborted?: boolean
}

/** The fields that mark a last frame. */
export type Ending = Pick<Frame, 'end' | 'error' | 'aborted'>

const JSON_TAG = /^\[object (Array|Boolean|Null|Object|String)]$/

/**
 * Serializes a chunk. JSON escapes a lone surrogate, so half a character survives UTF-8.
 *
 * @throws {TypeError} For a value that JSON would drop or change, such as bytes.
 */
export function encodeChunk(chunk: unknown): string {
  const tag = Object.prototype.toString.call(chunk)
  const json = (JSON_TAG.test(tag) || Number.isFinite(chunk)) && serialize(chunk)
  if (json) return json
  const kind = typeof chunk === 'number' ? chunk : tag.slice('[object '.length, -1)
  throw new TypeError(`A chunk must be a JSON value, not ${kind}`)
}

let hasWarned = false

/** A loss only warns: chunks often come from a library, and an error would end an answer that its readers can use. */
function serialize(chunk: unknown): string {
  try {
    return jsonOf(chunk, true)
  } catch (error) {
    const json = JSON.stringify(chunk)
    if (!hasWarned)
      console.warn(`respcast: a stream loses data. A chunk ${(error as Error).message}`)
    hasWarned = true
    return json
  }
}

/** Serializes a frame. @param chunks Results of {@link encodeChunk}. */
export function encodeFrame(fields: Omit<Frame, 'chunks'>, chunks: readonly string[] = []): string {
  // A part travels as `chunks`: a reader that cannot join parts rejects that, but would skip an unknown field.
  const json = JSON.stringify({ ...fields, part: undefined, chunks: fields.part })
  return chunks.length === 0 ? json : `${json.slice(0, -1)},"chunks":[${chunks.join()}]}`
}

/** Parses and validates a frame. Unknown fields are ignored. @throws {StreamError} `ERR_STREAM_FRAME` */
export function decodeFrame(text: string): Frame {
  const value = parse(text, 'the message')
  const { id, seq, start, chunks, end, error } = (value ?? {}) as Record<string, unknown>
  if (typeof id !== 'string') throw invalid('id must be a string')
  if (typeof seq !== 'number' || !Number.isSafeInteger(seq) || seq < 0)
    throw invalid('seq must be a non-negative integer')
  if ((seq === 0) !== (typeof start === 'string'))
    throw invalid('frame 0, and no other, must have the position as start')
  if (chunks !== undefined && !Array.isArray(chunks) && typeof chunks !== 'string')
    throw invalid('chunks must be an array or a string')
  if (end !== undefined && typeof end !== 'boolean') throw invalid('end must be a boolean')
  if (error !== undefined && typeof error !== 'string') throw invalid('error must be a string')
  const parts = typeof chunks === 'string' ? { chunks: [], part: chunks } : { part: undefined }
  return { ...(value as Frame), ...parts }
}

/** Parses the joined parts of several frames. @throws {StreamError} `ERR_STREAM_FRAME` */
export function decodeParts(text: string): readonly unknown[] {
  const chunks = parse(text, 'the text of the parts')
  if (Array.isArray(chunks)) return chunks
  throw invalid('the parts must form an array')
}

function parse(text: string, name: string): unknown {
  try {
    return JSON.parse(text)
  } catch {
    throw invalid(`${name} is not JSON`)
  }
}

function invalid(reason: string): StreamError {
  return new StreamError('ERR_STREAM_FRAME', `Invalid stream frame: ${reason}`)
}
