// Stands in for a model of your provider, so the example needs no API key.
import { setTimeout as sleep } from 'node:timers/promises'
import { MockLanguageModelV4 } from 'ai/test'

const WORD_MS = 80

/** Counts if you ask it to. For any other question, it calls the tool `whoIsOnline`. */
export const model = new MockLanguageModelV4({
  doStream: async ({ prompt, abortSignal }) => ({
    stream: ReadableStream.from(reply(prompt.at(-1).content[0], abortSignal)),
  }),
})

async function* reply({ text = '', output }, signal) {
  const [, length] = /count to (\d{1,4})/i.exec(text) ?? []
  if (length) {
    yield* say(Array.from({ length }, (_, at) => at + 1).join(' '), signal)
  } else if (output) {
    const names = output.type === 'json' ? output.value.join(', ') : ''
    const hint = 'For a longer answer, ask me to count to 200. Then reload the page, or press Stop.'
    yield* say(`I can see ${names || 'no one'} in the lobby. ${hint}`, signal)
  } else {
    yield {
      type: 'tool-call',
      toolCallId: crypto.randomUUID(),
      toolName: 'whoIsOnline',
      input: '{}',
    }
    yield finish('tool-calls')
  }
}

async function* say(text, signal) {
  yield { type: 'text-start', id: '0' }
  for (const delta of text.split(/(?= )/)) {
    yield { type: 'text-delta', id: '0', delta }
    await sleep(WORD_MS, undefined, { signal })
  }
  yield { type: 'text-end', id: '0' }
  yield finish('stop')
}

function finish(unified) {
  return { type: 'finish', finishReason: { unified }, usage: { inputTokens: {}, outputTokens: {} } }
}
