import { onTestFinished } from 'vitest'
import { connect } from '../../../web/client/index.ts'
import { TestServer } from '../../../web/testing/index.ts'

/** A source that a test writes to. */
export function manualSource() {
  let controller: ReadableStreamDefaultController
  const source = {
    isCancelled: false,
    chunks: new ReadableStream({
      start: (given) => void (controller = given),
      cancel: () => void (source.isCancelled = true),
    }),
    write: (...chunks: unknown[]) => chunks.forEach((chunk) => controller.enqueue(chunk)),
    end: () => controller.close(),
    fail: (error: unknown) => controller.error(error),
  }
  return source
}

/** Reads a stream in the background. `outcome` is `reading`, `end`, or the code of `error`. */
export function watch(stream: AsyncIterable<unknown>) {
  const seen = {
    chunks: [] as unknown[],
    outcome: 'reading',
    error: undefined as Error | undefined,
  }
  async function read() {
    try {
      for await (const chunk of stream) seen.chunks.push(chunk)
      seen.outcome = 'end'
    } catch (error) {
      Object.assign(seen, { error, outcome: error.code ?? 'error' })
    }
    return seen
  }
  return Object.assign(seen, { settled: read() })
}

/** An in-memory server with a rule for `answer:*`, and a client of it. */
export function streamBed({ count = 10_000, ...options } = {}) {
  const server = new TestServer({ history: { 'answer:*': { count } }, ...options })
  const client = connect('ws://test/ws', { token: 'any', WebSocket: server.WebSocket })
  onTestFinished(() => client.close())
  return { server, client }
}
