import type { UIMessageChunk } from 'ai'
import { sleep } from '../../shared/base/clock.ts'
import { chunkOf, identifier, joinDeltas } from '../../shared/protocol/answers/chunks.ts'
import { cancellation, disconnection, hasCode } from '../../shared/protocol/answers/errors.ts'
import type { Turn } from './turn.ts'

/** SDK 6 renders each chunk synchronously, and React fails at 50 renders in a row if an effect sets state. */
const CHUNKS_PER_TASK = 16

/** The content of an answer. */
export interface Source {
  /** The id of an answer that does not begin with one. */
  readonly defaultId: string
  /** Chunks that precede the stream. */
  readonly head?: readonly UIMessageChunk[] | undefined
  readonly stream?: ((signal: AbortSignal) => AsyncIterable<unknown>) | undefined
  /** Replaces a chunk of the head or the stream. */
  readonly translate?: ((chunk: UIMessageChunk) => UIMessageChunk[]) | undefined
  /** Called when the SDK has applied the chunks so far, before the page is painted. */
  readonly applied?: (() => void) | undefined
  /** Completes the answer without its stream, or throws. */
  readonly recover?: ((error: unknown, signal: AbortSignal) => Promise<void>) | undefined
}

/** Adapts an answer to `useChat`. */
export function answerOf(
  source: Source,
  turn: Turn,
  signal: AbortSignal | undefined,
): ReadableStream<UIMessageChunk> {
  const reading = new AbortController()
  const chunks = chunksOf(source, turn, reading.signal)
  let controller: ReadableStreamDefaultController<UIMessageChunk>
  const abort = (): void => fail(signal?.reason)
  const leave = turn.add(() => fail(cancellation()))
  turn.isInterrupted = true

  function release(): void {
    signal?.removeEventListener('abort', abort)
    reading.abort()
    leave()
  }

  function fail(error: unknown): void {
    release()
    controller.error(error)
  }

  async function pull(): Promise<void> {
    const { done, value } = await chunks.next()
    if (reading.signal.aborted) return
    if (!done) return controller.enqueue(value)
    turn.isInterrupted = false
    release()
    controller.close()
  }

  return new ReadableStream(
    {
      start(started) {
        controller = started
        if (signal?.aborted) abort()
        else signal?.addEventListener('abort', abort)
      },
      pull: () => pull().catch(fail),
      cancel: release,
    },
    // Without a queue, a pull shows that the SDK has applied the previous chunk.
    { highWaterMark: 0 },
  )
}

async function* chunksOf(
  source: Source,
  turn: Turn,
  signal: AbortSignal,
): AsyncGenerator<UIMessageChunk, undefined> {
  const withId = identifier(source.defaultId)
  try {
    for await (const batch of batchesOf(source, signal)) {
      if (batch.some(({ type }) => type === 'abort')) turn.isCancelled = true
      const chunks = joinDeltas(batch)
        .flatMap(withId)
        .flatMap((chunk) => source.translate?.(chunk) ?? chunk)
      for (const [at, chunk] of chunks.entries()) {
        // The SDK reads no further after an error.
        if (chunk.type === 'error') source.applied?.()
        // The flag is the only way to keep a call from `onToolCall`.
        const isWithheld = turn.isCancelled && chunk.type === 'tool-input-available'
        yield isWithheld ? { ...chunk, providerExecuted: true } : chunk
        if ((at + 1) % CHUNKS_PER_TASK > 0) continue
        source.applied?.()
        await sleep(0)
      }
      source.applied?.()
    }
  } catch (error) {
    // A cancelled answer is recovered too, because its text so far is stored.
    await recovered(source, error, signal).catch((failure: unknown) => {
      if (!turn.isCancelled) throw failure
    })
  }
  if (turn.isCancelled) throw cancellation()
}

async function recovered({ recover }: Source, error: unknown, signal: AbortSignal): Promise<void> {
  if (hasCode(error, 'ERR_STREAM_OFFLINE')) throw disconnection(error.message)
  if (!recover) throw error
  await recover(error, signal)
}

/** Reads ahead, and yields the chunks that arrive together. An error follows the chunks before it. */
async function* batchesOf(
  { head = [], stream }: Source,
  signal: AbortSignal,
): AsyncGenerator<UIMessageChunk[], undefined> {
  const pending = [...head]
  let ending: { readonly error?: unknown } | undefined
  let wake: (() => void) | undefined

  async function read(): Promise<void> {
    try {
      for await (const value of stream?.(signal) ?? []) {
        pending.push(chunkOf(value))
        wake?.()
      }
      ending = {}
    } catch (error) {
      const isCancelled = hasCode(error, 'ERR_STREAM_ABORTED')
      if (isCancelled) pending.push({ type: 'abort' })
      ending = isCancelled ? {} : { error }
    }
    wake?.()
  }

  void read()
  for (;;) {
    if (pending.length > 0) {
      await sleep(0)
      yield pending.splice(0)
    } else if (!ending) await new Promise<void>((resolve) => (wake = resolve))
    else if ('error' in ending) throw ending.error
    else return
  }
}
