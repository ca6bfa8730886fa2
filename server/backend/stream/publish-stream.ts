import { rawOf } from '../raw-backend.ts'
import { wellFormed } from '../../../shared/base/bytes.ts'
import { after } from '../../../shared/base/clock.ts'
import { boundTo } from '../../../shared/base/options.ts'
import { Batcher } from './batcher.ts'
import type { Outcome } from './batcher.ts'
import { FrameWriter } from './frame-writer.ts'
import type { Ending } from '../../../shared/protocol/stream/frame.ts'
import type { StreamHandle } from '../../../shared/protocol/stream/handle.ts'
import { Retention } from './retention.ts'
import { checkSignal } from '../../../shared/protocol/stream/signal.ts'
import { readerOf } from './source.ts'
import type { StreamSource } from './source.ts'
import { isOverHttp, takePosition, UNKNOWN_TARGET } from './target.ts'
import type { StreamTarget } from './target.ts'

/** Options of {@link publishStream}. */
export interface PublishStreamOptions {
  /** Cancels the source. Readers get the chunks so far, and then `ERR_STREAM_ABORTED`. */
  readonly signal?: AbortSignal | undefined
  /** A connection to Respcast for the position and the history, if the target is its upstream. */
  readonly gateway?: StreamTarget | undefined
  /** Sends a chunk over 60 KB in parts, each of which counts against the history rule's `count`. Default: only through `respcast/backend`. */
  readonly split?: boolean | undefined
  /** Returns the text that readers get when the source throws. By default they learn nothing about the error. */
  readonly errorMessage?: ((error: unknown) => string) | undefined
}

/** A stream that is being published. As JSON it is `{ channel, position }`. */
export interface PublishedStream extends StreamHandle {
  /**
   * Resolves when the end frame is published. Rejects with the source's error, the signal's reason, or a `StreamError`. If you never
   * read this property, a failure is logged to the console.
   */
  readonly done: Promise<void>
}

/**
 * Publishes chunks in the background, on a channel with a `history` rule. Any failure cancels the source.
 *
 * @returns The handle for `readStream`. It does not wait for a chunk.
 * @throws {StreamError} `ERR_STREAM_NO_HISTORY` or `ERR_STREAM_PUBLISH`.
 *
 * @example
 * response.json(await publishStream(redis, `answer:${user}:${randomUUID()}`, chunks))
 */
export async function publishStream(
  given: StreamTarget | { readonly raw: StreamTarget },
  channel: string,
  chunks: StreamSource,
  options: PublishStreamOptions = {},
): Promise<PublishedStream> {
  const target = rawOf(given)
  const { signal, gateway = target } = options
  const errorMessage = boundTo(options, options.errorMessage)
  if (typeof target?.publish !== 'function') throw new TypeError(UNKNOWN_TARGET)
  if (typeof channel !== 'string' || channel === '')
    throw new TypeError('channel must be a non-empty string')
  wellFormed(channel, 'channel')
  if (errorMessage !== undefined && typeof errorMessage !== 'function')
    throw new TypeError('errorMessage must be a function')
  checkSignal(signal)
  const batcher = new Batcher(readerOf(chunks))
  const abort = (): void => batcher.stop({ kind: 'aborted', reason: signal?.reason })
  signal?.addEventListener('abort', abort)

  function fail(reason: unknown): never {
    signal?.removeEventListener('abort', abort)
    batcher.stop({ kind: 'failed', reason })
    throw reason
  }

  async function sendAll(): Promise<void> {
    void batcher.fill()
    for (;;) {
      const { chunks: batch, outcome } = await batcher.take()
      const ending = outcome && endingOf(outcome, errorMessage)
      await writer.write(batch, ending)
      if (outcome?.kind === 'finished') break
      if (outcome) throw outcome.reason
    }
    signal?.removeEventListener('abort', abort)
    await retention.report()
  }

  const position = await takePosition(gateway, channel, signal).catch(fail)
  const retention = new Retention(gateway, { channel, position })
  const writer = new FrameWriter(target, channel, retention, options.split ?? isOverHttp(target))
  await writer.start(position).catch(fail)
  return withDone({ channel, position }, sendAll().catch(fail), signal)
}

function endingOf(outcome: Outcome, errorMessage: PublishStreamOptions['errorMessage']): Ending {
  if (outcome.kind === 'finished') return { end: true }
  if (outcome.kind === 'aborted') return { error: 'The stream was cancelled', aborted: true }
  try {
    const text = errorMessage?.(outcome.reason)
    if (typeof text === 'string') return { error: text }
  } catch (error) {
    console.error('The errorMessage function of a stream failed:', error)
  }
  return { error: 'The producer of the stream failed' }
}

/** Adds `done` as a non-enumerable property. An ignored failure must neither crash the process nor go unreported. */
function withDone(
  handle: StreamHandle,
  done: Promise<void>,
  signal: AbortSignal | undefined,
): PublishedStream {
  let isObserved = false
  done.catch((error: unknown) => {
    if (signal?.aborted) return
    // Deferred, because a source can fail before the caller has the handle.
    after(0, () => {
      if (!isObserved)
        console.error('The stream on %s failed:', JSON.stringify(handle.channel), error)
    })
  })
  const get = (): Promise<void> => {
    isObserved = true
    return done
  }
  return Object.defineProperty(handle, 'done', { get }) as PublishedStream
}
