/** The used part of Node.js' `ServerResponse`. */
export interface NodeResponse {
  readonly headersSent: boolean
  once(event: 'close', listener: () => void): unknown
  writeHead(status: number, headers: Record<string, string>): unknown
  end(body: string): unknown
}

/** Reads the body of a request, and stops at a limit. */
export async function readBody(
  body: AsyncIterable<Uint8Array> | readonly Uint8Array[],
  maxBytes: number,
): Promise<Uint8Array | 'too large' | 'incomplete'> {
  // One growing buffer, because the sender chooses the size of a chunk, and a kept chunk costs far more than its one byte.
  let buffer = new Uint8Array(0)
  let bytes = 0
  try {
    for await (const chunk of body) {
      const end = bytes + chunk.length
      if (end > maxBytes) return 'too large'
      if (end > buffer.length) {
        const full = buffer
        buffer = new Uint8Array(Math.min(Math.max(end, bytes * 2), maxBytes))
        buffer.set(full)
      }
      buffer.set(chunk, bytes)
      bytes = end
    }
  } catch {
    return 'incomplete'
  }
  return buffer.subarray(0, bytes)
}

/** Answers a request whose body went to {@link readBody}. */
export function respond(
  response: NodeResponse,
  status: number,
  headers: Record<string, string>,
  body: string,
): void {
  // A timeout of the application may have answered.
  if (response.headersSent) return
  // After 413, the unread rest of the body would block the next request.
  response.writeHead(status, { ...headers, ...(status === 413 && { connection: 'close' }) })
  response.end(body)
}
