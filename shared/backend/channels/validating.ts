import { readHookAnswer } from '../../hook-answer.ts'
import type { PublishHook, PublishHookMessage } from '../../publish-hook.ts'
import { encodeFromPage } from './encode.ts'
import { matchChannel, type Family } from './family.ts'

/** Lets a hook see only messages that their channel's schema accepts, in the form that the schema returns. */
export function validating<Message extends PublishHookMessage>(
  families: readonly Family[],
  hook: (message: Message) => ReturnType<PublishHook>,
): (message: Message) => ReturnType<PublishHook> {
  return async (message) => {
    const { family } = matchChannel(families, message.channel) ?? {}
    if (!family?.schema) return hook(message)
    const text = message.b64payload === undefined ? message.payload : undefined
    const encoded = await encodeFromPage(family, text)
    if ('problem' in encoded) return { reject: `The message ${encoded.problem}` }
    const answer = readHookAnswer(await hook({ ...message, payload: encoded.json }))
    return Object.values(answer).some((each) => each !== undefined)
      ? answer
      : { payload: encoded.json }
  }
}
