import type { connect } from '../../../web/client/index.ts'
import type { readStream, StreamError } from '../../../web/ai/stream/index.ts'
import type { TestServer } from '../../../web/testing/index.ts'

/** The messages that a producer published, and the position in its handle. */
export interface Frames {
  readonly position: string
  readonly frames: readonly string[]
}

/** The chunks that a reader got, and the error after them. */
export interface Reading {
  readonly chunks: readonly unknown[]
  readonly error?: { readonly code: string; readonly message: string }
}

/** An item of `streams.json`: a release's frames, and the result of its own reader. */
export interface RecordedStream extends Frames {
  readonly name: string
  readonly expected: Reading
}

/** The exports of one version that read a stream. */
export interface StreamLibrary {
  readonly connect: typeof connect
  readonly readStream: typeof readStream
  readonly TestServer: typeof TestServer
}

/** Puts frames into a new history, and reads them. Only the position changes, because it belongs to one epoch. */
export async function readFrames(library: StreamLibrary, recorded: Frames): Promise<Reading> {
  const server = new library.TestServer({ history: { answer: { count: 1000 } } })
  const handle = { channel: 'answer', position: server.position }
  for (const frame of recorded.frames)
    server.publish(handle.channel, frame.replace(recorded.position, handle.position))
  const client = library.connect('ws://test/ws', { token: 'any', WebSocket: server.WebSocket })
  const chunks: unknown[] = []
  try {
    for await (const chunk of library.readStream(client, handle)) chunks.push(chunk)
    return { chunks }
  } catch (error) {
    const { code, message } = error as StreamError
    return { chunks, error: { code, message } }
  } finally {
    client.close()
  }
}
