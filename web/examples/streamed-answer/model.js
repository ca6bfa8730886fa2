import { readFileSync } from 'node:fs'
import { setTimeout as sleep } from 'node:timers/promises'
import { MockLanguageModelV3 } from 'ai/test'

const TEXT = readFileSync(new URL('answer.txt', import.meta.url), 'utf8').trim()
const WORD_MS = 70

/** Gives the same answer to every question, so the example needs no API key. Replace it with a model of your provider. */
export const model = new MockLanguageModelV3({
  doStream: async ({ abortSignal }) => ({ stream: ReadableStream.from(answer(abortSignal)) }),
})

async function* answer(signal) {
  yield { type: 'text-start', id: '0' }
  for (const delta of TEXT.match(/\S+\s*/g)) {
    yield { type: 'text-delta', id: '0', delta }
    await sleep(WORD_MS, undefined, { signal })
  }
  yield { type: 'text-end', id: '0' }
  yield {
    type: 'finish',
    finishReason: { unified: 'stop' },
    usage: { inputTokens: {}, outputTokens: {} },
  }
}
