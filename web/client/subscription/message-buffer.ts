import type { Position } from '../../../shared/protocol/position.ts'
import type { RespcastError } from '../errors.ts'
import { checkNumbers } from '../number-options.ts'
import type { Message } from '../types.ts'

/**
 * Policy for a message that does not fit: drop the oldest ones (`drop-oldest`), drop the new one
 * (`drop-newest`), or end the subscription with an `OverflowError` (`end`).
 */
export type OverflowPolicy = 'drop-oldest' | 'drop-newest' | 'end'

/** Limits of the buffer of an iterator. */
export interface BufferOptions {
  /** Default 1000. */
  readonly messages?: number
  /** Bytes of payload; default 8 MiB. One message always fits. */
  readonly bytes?: number
  /**
   * By default a subscription that follows a history falls behind, and reads the rest from the history once its loop has emptied the
   * buffer. Others, and those with `latest` or a buffer of one message, use `drop-oldest`.
   */
  readonly overflow?: OverflowPolicy
}

/** A message that the application has not taken yet. */
export interface Waiting {
  readonly message: Message<unknown>
  /** The position to resume from after it, if the channel is followed. */
  readonly position: Position | undefined
}

type Result = IteratorResult<Message<unknown>, undefined>

/** Bounded queue between arriving messages and an iterator. */
export class MessageBuffer {
  readonly #limits: Required<BufferOptions>
  readonly #emptied: () => void
  #items: Waiting[] = []
  #bytes = 0
  /** Iterators that found nothing. */
  readonly #waiting: ((result: Promise<Result>) => void)[] = []
  #ended = false
  #error: RespcastError | undefined

  /** @param emptied Called when an iterator has taken the last message. */
  constructor(options: BufferOptions | undefined, emptied: () => void) {
    checkNumbers(options, 'messages', 'bytes')
    const { messages = 1000, bytes = 8_388_608, overflow = 'drop-oldest' } = options ?? {}
    this.#limits = { messages, bytes, overflow }
    this.#emptied = emptied
  }

  get first(): Waiting | undefined {
    return this.#items[0]
  }

  get length(): number {
    return this.#items.length
  }

  /** The number of further messages within the limits, which is at least one while it is empty. */
  get room(): number {
    const { messages, bytes } = this.#limits
    const { length } = this.#items
    if (length === 0) return Math.max(1, messages)
    return this.#bytes < bytes ? messages - length : 0
  }

  /**
   * Hands a message to a waiting iterator, or buffers it.
   *
   * @param mayDrop False if the caller heeds {@link room}.
   * @returns The messages that were dropped; undefined if the policy is to end.
   */
  push(item: Waiting, mayDrop: boolean): Waiting[] | undefined {
    const { overflow } = this.#limits
    const dropped: Waiting[] = []
    const isOver = (): boolean => mayDrop && this.#items.length > 0 && !this.#fits(item)
    while (isOver()) {
      if (overflow === 'end') return undefined
      if (overflow === 'drop-newest') return [item]
      dropped.push(this.shift() as Waiting)
    }
    this.#items.push(item)
    this.#bytes += item.message.payload.length
    this.#waiting.shift()?.(this.next())
    return dropped
  }

  /** The next message, as soon as there is one. @throws {RespcastError} What `end` was given. */
  async next(): Promise<Result> {
    const item = this.shift()
    if (item && this.#items.length === 0) this.#emptied()
    if (item) return { done: false, value: item.message }
    if (this.#error) throw this.#error
    if (this.#ended) return { done: true, value: undefined }
    return new Promise((resolve) => this.#waiting.push(resolve))
  }

  /** Ends iterators, or makes them throw the error. With an error, buffered messages are still delivered first. */
  end(error?: RespcastError): void {
    this.#ended = true
    this.#error = error
    if (!error) this.#items = []
    for (const resolve of this.#waiting.splice(0)) resolve(this.next())
  }

  #fits({ message }: Waiting): boolean {
    const { messages, bytes } = this.#limits
    return this.#items.length < messages && this.#bytes + message.payload.length <= bytes
  }

  shift(): Waiting | undefined {
    const item = this.#items.shift()
    if (item) this.#bytes -= item.message.payload.length
    return item
  }
}
