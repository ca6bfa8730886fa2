import { readStream } from '../../../web/ai/stream/index.ts'
import { publishStream, type StreamTarget } from '../../../web/ai/stream/index.ts'
import { manualSource, watch } from '../../support/client/streams.ts'
import type { OnEnd } from '../publish/stage.ts'
import type { Page } from './chat.ts'
import type { Answer } from './checker.ts'

/**
 * Streams rising numbers to some pages.
 *
 * @returns A function that ends the answer, has each page read it once more, and reports what all readers got.
 */
export async function startAnswer(
  target: StreamTarget,
  channel: string,
  pages: readonly Page[],
  onEnd: OnEnd,
): Promise<() => Promise<Answer[]>> {
  const source = manualSource()
  const handle = await publishStream(target, channel, source.chunks)
  const failure = handle.done.then(() => undefined, String)
  let length = 0
  const writing = setInterval(() => source.isCancelled || source.write(length++), 15)
  onEnd(() => clearInterval(writing))
  const read = () =>
    pages.map(async ({ name, client }) => {
      const { chunks, outcome } = await watch(readStream(client, handle)).settled
      return { name: `${channel} at ${name}`, chunks, outcome: (await failure) ?? outcome, length }
    })
  const live = read()
  return async () => {
    clearInterval(writing)
    if (!source.isCancelled) source.end()
    await failure
    return Promise.all([...live, ...read()])
  }
}
