import { comparePositions, parsePosition } from '../../../shared/protocol/position.ts'
import { StreamError } from '../../../shared/protocol/stream/error.ts'
import type { StreamHandle } from '../../../shared/protocol/stream/handle.ts'
import { monotonicMs, sleep } from '../../../shared/base/clock.ts'
import { CHECK_MS, hasLostAfter, peekNewest, peekPosition } from './target.ts'
import type { StreamTarget } from './target.ts'

/** Large chunks within this span must fit the history together, because a live reader may still be loading the first. */
const BURST_MS = 15_000
/** A stream of shorter frames, such as plain text, is spared the round trip of a check. */
const CHECKED_LENGTH = 1024
const RECHECK_MS = 20

/** Finds out whether the history kept a stream. A publish succeeds even if the channel's rule drops the message. */
export class Retention {
  readonly #gateway: StreamTarget
  readonly #handle: StreamHandle
  #burst: { readonly position: string | undefined; readonly endMs: number } | undefined
  #hasLostChunk = false
  #needsCheck = false
  #lastFrame = ''

  constructor(gateway: StreamTarget, handle: StreamHandle) {
    this.#gateway = gateway
    this.#handle = handle
  }

  sent(frame: string): void {
    this.#lastFrame = frame
    this.#needsCheck ||= frame.length > CHECKED_LENGTH
  }

  /** Notes whether a large chunk is kept. @param send Publishes it, and then a heartbeat. */
  async watch(send: () => Promise<void>): Promise<void> {
    if (this.#hasLostChunk) return send()
    if (!this.#burst || monotonicMs() > this.#burst.endMs) {
      const position = await peekPosition(this.#gateway, this.#handle.channel)
      this.#burst = { position, endMs: monotonicMs() + BURST_MS }
    }
    await send()
    const { position } = this.#burst
    if (position) this.#hasLostChunk = await this.#hasLostAfter(position)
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
    if (this.#needsCheck && (await this.#hasLostAfter(this.#handle.position))) {
      console.warn(
        `${stream} outgrew the bytes, count or age of its history rule, so readers may have failed, and new ones will`,
      )
    }
  }

  /** Gateways record a frame after its publish has returned, so "nothing lost" holds only once the last frame is recorded. */
  async #hasLostAfter(position: string): Promise<boolean> {
    const { channel } = this.#handle
    for (const endMs = monotonicMs() + CHECK_MS; ; await sleep(RECHECK_MS)) {
      const isPending = await this.#isLastFramePending()
      if (await hasLostAfter(this.#gateway, { channel, position })) return true
      if (!isPending || monotonicMs() > endMs) return false
    }
  }

  async #isLastFramePending(): Promise<boolean> {
    const frame = this.#lastFrame
    const newest = await peekNewest(this.#gateway, this.#handle.channel)
    if (!newest) return newest === null
    const idField = frame.slice(0, frame.indexOf(','))
    if (newest.payload.startsWith(idField)) return newest.payload !== frame
    // Another publisher's message can hide the frame for good, unless it precedes the stream.
    const [at, start] = [parsePosition(newest.position), parsePosition(this.#handle.position)]
    return at !== undefined && start !== undefined && comparePositions(at, start) <= 0
  }
}
