import { requestOf, webRequestOf, type ServerRequest } from './incoming.ts'

type Chunks = AsyncIterable<Uint8Array> | readonly Uint8Array[]

/** The body of a request. It has neither `unread` nor `parsed` if other code has consumed it. */
export interface Body {
  readonly unread?: Chunks
  /** The result of a body parser. */
  readonly parsed?: unknown
  /** The bytes as they arrived. Some parsers keep them, such as `express.raw()`. */
  readonly raw?: Uint8Array | undefined
}

/** Finds the body of a request. @param isShared Leaves a `Request` readable for the application. */
export function bodyOf(incoming: unknown, isShared = false): Body {
  const request = webRequestOf(incoming)
  const node = Object(incoming) as ServerRequest & { readonly rawBody?: unknown }
  if (request?.bodyUsed || request?.body?.locked) {
    // An application may put the parsed body on an h3 event. On Hono's context, `body` is a method.
    if (request === incoming || typeof node.body === 'function') return {}
  } else if (request) {
    const { body } = isShared ? request.clone() : request
    // Cancelling one branch of a cloned body would wait for the other.
    return { unread: body && isShared ? chunksOf(body.getReader()) : ((body ?? []) as Chunks) }
  }
  const stream = Object(requestOf(incoming)) as ServerRequest & Chunks
  // The web adapter of h3 1 has a mock stream, which looks unread beside a parsed body.
  const isParsed = stream !== incoming && node.body !== undefined && typeof node.body !== 'function'
  if (stream.readableDidRead === false && !isParsed) return { unread: stream }
  const raw = [node.rawBody, node.body].find((each) => each instanceof Uint8Array)
  return { raw, ...('body' in node && { parsed: node.body }) }
}

async function* chunksOf(reader: {
  read(): Promise<{ readonly value?: Uint8Array | undefined }>
}): AsyncIterable<Uint8Array> {
  for (let chunk; (chunk = (await reader.read()).value);) yield chunk
}

/** Reads the body of a request, and stops at a limit. */
export async function readBody(
  body: Chunks,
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
