import { readHookAnswer } from '../../../shared/protocol/hook/answer.ts'
import type {
  PublishHookAnswer,
  PublishHookMessage,
} from '../../../shared/protocol/hook/publish-hook.ts'
import type { HookFunction } from '../hook-call.ts'
import type { HookMethod } from '../hook.ts'
import { GUEST_PREFIX } from '../token-route/guests.ts'
import { encodeFromPage } from './encode.ts'
import { matchChannel, type Template } from './template.ts'
import { ALL_GUESTS, SchemaTime } from './schema-time.ts'

/** By declaration, because serverless code makes a backend for each request. */
const times = new WeakMap<readonly Template[], SchemaTime>()

/**
 * Lets a hook see only messages that their channel's schema accepts, in the form that the schema returns.
 *
 * @param payer Is charged for the schema's time. Default: the user, or all guests together, since a visitor can have any number of ids.
 */
export function validating<Message extends PublishHookMessage>(
  templates: readonly Template[],
  hook: (message: Message) => unknown,
  payer?: string,
): (message: Message) => Promise<PublishHookAnswer> {
  const time = times.get(templates) ?? new SchemaTime()
  times.set(templates, time)
  return async (message) => {
    const { template } = matchChannel(templates, message.channel) ?? {}
    if (!template?.schema) return readHookAnswer(await hook(message))
    const text = message.b64payload === undefined ? message.payload : undefined
    const encoded = await time.run(
      payer ?? (message.sub.startsWith(GUEST_PREFIX) ? ALL_GUESTS : message.user),
      () => encodeFromPage(template, text),
    )
    if ('problem' in encoded) return { reject: `The message ${encoded.problem}` }
    const answer = readHookAnswer(await hook({ ...message, payload: encoded.json }))
    return Object.values(answer).some((each) => each !== undefined)
      ? answer
      : { payload: encoded.json }
  }
}

/** Makes `raw.hook` report, once for each template, that it gets messages without running their schema. */
export function reportingUnvalidated(templates: readonly Template[], hook: HookMethod): HookMethod {
  const reported = new Set<Template>()
  return (decide, options) => {
    const reporting: HookFunction = (message) => {
      const { template } = matchChannel(templates, message.channel) ?? {}
      if (template?.schema && !reported.has(template)) {
        reported.add(template)
        console.warn(
          `respcast: raw.hook() skips the schema of '${template.text}'. Use hook() to validate pages' messages.`,
        )
      }
      return decide(message)
    }
    return hook(typeof decide === 'function' ? reporting : decide, options)
  }
}
