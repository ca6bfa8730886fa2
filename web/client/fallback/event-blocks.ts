/** Splits an event stream into its blocks: events, comments and `retry:` lines. It ends when the stream ends or breaks. */
export async function* blocksOf(body: ReadableStream<Uint8Array>): AsyncGenerator<string, void> {
  const reader = body.getReader()
  const decoder = new TextDecoder()
  let text = ''
  try {
    for (let part = await reader.read(); !part.done; part = await reader.read()) {
      text += decoder.decode(part.value, { stream: true })
      const blocks = text.split('\n\n')
      text = blocks.pop() ?? ''
      yield* blocks
    }
  } catch {
    // To the caller, a broken stream is one that ended without a close event.
  }
}
