import { setImmediate } from 'node:timers/promises'

const USAGE = { inputTokens: { total: 1 }, outputTokens: { total: 1 } }

/** The question after a cancel, and the text that answers it. */
export const FOLLOW_UP = { question: 'And now?', answer: 'Now this.' }

const saying = (delta) => ({
  parts: ['start', 'delta', 'end'].map((name) => ({ type: `text-${name}`, id: '0', delta })),
  ending: 'stop',
})

/**
 * Plays a script through the real `streamText`.
 *
 * The model and the tools advance only while a chunk is missing. The calls up to a chunk are therefore the same in every run.
 */
export class ScriptedModel {
  /** The prompt of each model call. */
  prompts = []
  /** The id of each tool call that the backend ran. */
  toolRuns = []
  /** Before each chunk and before the end of each request: the request's number and its chunks so far. */
  points = []
  /** Resolves at the point `holdAt`, with `write` for further chunks and `release`. */
  held
  #ai
  #script
  #holdAt
  #reportHold
  #requests = 0

  constructor(ai, script, holdAt) {
    this.#ai = ai
    this.#script = script
    this.#holdAt = holdAt
    this.held = new Promise((resolve) => (this.#reportHold = resolve))
  }

  /** Answers one request with a UI message stream. */
  answer(messages, abortSignal) {
    const request = this.#requests++
    const isFollowUp = messages.at(-1).content[0].text === FOLLOW_UP.question
    const ready = request === 0 ? structuredClone(this.#script.before) : []
    const waiting = []
    const aborted = new Promise((resolve) => abortSignal.addEventListener('abort', resolve))
    async function turn() {
      await Promise.race([aborted, new Promise((resolve) => waiting.push(resolve))])
      abortSignal.throwIfAborted()
    }
    let ending
    this.#ai
      .streamText({
        model: this.#model(turn, ready, isFollowUp),
        tools: this.#tools(turn),
        messages,
        abortSignal,
        stopWhen: () => false,
        onError() {},
      })
      .toUIMessageStream({
        sendSources: true,
        onError: (error) => error.message ?? error,
        messageMetadata: ({ part: { type } }) =>
          this.#script.hasMetadata && /^(start|finish)$/.test(type)
            ? { [type]: request }
            : undefined,
      })
      .pipeTo(new WritableStream({ write: (chunk) => void ready.push(chunk) }))
      .then(
        () => (ending = {}),
        (error) => (ending = { error }),
      )
    const hasNext = () => ready.length > 0 || ending
    const chunks = []
    const pull = async (controller) => {
      // The page stops reading at an error.
      const isPoint = !chunks.some(({ type }) => type === 'error')
      if (isPoint && this.points.push({ request, chunks: [...chunks] }) - 1 === this.#holdAt) {
        const write = (chunk) => controller.enqueue(chunk)
        await Promise.race([
          aborted,
          new Promise((release) => this.#reportHold({ write, release })),
        ])
      }
      // The SDK needs only microtasks to pass a part on.
      if (chunks.length === 0) await setImmediate()
      while (!hasNext()) {
        waiting.shift()?.()
        await setImmediate()
      }
      if (abortSignal.aborted) controller.enqueue({ type: 'abort' })
      else if (ready.length > 0) {
        chunks.push(ready[0])
        return controller.enqueue(ready.shift())
      } else if (ending.error) throw ending.error
      controller.close()
    }
    return new ReadableStream({ pull }, { highWaterMark: 0 })
  }

  #model(turn, ready, isFollowUp) {
    async function* play({ parts, ending }) {
      for (const part of structuredClone(parts)) {
        await turn()
        if (part.type === 'extra') ready.push(part.chunk)
        else yield part
      }
      await turn()
      if (ending === 'brokenStream') throw new Error('The stream broke')
      if (ending === 'errorPart') yield { type: 'error', error: new Error('The model failed') }
      const unified = ending === 'errorPart' ? 'error' : ending
      yield { type: 'finish', finishReason: { unified }, usage: USAGE }
    }
    const doStream = async ({ prompt }) => {
      await turn()
      const next = this.#script.steps[this.prompts.push(prompt) - 1] ?? saying('One call too many.')
      const step = isFollowUp ? saying(FOLLOW_UP.answer) : next
      if (step.ending === 'rejection') throw new Error('The model is overloaded')
      return { stream: ReadableStream.from(play(step)) }
    }
    return {
      specificationVersion: 'v3',
      provider: 'mock',
      modelId: 'mock',
      supportedUrls: {},
      doStream,
    }
  }

  #tools(turn) {
    const inputSchema = this.#ai.jsonSchema({ type: 'object' })
    const execute = async (input, { toolCallId }) => {
      await turn()
      this.toolRuns.push(toolCallId)
      await turn()
      if (toolCallId.startsWith('failing')) throw new Error('The tool failed')
      return { echo: input }
    }
    async function* inStages(input, options) {
      yield await execute(input, options)
      await turn()
      yield 'complete'
    }
    return {
      plain: { inputSchema, execute, title: 'Plain', metadata: { cost: 1 } },
      failing: { inputSchema, execute },
      invalid: { inputSchema, execute },
      preliminary: { inputSchema, execute: inStages },
      dynamic: this.#ai.dynamicTool({ inputSchema, execute }),
      granted: { inputSchema, execute, needsApproval: true },
      denied: { inputSchema, execute, needsApproval: true },
      provider: { inputSchema, type: 'provider', id: 'mock.search', args: {} },
      client: { inputSchema },
      clientFailing: { inputSchema },
      form: { inputSchema },
    }
  }
}
