import type { RespcastError } from '../errors.ts'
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
  /** Default `drop-oldest`. */
  readonly overflow?: OverflowPolicy
}

type Result<Data> = IteratorResult<Message<Data>, undefined>

/** Bounded queue between arriving messages and an iterator. */
export class MessageBuffer<Data> {
  readonly #limits: Required<BufferOptions>
  #messages: Message<Data>[] = []
  #bytes = 0
  /** Iterators that found nothing. */
  readonly #waiting: ((result: Promise<Result<Data>>) => void)[] = []
  #ended = false
  #error: RespcastError | undefined

  constructor(options: BufferOptions = {}) {
    this.#limits = { messages: 1000, bytes: 8_388_608, overflow: 'drop-oldest', ...options }
  }

  /**
   * Hands a message to a waiting iterator, or buffers it.
   *
   * @returns How many messages were dropped; undefined if the policy is to end.
   */
  push(message: Message<Data>): number | undefined {
    const { overflow } = this.#limits
    let dropped = 0
    while (this.#messages.length > 0 && !this.#fits(message)) {
      if (overflow === 'end') return undefined
      dropped++
      if (overflow === 'drop-newest') return dropped
      this.#shift()
    }
    this.#messages.push(message)
    this.#bytes += message.payload.length
    this.#waiting.shift()?.(this.next())
    return dropped
  }

  /** The next message, as soon as there is one. @throws {RespcastError} What `end` was given. */
  async next(): Promise<Result<Data>> {
    const value = this.#shift()
    if (value) return { done: false, value }
    if (this.#error) throw this.#error
    if (this.#ended) return { done: true, value }
    return new Promise((resolve) => this.#waiting.push(resolve))
  }

  /** Drops the buffered messages. */
  clear(): void {
    this.#messages = []
    this.#bytes = 0
  }

  /** Ends iterators, or makes them throw the error. With an error, buffered messages are still delivered first. */
  end(error?: RespcastError): void {
    this.#ended = true
    this.#error = error
    if (!error) this.clear()
    for (const resolve of this.#waiting.splice(0)) resolve(this.next())
  }

  #fits({ payload }: Message<Data>): boolean {
    const { messages, bytes } = this.#limits
    return this.#messages.length < messages && this.#bytes + payload.length <= bytes
  }

  #shift(): Message<Data> | undefined {
    const message = this.#messages.shift()
    if (message) this.#bytes -= message.payload.length
    return message
  }
}
