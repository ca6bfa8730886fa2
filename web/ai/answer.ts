import type { UIMessageChunk } from 'ai'
import { ChunkQueue } from '../stream/chunk-queue.ts'
import { StreamError } from '../stream/index.ts'

/**
 * Adapts a stream to `useChat`, which shows one message for each `messageId` that it sees. A resume replays the whole answer, so the
 * answer must begin with an id that is the same in every replay, and keep it.
 *
 * @param defaultId The id of an answer that does not begin with one.
 */
export function answerOf(
  chunks: ReadableStream<unknown>,
  defaultId: string,
  signal: AbortSignal | undefined,
): ReadableStream<UIMessageChunk> {
  const reader = chunks.getReader()
  const queue = new ChunkQueue<UIMessageChunk>(signal, () => {
    // It rejects only with an error that `read` has reported.
    reader.cancel().catch(() => undefined)
  })
  const batch: UIMessageChunk[] = []
  let timer: ReturnType<typeof setTimeout> | undefined
  let messageId: string | undefined

  function withId(chunk: UIMessageChunk): UIMessageChunk[] {
    if (chunk.type === 'start')
      return [{ ...chunk, messageId: (messageId ??= chunk.messageId ?? defaultId) }]
    const isOutsideMessage = chunk.type === 'error' || ('transient' in chunk && chunk.transient)
    if (messageId !== undefined || isOutsideMessage) return [chunk]
    return [...withId({ type: 'start' }), chunk]
  }

  function flush(): void {
    clearTimeout(timer)
    queue.push(batch.splice(0))
  }

  function end(error?: Error): void {
    const isCancelled = error instanceof StreamError && error.code === 'ERR_STREAM_ABORTED'
    // The SDK's own way to end a cancelled answer.
    if (isCancelled) batch.push({ type: 'abort' })
    flush()
    queue.end(isCancelled ? undefined : error)
  }

  async function read(): Promise<void> {
    for (let next = await reader.read(); !next.done; next = await reader.read()) {
      if (batch.length === 0) timer = setTimeout(flush)
      for (const chunk of withId(chunkOf(next.value))) append(batch, chunk)
    }
  }

  read().then(() => end(), end)
  return queue.stream
}

/** Joins deltas that arrive together. `useChat` renders once for each chunk, which would make a replay slow. */
function append(batch: UIMessageChunk[], chunk: UIMessageChunk): void {
  const last = batch.at(-1)
  if (
    isDelta(chunk) &&
    last?.type === chunk.type &&
    last.id === chunk.id &&
    !chunk.providerMetadata
  )
    last.delta += chunk.delta
  else batch.push(chunk)
}

function isDelta(chunk: UIMessageChunk): chunk is Extract<UIMessageChunk, { delta: string }> {
  return chunk.type === 'text-delta' || chunk.type === 'reasoning-delta'
}

function chunkOf(value: unknown): UIMessageChunk {
  const chunk = value as UIMessageChunk | null
  // The deltas of `fullStream` have `text` instead, and would be shown as "undefined".
  if (typeof chunk?.type === 'string' && (!isDelta(chunk) || typeof chunk.delta === 'string'))
    return chunk
  throw new StreamError(
    'ERR_STREAM_FRAME',
    'useChat needs UI message chunks: publish the result of toUIMessageStream()',
  )
}
