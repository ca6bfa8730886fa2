import type { RespValue } from '../../../shared/protocol/resp/types.ts'

/** Takes the reply of one command. */
export interface Reply {
  answered(value: RespValue): void
  /** No reply will come. @param wasSent The node may have executed the command. */
  lost(wasSent: boolean): void
}

/** A reply that is taken if it comes. */
export function onAnswer(answered: Reply['answered']): Reply {
  return { answered, lost: () => {} }
}

/** The reply of what `send` sends; undefined if it is lost. */
export function replyOf(send: (reply: Reply) => void): Promise<RespValue | undefined> {
  return new Promise((resolve) => send({ answered: resolve, lost: () => resolve(undefined) }))
}

export const NO_REPLY = onAnswer(() => {})

/** Taken replies are dropped from the front of the array in steps of this size. */
const TRIM_AT = 1_024

/** The replies that a connection owes, oldest first. */
export class ReplyQueue {
  #replies: (Reply | undefined)[] = []
  #first = 0
  /** The end of those whose commands were handed to the operating system. */
  #sent = 0

  get isEmpty(): boolean {
    return this.#first === this.#replies.length
  }

  push(reply: Reply): void {
    this.#replies.push(reply)
  }

  markSent(): void {
    this.#sent = this.#replies.length
  }

  shift(): Reply | undefined {
    const reply = this.#replies[this.#first]
    if (reply === undefined) return undefined
    this.#replies[this.#first++] = undefined
    if (this.#first >= TRIM_AT) {
      this.#replies = this.#replies.slice(this.#first)
      this.#sent -= this.#first
      this.#first = 0
    }
    return reply
  }

  *[Symbol.iterator](): IterableIterator<Reply> {
    for (let at = this.#first; at < this.#replies.length; at++) yield this.#replies[at] as Reply
  }

  loseAll(): void {
    const [replies, first, sent] = [this.#replies, this.#first, this.#sent]
    this.#replies = []
    this.#first = this.#sent = 0
    for (let at = first; at < replies.length; at++) replies[at]?.lost(at < sent)
  }
}
