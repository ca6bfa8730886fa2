import { encodeFrame } from '../../../shared/protocol/stream/frame.ts'
import type { Ending, Frame } from '../../../shared/protocol/stream/frame.ts'
import type { Retention } from './retention.ts'
import { sleep } from '../../../shared/base/clock.ts'
import { fitsFrame, partsOf } from './split.ts'
import { sendFrame } from './target.ts'
import type { StreamTarget } from './target.ts'

/** Publishes the numbered frames of one stream. Await each call, so that a retry cannot change their order. */
export class FrameWriter {
  readonly #target: StreamTarget
  readonly #channel: string
  readonly #retention: Retention
  readonly #splits: boolean
  readonly #id = Math.random().toString(36).slice(2, 10)
  #seq = 0

  constructor(target: StreamTarget, channel: string, retention: Retention, splits: boolean) {
    this.#target = target
    this.#channel = channel
    this.#retention = retention
    this.#splits = splits
  }

  start(position: string): Promise<unknown> {
    return this.#send({ start: position })
  }

  /** Publishes serialized chunks in as many frames as their size needs. */
  async write(chunks: readonly string[], ending?: Ending): Promise<void> {
    if (fitsFrame(chunks.join())) {
      await this.#send(ending, chunks)
    } else if (chunks.length > 1) {
      // A large chunk fills its batch, so it is the last.
      await this.write(chunks.slice(0, -1))
      await this.write(chunks.slice(-1), ending)
    } else {
      await this.#retention.watch(async () => {
        await (this.#splits ? this.#sendParts(`[${chunks.join()}]`) : this.#send(undefined, chunks))
        await this.#send(undefined)
      })
      if (ending) await this.#send(ending)
    }
  }

  async #sendParts(json: string): Promise<void> {
    for (const fields of partsOf(json)) {
      await this.#send(fields)
      // Lets an in-process server write to its readers before the history drops the part.
      await sleep(0)
    }
  }

  async #send(
    fields: Omit<Frame, 'id' | 'seq' | 'chunks'> | undefined,
    chunks?: readonly string[],
  ): Promise<void> {
    const frame = encodeFrame({ id: this.#id, seq: this.#seq++, ...fields }, chunks)
    this.#retention.sent(frame)
    await sendFrame(this.#target, this.#channel, frame)
  }
}
