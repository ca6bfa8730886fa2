import { StreamError } from './error.ts'
import type { StreamHandle } from './handle.ts'
import { hasLostAfter, peekPosition, untilRecorded } from './target.ts'
import type { StreamTarget } from './target.ts'

/** Large chunks within this span must fit the history together, because a live reader may still be loading the first. */
const BURST_MS = 15_000
/** A stream of shorter frames, such as plain text, is spared the round trip of a check. */
const CHECKED_LENGTH = 1024

/** Finds out whether the history kept a stream. A publish succeeds even if the channel's rule drops the message. */
export class Retention {
  readonly #gateway: StreamTarget
  readonly #handle: StreamHandle
  #burst: { readonly position: string | undefined; readonly endMs: number } | undefined
  #hasLostChunk = false
  #needsCheck = false

  constructor(gateway: StreamTarget, handle: StreamHandle) {
    this.#gateway = gateway
    this.#handle = handle
  }

  sent(frame: string): void {
    this.#needsCheck ||= frame.length > CHECKED_LENGTH
  }

  /** Notes whether a large chunk is kept. @param send Publishes it, and then a heartbeat, which it returns. */
  async watch(send: () => Promise<string>): Promise<void> {
    if (this.#hasLostChunk) return void (await send())
    const { channel } = this.#handle
    if (!this.#burst || performance.now() > this.#burst.endMs) {
      const position = await peekPosition(this.#gateway, channel)
      this.#burst = { position, endMs: performance.now() + BURST_MS }
    }
    await untilRecorded(this.#gateway, channel, await send())
    const { position } = this.#burst
    if (position) this.#hasLostChunk = await hasLostAfter(this.#gateway, { channel, position })
  }

  /** Called after the last frame, so that readers that kept up get the whole stream. @throws {StreamError} */
  async report(): Promise<void> {
    const stream = `The stream on ${JSON.stringify(this.#handle.channel)}`
    if (this.#hasLostChunk) {
      throw new StreamError(
        'ERR_STREAM_PUBLISH',
        `${stream} has chunks that are too large for its history rule, so late or slow readers fail. Raise the rule's bytes (up to 16mb) and count, or send a URL instead of the data`,
      )
    }
    // Not an error: a long stream for live readers may outgrow its rule by design.
    if (this.#needsCheck && (await hasLostAfter(this.#gateway, this.#handle))) {
      console.warn(
        `${stream} outgrew the bytes, count or age of its history rule, so readers may have failed, and new ones will`,
      )
    }
  }
}
