import { digestOf } from './codec.ts'

/** A note that other messages have overtaken is dropped at this age. Its own message was then rejected or lost. */
const OVERTAKEN_MS = 1_000
const MAX_NOTES = 1_000

/**
 * The senders of messages that a recorder is about to hear. A note normally comes directly before its message. But a deposed cluster
 * master still accepts both, and the bus carries them separately, so other messages can come between them.
 */
export class SenderNotes {
  /** By digest, oldest first. */
  readonly #notes = new Map<string, { readonly sender: string; readonly atMs: number }>()

  add(digest: string, sender: string, atMs: number): void {
    this.#notes.delete(digest)
    this.#notes.set(digest, { sender, atMs })
    const [oldest = digest] = this.#notes.keys()
    if (this.#notes.size > MAX_NOTES) this.#notes.delete(oldest)
  }

  /** The sender of a message (byte strings). Each note serves one message. */
  take(channel: string, payload: string, nowMs: number): string | undefined {
    if (this.#notes.size === 0) return undefined
    const digest = digestOf(channel, payload)
    const sender = this.#notes.get(digest)?.sender
    this.#notes.delete(digest)
    for (const [other, { atMs }] of this.#notes) {
      if (nowMs - atMs < OVERTAKEN_MS) break
      this.#notes.delete(other)
    }
    return sender
  }
}
