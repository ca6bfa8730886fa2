import { StreamError } from '../../../shared/protocol/stream/error.ts'
import { decodeParts } from '../../../shared/protocol/stream/frame.ts'
import type { Frame } from '../../../shared/protocol/stream/frame.ts'

/** Picks the frames of one stream from the messages of its channel, each once. */
export class FrameSequence {
  /** The channel has had a frame of another stream. */
  isShared = false
  readonly #position: string
  #id: string | undefined
  #next = 0
  #parts: string[] = []

  /** @param position That of the handle. */
  constructor(position: string) {
    this.#position = position
  }

  get hasStarted(): boolean {
    return this.#id !== undefined
  }

  /** Reports whether a frame is the next one, and not a repeat or part of another stream. @throws {StreamError} */
  accept({ id, seq, start }: Frame): boolean {
    if (start === this.#position && (this.#id ??= id) !== id) {
      throw new StreamError(
        'ERR_STREAM_FRAME',
        'Two streams started at the same position of one channel. Give each stream its own channel',
      )
    }
    this.isShared ||= id !== this.#id
    if (id !== this.#id || seq < this.#next) return false
    if (seq > this.#next)
      throw new StreamError('ERR_STREAM_GAP', `Frame ${this.#next} of the stream was lost`)
    this.#next++
    return true
  }

  /** Returns the chunks that a frame completes. Call it once for each accepted frame. @throws {StreamError} */
  chunksOf({ chunks = [], part, more, end }: Frame): readonly unknown[] {
    if (part !== undefined) {
      this.#parts.push(part)
      if (!more) return decodeParts(this.#parts.splice(0).join(''))
    }
    if (this.#parts.length > 0 && (end || chunks.length > 0))
      throw new StreamError('ERR_STREAM_FRAME', 'A split chunk lacks its last part')
    return chunks
  }

  /** The error for frames that the history does not have. */
  lost(hasStarted = this.hasStarted): StreamError {
    const causes =
      'expired, outgrew the count or bytes of its history rule, or was lost in a restart'
    return hasStarted
      ? new StreamError('ERR_STREAM_GAP', `Part of the stream is missing: it ${causes}`)
      : new StreamError('ERR_STREAM_EXPIRED', `No stream starts at this handle: it ${causes}`)
  }
}
