import type { UIMessageChunk } from 'ai'
import { StreamError } from '../stream/error.ts'

type Delta = Extract<UIMessageChunk, { type: `${string}-delta` }>

/** Validates a chunk. @throws {StreamError} `ERR_STREAM_FRAME` */
export function chunkOf(value: unknown): UIMessageChunk {
  const chunk = value as UIMessageChunk | null
  // The deltas of `fullStream` have other fields, and would be shown as "undefined".
  if (typeof chunk?.type === 'string' && (!isDelta(chunk) || typeof textOf(chunk) === 'string'))
    return chunk
  throw new StreamError(
    'ERR_STREAM_FRAME',
    'useChat needs UI message chunks: publish the result of toUIMessageStream()',
  )
}

/**
 * Makes an answer begin with an id, and keep it. `useChat` shows one message for each id that it sees, so every replay needs the same.
 *
 * @param defaultId The id of an answer that does not begin with one.
 */
export function identifier(defaultId: string): (chunk: UIMessageChunk) => UIMessageChunk[] {
  let messageId: string | undefined
  return function withId(chunk): UIMessageChunk[] {
    if (chunk.type === 'start')
      return [{ ...chunk, messageId: (messageId ??= chunk.messageId ?? defaultId) }]
    const isOutsideMessage =
      chunk.type === 'error' || chunk.type === 'abort' || ('transient' in chunk && chunk.transient)
    if (messageId !== undefined || isOutsideMessage) return [chunk]
    return [...withId({ type: 'start' }), chunk]
  }
}

/** Joins the deltas of each part, also interleaved ones. The SDK renders, and parses a tool's whole input, once for each chunk. */
export function joinDeltas(chunks: readonly UIMessageChunk[]): UIMessageChunk[] {
  const joined: UIMessageChunk[] = []
  const open = new Map<string, number>()
  for (const chunk of chunks) {
    if (!isDelta(chunk)) {
      // Other chunks can end a part, whose id may then be reused.
      if (chunk.type !== 'message-metadata' && !chunk.type.startsWith('data-')) open.clear()
      joined.push(chunk)
      continue
    }
    const key = `${chunk.type} ${chunk.type === 'tool-input-delta' ? chunk.toolCallId : chunk.id}`
    const at = open.get(key) ?? -1
    const earlier = joined[at] as Delta | undefined
    if (earlier && ('providerMetadata' in earlier || !('providerMetadata' in chunk))) {
      const field = chunk.type === 'tool-input-delta' ? 'inputTextDelta' : 'delta'
      joined[at] = { ...earlier, ...chunk, [field]: textOf(earlier) + textOf(chunk) }
    } else open.set(key, joined.push(chunk) - 1)
  }
  return joined
}

function isDelta(chunk: UIMessageChunk): chunk is Delta {
  return /^(text|reasoning|tool-input)-delta$/.test(chunk.type)
}

function textOf(delta: Delta): string {
  return delta.type === 'tool-input-delta' ? delta.inputTextDelta : delta.delta
}
