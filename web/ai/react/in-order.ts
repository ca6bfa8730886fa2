import type { UseChatHelpers } from '@ai-sdk/react'
import { convertFileListToFileUIParts } from 'ai'
import type { UIMessage } from 'ai'

type Actions<Message extends UIMessage> = Pick<
  UseChatHelpers<Message>,
  'sendMessage' | 'regenerate' | 'stop'
>

/** Makes a stop apply to the questions before it and to none after it, however long their files take to read. */
export function inOrder<Message extends UIMessage>(
  { sendMessage, regenerate, stop }: Actions<Message>,
  starting: () => void,
): Actions<Message> {
  let queue: Promise<unknown> = Promise.resolve()
  function enqueue<Result>(step: () => Result | Promise<Result>, isStart = true): Promise<Result> {
    const result = queue.then(() => isStart && starting()).then(step)
    queue = Promise.allSettled([result])
    return result
  }
  return {
    async sendMessage(message, request) {
      // Read at once, because forms clear their file input next.
      const list = message?.files
      const files = list && !Array.isArray(list) && convertFileListToFileUIParts(list)
      const { done } = await enqueue(async () => ({
        done: sendMessage(files ? { ...message, files: await files } : message, request),
      }))
      return done
    },
    regenerate: async (request) => (await enqueue(() => ({ done: regenerate(request) }))).done,
    stop: () => enqueue(stop, false),
  }
}
