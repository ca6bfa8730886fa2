import * as ai from 'ai'
import type { UIMessageChunk } from 'ai'
import type { ModelResult } from './options.ts'

type Converter = (source: { stream: unknown; tools: unknown }) => ReadableStream<UIMessageChunk>

/** An iterable of chunks may have a field `stream` too. */
export function isModelResult(result: object): result is ModelResult {
  return 'toUIMessageStream' in result || ('stream' in result && !(Symbol.asyncIterator in result))
}

/** The UI message stream of a model call, through the interface that the installed AI SDK prefers. */
export function uiStreamOf(result: ModelResult): ReadableStream<UIMessageChunk> {
  // AI SDK 6 lacks this export, and a bundler fails on a static reference to a missing one.
  const convert = Reflect.get(ai, 'toUIMessageStream') as Converter | undefined
  // An application may have replaced the method or wrapped the result, to pass options.
  const isCustom =
    'toUIMessageStream' in result &&
    (Object.hasOwn(result, 'toUIMessageStream') || !('textStream' in result))
  if (convert && 'stream' in result && !isCustom) {
    // The tools decide which calls are dynamic. The result has them, but its type does not.
    return convert({ stream: result.stream, tools: Reflect.get(result, 'tools') })
  }
  if ('toUIMessageStream' in result) return result.toUIMessageStream()
  throw new TypeError(
    'answer returned a result of a newer AI SDK than the one that respcast imports',
  )
}
