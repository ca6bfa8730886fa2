import { readHookAnswer } from '../../hook-answer.ts'
import type { PublishHookAnswer, PublishHookMessage } from '../../publish-hook.ts'
import type { HookFunction } from '../hook-call.ts'
import type { HookMethod } from '../hook.ts'
import { encodeFromPage } from './encode.ts'
import { matchChannel, type Family } from './family.ts'

/** Lets a hook see only messages that their channel's schema accepts, in the form that the schema returns. */
export function validating<Message extends PublishHookMessage>(
  families: readonly Family[],
  hook: (message: Message) => unknown,
): (message: Message) => Promise<PublishHookAnswer> {
  return async (message) => {
    const { family } = matchChannel(families, message.channel) ?? {}
    const validated = family && markOf(family)
    // An embedded server has run the schema before it calls an endpoint, and a transform must not run twice.
    if (!family || !validated || validated === message.validated)
      return readHookAnswer(await hook(message))
    const text = message.b64payload === undefined ? message.payload : undefined
    const encoded = await encodeFromPage(family, text)
    if ('problem' in encoded) return { reject: `The message ${encoded.problem}` }
    const answer = readHookAnswer(await hook({ ...message, payload: encoded.json, validated }))
    return Object.values(answer).some((each) => each !== undefined)
      ? answer
      : { payload: encoded.json }
  }
}

/** With the library, so that a `payload<Type>()` at the server does not stand in for a real schema at its endpoint. */
function markOf({ template, schema, events }: Family): string | undefined {
  if (!schema) return undefined
  const vendors = [schema, ...(events?.values() ?? [])].flatMap(({ '~standard': standard }) =>
    'vendor' in standard ? String(standard.vendor) : [],
  )
  return [template, ...new Set(vendors)].join(' ')
}

/** Makes `raw.hook` report, once for each family, that it gets messages which their schema has not seen. */
export function reportingUnvalidated(families: readonly Family[], hook: HookMethod): HookMethod {
  const reported = new Set<Family>()
  return (decide, options) => {
    const reporting: HookFunction = (message) => {
      const { family } = matchChannel(families, message.channel) ?? {}
      if (family?.schema && message.validated !== markOf(family) && !reported.has(family)) {
        reported.add(family)
        console.warn(
          `respcast: raw.hook() skips the schema of '${family.template}'. Use hook() to validate pages' messages.`,
        )
      }
      return decide(message)
    }
    return hook(typeof decide === 'function' ? reporting : decide, options)
  }
}
