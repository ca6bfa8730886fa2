import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import type { publishStream, StreamSource } from '../../../web/ai/stream/index.ts'
import { readFrames, type RecordedStream, type StreamLibrary } from '../support/streams.ts'
import { load, writeJson, type Recording } from './recording.ts'

/** Longer than the interval of heartbeats. */
const SILENCE_MS = 5500

const SOURCES: Readonly<Record<string, (abort: () => void) => StreamSource>> = {
  empty: () => [],
  async *complete() {
    yield* ['café', '', '\ud83d', '\ude00']
    await sleep(SILENCE_MS)
    yield* [1.5, null, false, [1], { type: 'text-delta', id: '0', delta: '"\n' }]
  },
  *failed() {
    yield 'before'
    throw new Error('the model is overloaded')
  },
  async *aborted(abort) {
    yield 'before'
    await sleep(100)
    abort()
  },
}

/** Records the frames of a stream with each kind of ending. */
export async function recordStreams({ root, target }: Recording): Promise<void> {
  const library = {
    ...(await load(root, 'dist/client/client.js')),
    ...(await load(root, 'dist/stream/stream.js')),
    ...(await load(root, 'dist/testing/testing.js')),
  } as StreamLibrary & { publishStream: typeof publishStream }
  const position = '1798261200000-44'
  const streams: RecordedStream[] = []
  for (const [name, source] of Object.entries(SOURCES)) {
    const frames: string[] = []
    const sink = { position, publish: (_channel: string, frame: string) => frames.push(frame) }
    const controller = new AbortController()
    const chunks = source(() => controller.abort())
    const options = { signal: controller.signal, errorMessage: String }
    const { done } = await library.publishStream(sink, 'answer', chunks, options)
    await done.catch(() => undefined)
    streams.push({
      name,
      position,
      frames,
      expected: await readFrames(library, { position, frames }),
    })
  }
  writeJson(join(target, 'streams.json'), streams)
}
