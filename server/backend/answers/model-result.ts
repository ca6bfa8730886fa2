import type { UIMessageChunk } from 'ai'
import type { ModelResult } from './options.ts'

type Converter = (source: { stream: unknown; tools: unknown }) => ReadableStream<UIMessageChunk>

/** An iterable of chunks may have a field `stream` too. */
export function isModelResult(result: object): result is ModelResult {
  return 'toUIMessageStream' in result || ('stream' in result && !(Symbol.asyncIterator in result))
}

/** The UI message stream of a model call, through the interface that the installed AI SDK prefers. */
export async function uiStreamOf(result: ModelResult): Promise<ReadableStream<UIMessageChunk>> {
  // An application may have replaced the method or wrapped the result, to pass options.
  const isCustom =
    'toUIMessageStream' in result &&
    (Object.hasOwn(result, 'toUIMessageStream') || !('textStream' in result))
  if ('stream' in result && !isCustom) {
    // AI SDK 6 lacks this export, so a static import fails in bundlers. A namespace import would make them keep the whole SDK.
    const { toUIMessageStream } = await import('ai')
    const convert = toUIMessageStream as Converter | undefined
    // The tools decide which calls are dynamic. The result has them, but its type does not.
    if (convert) return convert({ stream: result.stream, tools: Reflect.get(result, 'tools') })
  }
  if ('toUIMessageStream' in result) return result.toUIMessageStream()
  throw new TypeError(
    'answer returned a result of a newer AI SDK than the one that respcast imports',
  )
}
