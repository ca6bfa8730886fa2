import type { Position } from '../../../shared/protocol/position.ts'
import { isAfter } from './cursor.ts'
import type { Cursor } from './cursor.ts'
import { MessageBuffer } from './message-buffer.ts'
import type { BufferOptions, Waiting } from './message-buffer.ts'

interface BacklogParts {
  readonly options: BufferOptions | undefined
  readonly cursor: Cursor
  nowMs(): number
  /** A handler or listener takes the messages too, and a loop must not hold it up. */
  isShared(): boolean
  /** A loop has taken the last message. */
  emptied(): void
  /** @param total All that it has dropped so far. */
  dropped(total: number): void
  /** Reports a gap. @param earlierMs Extends its span. */
  missed(earlierMs?: number): void
}

/** The messages that wait for a subscription's `for await` loop. It reports a gap for those that it has to drop. */
export class Backlog {
  buffer: MessageBuffer
  isIterated = false
  dropped = 0
  readonly #parts: BacklogParts
  /** The last gap for dropped messages covers those up to here. */
  #droppedTo: Position | undefined
  /** For messages without a position: since when the buffer has not been empty, and how many have followed the gap that it has had since. */
  #episode: { readonly sinceMs: number; afterGap?: number; needsGap?: boolean } | undefined

  constructor(parts: BacklogParts) {
    this.#parts = parts
    this.buffer = this.#newBuffer()
  }

  /** The subscription may fall behind its channel instead of dropping messages. */
  get canWait(): boolean {
    const { cursor, options: { overflow, messages } = {} } = this.#parts
    return !this.#parts.isShared() && !cursor.isLatest && overflow === undefined && messages !== 1
  }

  /** Replaces a buffer that has ended. */
  reopen(): void {
    this.buffer = this.#newBuffer()
  }

  /** @returns False if the message does not fit, and the policy is to end the subscription. */
  keep(item: Waiting): boolean {
    const parts = this.#parts
    const dropped = this.buffer.push(item, !item.position || !this.canWait)
    if (!dropped) return false
    if (!item.position && !parts.options) this.#checkDrops(dropped.length)
    if (dropped.length === 0) return true
    parts.dropped((this.dropped += dropped.length))
    if (!parts.cursor.isLatest && isAfter(dropped.at(-1)?.position, this.#droppedTo)) {
      this.#droppedTo = parts.cursor.position
      parts.missed()
    }
    return true
  }

  /** The application has taken every message that has arrived. */
  drained(): void {
    const episode = this.#episode
    this.#episode = undefined
    if (episode?.needsGap) this.#parts.missed(this.#parts.nowMs() - episode.sinceMs)
  }

  #newBuffer(): MessageBuffer {
    return new MessageBuffer(this.#parts.options, () => this.#parts.emptied())
  }

  /** A loop gets a gap at its first drop. If a message from after that gap is dropped too, it gets another once it has caught up. */
  #checkDrops(count: number): void {
    const { length } = this.buffer
    if (length === 0) return
    const parts = this.#parts
    const episode = (this.#episode ??= { sinceMs: parts.nowMs() })
    if (episode.afterGap !== undefined)
      episode.needsGap ||= ++episode.afterGap > length && count > 0
    else if (count > 0) {
      episode.needsGap = !this.isIterated
      if (episode.needsGap) return
      episode.afterGap = 0
      parts.missed(parts.nowMs() - episode.sinceMs)
    }
  }
}
