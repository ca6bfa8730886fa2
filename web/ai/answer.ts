import type { UIMessageChunk } from 'ai'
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
): ReadableStream<UIMessageChunk> {
  const reader = chunks.getReader()
  let messageId: string | undefined

  function withId(chunk: UIMessageChunk): UIMessageChunk[] {
    if (chunk.type === 'start')
      return [{ ...chunk, messageId: (messageId ??= chunk.messageId ?? defaultId) }]
    const isOutsideMessage = chunk.type === 'error' || ('transient' in chunk && chunk.transient)
    if (messageId !== undefined || isOutsideMessage) return [chunk]
    return [...withId({ type: 'start' }), chunk]
  }

  const source: UnderlyingDefaultSource<UIMessageChunk> = {
    async pull(controller) {
      try {
        const { done, value } = await reader.read()
        if (done) return controller.close()
        for (const chunk of withId(chunkOf(value))) controller.enqueue(chunk)
      } catch (error) {
        reader.cancel().catch(() => undefined)
        if (!(error instanceof StreamError && error.code === 'ERR_STREAM_ABORTED')) throw error
        // The SDK's own way to end a cancelled answer.
        controller.enqueue({ type: 'abort' })
        controller.close()
      }
    },
    cancel: (reason) => reader.cancel(reason),
  }
  // No read-ahead, because an error discards the queue.
  return new ReadableStream(source, { highWaterMark: 0 })
}

function chunkOf(value: unknown): UIMessageChunk {
  const { type, delta } = (value ?? {}) as Record<string, unknown>
  // The deltas of `fullStream` have `text` instead, and would be shown as "undefined".
  const isDelta = type === 'text-delta' || type === 'reasoning-delta'
  if (typeof type === 'string' && (!isDelta || typeof delta === 'string'))
    return value as UIMessageChunk
  throw new StreamError(
    'ERR_STREAM_FRAME',
    'useChat needs UI message chunks: publish the result of toUIMessageStream()',
  )
}
