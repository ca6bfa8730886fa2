/** A message that a recorder has heard. Texts are byte strings. */
export interface Heard {
  readonly channel: string
  /** Index of its rule. */
  readonly rule: number
  /** Empty if the message is too large to keep. */
  readonly body: string
  /** Monotonic milliseconds. */
  readonly atMs: number
}

/** APPEND takes a message as its channel, rule and body. */
export const MESSAGE_ARGUMENTS = 3

/** Keeps a short queue from being copied at every removal. */
const SPARE_SLOTS = 256

/** What an unwritten message counts against a recorder's memory. */
export function bytesOf({ channel, body }: Pick<Heard, 'channel' | 'body'>): number {
  return channel.length + body.length + 128
}

/**
 * Unwritten messages, oldest first, as the arguments of APPEND. It keeps no object for each, and clears their slots, so that the
 * garbage collector does not promote them to the old generation.
 */
export class AppendQueue {
  bytes = 0
  #args: string[] = []
  #times: number[] = []
  /** Removing from the front of an array would move the whole backlog. */
  #start = 0

  get size(): number {
    return this.#times.length - this.#start
  }

  /** When the oldest message was heard. */
  get oldestMs(): number | undefined {
    return this.#times[this.#start]
  }

  get messages(): Heard[] {
    return this.#times.slice(this.#start).map((atMs, index) => {
      const [channel = '', rule, body = ''] = this.batch(index, 1, Infinity)
      return { channel, rule: Number(rule), body, atMs }
    })
  }

  push(message: Heard): void {
    this.#args.push(message.channel, String(message.rule), message.body)
    this.#times.push(message.atMs)
    this.bytes += bytesOf(message)
  }

  /** The arguments of consecutive messages from an index on. The last one may exceed `maxBytes`. */
  batch(index: number, maxCount: number, maxBytes: number): string[] {
    const args = this.#args
    const start = (this.#start + index) * MESSAGE_ARGUMENTS
    const limit = Math.min(args.length, start + maxCount * MESSAGE_ARGUMENTS)
    const batch: string[] = []
    for (let at = start, bytes = 0; at < limit && bytes < maxBytes; at += MESSAGE_ARGUMENTS) {
      const body = args[at + 2] as string
      batch.push(args[at] as string, args[at + 1] as string, body)
      bytes += body.length
    }
    return batch
  }

  /** Removes the oldest message. */
  shift(): void {
    const args = this.#args
    const at = this.#start++ * MESSAGE_ARGUMENTS
    this.bytes -= bytesOf({ channel: args[at] as string, body: args[at + 2] as string })
    args[at] = args[at + 2] = ''
    if (this.#start < this.size + SPARE_SLOTS) return
    this.#args = args.splice(at + MESSAGE_ARGUMENTS)
    this.#times = this.#times.slice(this.#start)
    this.#start = 0
  }
}
