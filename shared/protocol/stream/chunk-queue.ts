/** A `ReadableStream` that `for await` can read in every browser. */
export type ChunkStream<Chunk> = ReadableStream<Chunk> & AsyncIterable<Chunk>

/** Feeds a `ReadableStream`. Unlike a bare controller, it delivers the queued chunks before an error. */
export class ChunkQueue<Chunk> {
  readonly stream: ChunkStream<Chunk>
  readonly #batches: (readonly Chunk[])[] = []
  #ending: Error | 'end' | undefined
  #wake: (() => void) | undefined

  /**
   * @param signal Fails the stream at once, even if chunks are queued.
   * @param released Called when the consumer needs no more chunks.
   */
  constructor(signal: AbortSignal | undefined, released: () => void) {
    let abort: () => void
    const release = (): void => {
      signal?.removeEventListener('abort', abort)
      released()
    }
    const stream = new ReadableStream<Chunk>({
      start(controller) {
        abort = () => {
          release()
          controller.error(signal?.reason)
        }
        if (signal?.aborted) abort()
        else signal?.addEventListener('abort', abort)
      },
      // Called only while the controller's own queue is empty.
      pull: async (controller) => {
        if (this.#batches.length === 0 && !this.#ending)
          await new Promise<void>((resolve) => (this.#wake = resolve))
        const batch = this.#batches.shift()
        if (batch) return batch.forEach((chunk) => controller.enqueue(chunk))
        release()
        if (this.#ending === 'end') controller.close()
        else controller.error(this.#ending)
      },
      cancel: release,
    }) as ChunkStream<Chunk>
    // The streams of older Safari versions are not iterable.
    stream[Symbol.asyncIterator] ??= () => iterate(stream)
    this.stream = stream
  }

  push(chunks: readonly Chunk[]): void {
    if (chunks.length === 0) return
    this.#batches.push(chunks)
    this.#wake?.()
  }

  /** Ends the stream after the queued chunks. The first call counts. */
  end(error: Error | undefined): void {
    this.#ending ??= error ?? 'end'
    this.#wake?.()
  }
}

async function* iterate<Chunk>(stream: ReadableStream<Chunk>): AsyncGenerator<Chunk, undefined> {
  const reader = stream.getReader()
  try {
    for (let next = await reader.read(); !next.done; next = await reader.read()) yield next.value
  } finally {
    await reader.cancel()
  }
}
