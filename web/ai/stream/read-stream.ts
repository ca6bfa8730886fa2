import { MAX_DELAY_MS } from '../../client/browser-environment.ts'
import { ChunkQueue } from '../../../shared/protocol/stream/chunk-queue.ts'
import type { ChunkStream } from '../../../shared/protocol/stream/chunk-queue.ts'
import { missingRule, StreamError } from '../../../shared/protocol/stream/error.ts'
import { FrameSequence } from './frame-sequence.ts'
import { decodeFrame } from '../../../shared/protocol/stream/frame.ts'
import { handleOf } from '../../../shared/protocol/stream/handle.ts'
import type { StreamHandle } from '../../../shared/protocol/stream/handle.ts'
import { KeptMessages } from './kept-messages.ts'
import type { StreamClient } from './kept-messages.ts'
import { checkSignal } from '../../../shared/protocol/stream/signal.ts'
import { Watchdog } from './watchdog.ts'

/** Options of {@link readStream}. */
export interface ReadStreamOptions {
  /** Stops reading, with the signal's reason as the error. The producer continues. */
  readonly signal?: AbortSignal | undefined
  /** Milliseconds without a frame until `ERR_STREAM_TIMEOUT`. Default 15,000; producers send a heartbeat every 5,000. */
  readonly timeoutMs?: number | undefined
  /** Further milliseconds until `ERR_STREAM_OFFLINE`, if the server cannot be reached by then. Default 45,000. */
  readonly offlineMs?: number | undefined
}

/**
 * Reads a stream from its start: every chunk once and in order, across reconnects. It then closes, or fails with a `StreamError`.
 *
 * @typeParam Chunk The type of the chunks. It is not checked.
 * @throws {StreamError} `ERR_STREAM_HANDLE`
 *
 * @example
 * for await (const chunk of readStream(client, handle)) show(chunk)
 */
export function readStream<Chunk = unknown>(
  client: StreamClient,
  handle: StreamHandle,
  { signal, timeoutMs = 15_000, offlineMs = 45_000 }: ReadStreamOptions = {},
): ChunkStream<Chunk> {
  if (typeof client?.subscribe !== 'function' || !client.state)
    throw new TypeError('readStream needs the client that connect() returns')
  checkSignal(signal)
  const { channel, position } = handleOf(handle)
  const sequence = new FrameSequence(position)
  const reading = new AbortController()
  /** No frame has followed the last gap, so that may have taken the last ones. */
  let mayLackEnd = false
  /** A reader that begins with a gap gets no chunk until the replay shows that the stream is intact. */
  let held: (readonly Chunk[])[] | undefined
  const watchdog = new Watchdog({
    timeoutMs: delayOf('timeoutMs', timeoutMs),
    offlineMs: delayOf('offlineMs', offlineMs),
    isCurrent: () => messages.isCurrent(),
    expired(cause) {
      if (cause === 'offline')
        end(new StreamError('ERR_STREAM_OFFLINE', 'The server of the stream cannot be reached'))
      else if (!sequence.hasStarted || mayLackEnd) end(sequence.lost())
      else end(new StreamError('ERR_STREAM_TIMEOUT', `The producer was silent for ${timeoutMs} ms`))
    },
  })

  function end(error?: Error): void {
    const isExpired = held && error instanceof StreamError && error.code === 'ERR_STREAM_GAP'
    if (!isExpired) release()
    queue.end(isExpired ? sequence.lost(false) : error)
    reading.abort()
  }

  function release(): void {
    if (held) queue.push(held.flat())
    held = undefined
  }

  function receive(text: string): void {
    try {
      const frame = decodeFrame(text)
      if (!sequence.accept(frame)) return
      mayLackEnd = false
      watchdog.reset()
      const target = held ?? queue
      target.push(sequence.chunksOf(frame) as readonly Chunk[])
      if (frame.error !== undefined)
        end(
          new StreamError(frame.aborted ? 'ERR_STREAM_ABORTED' : 'ERR_STREAM_FAILED', frame.error),
        )
      else if (frame.end) end()
    } catch (error) {
      end(error as Error)
    }
  }

  function checkClient(): void {
    const { state } = client
    if (state.status === 'closed')
      end(new StreamError('ERR_STREAM_CLOSED', 'The client was closed'))
    if (state.status === 'denied') end(denied(state.cause.text || state.cause.name))
  }

  const removeListener = client.on('state', ({ status }) => {
    if (status === 'online') watchdog.connected()
    checkClient()
  })
  watchdog.reset()
  reading.signal.addEventListener('abort', () => {
    removeListener()
    watchdog.stop()
  })
  const queue = new ChunkQueue<Chunk>(signal, () => reading.abort())
  checkClient()
  const messages = new KeptMessages(client, { channel, position }, reading.signal, {
    message: receive,
    gap() {
      if (!sequence.hasStarted) held = []
    },
    replayed(isTruncated) {
      if (!sequence.hasStarted || (isTruncated && !sequence.isShared)) return end(sequence.lost())
      mayLackEnd = true
      release()
    },
    unreadable: () => end(sequence.lost()),
    denied: (code, message) =>
      end(code === 'NOHISTORY' ? missingRule(channel) : denied(`${channel}: ${message}`, channel)),
  })
  return queue.stream
}

function denied(reason: string, channel?: string): StreamError {
  return new StreamError('ERR_STREAM_DENIED', `Cannot read the stream: ${reason}`, { channel })
}

function delayOf(name: string, value: number): number {
  if (typeof value === 'number' && value > 0) return Math.min(value, MAX_DELAY_MS)
  throw new TypeError(`${name} must be a positive number of milliseconds`)
}
