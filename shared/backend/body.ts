import { concatBytes } from '../bytes.ts'

/** Reads the body of a request, and stops at a limit. */
export async function readBody(
  body: AsyncIterable<Uint8Array> | readonly Uint8Array[],
  maxBytes: number,
): Promise<Uint8Array | 'too large' | 'incomplete'> {
  const chunks: Uint8Array[] = []
  let bytes = 0
  try {
    for await (const chunk of body) {
      bytes += chunk.length
      if (bytes > maxBytes) return 'too large'
      chunks.push(chunk)
    }
  } catch {
    return 'incomplete'
  }
  return concatBytes(chunks)
}
