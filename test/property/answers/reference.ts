import { Conversation } from './conversation.ts'
import { Page } from './page.ts'

/** A chat over `DefaultChatTransport`, with the route of the SDK's manual. */
export class Reference extends Conversation {
  constructor(kit, script, holdAt) {
    super(kit, script, holdAt)
    const { ai } = kit
    const fetch = async (_, { body, signal }) => {
      const { messages } = JSON.parse(body)
      const prompt = await ai.convertToModelMessages([
        ...messages.slice(0, -1).map(finishedPartOf),
        messages.at(-1),
      ])
      return ai.createUIMessageStreamResponse({
        stream: ai.createUIMessageStream({
          originalMessages: messages,
          execute: ({ writer }) =>
            writer.merge(this.model.answer(prompt, signal).pipeThrough(starting())),
          onFinish: (result) => this.save(result.messages),
        }),
        consumeSseStream: (copy) => void this.background.push(ai.consumeStream(copy)),
      })
    }
    const transport = new ai.DefaultChatTransport({ fetch })
    this.page = new Page(kit, this.pageReplies, { transport, messages: this.load() })
  }

  cancel() {
    return this.page.chat.stop()
  }
}

/** The SDK shows an answer twice if a part precedes its `start`. The routes add one, and so must this route. */
function starting() {
  let hasStarted = false
  return new TransformStream({
    transform(chunk, controller) {
      if (!hasStarted && !chunk.transient) {
        hasStarted = true
        if (chunk.type !== 'start') controller.enqueue({ type: 'start' })
      }
      controller.enqueue(chunk)
    },
  })
}

function failedIfStarted(part) {
  const hasStarted =
    part.state === 'input-available' ||
    part.preliminary ||
    (part.state === 'approval-responded' && part.approval.approved)
  if (!hasStarted || part.providerExecuted) return part
  const errorText = 'The call was interrupted, and may or may not have taken effect.'
  return { ...part, state: 'output-error', errorText, preliminary: false }
}

/**
 * Removes from an earlier answer what would fail every later question: a call that never started, text that is still
 * empty, and reasoning that is unfinished or that nothing follows.
 */
function finishedPartOf(message) {
  const parts = message.parts
    .map(failedIfStarted)
    .filter(({ type, state, text, toolCallId, preliminary }) =>
      toolCallId
        ? state.startsWith('output-') && !preliminary
        : state !== 'streaming' || (type === 'text' && text !== ''),
    )
  while (/^(reasoning|step-start|data-)/.test(parts.at(-1)?.type)) parts.pop()
  return { ...message, parts }
}
