// Validates what the backend publishes to declared channels.

import { badArgument } from '../../operations/error.ts'
import type { BatchMessage, OperationMethods } from '../../operations/methods.ts'
import type { HookFunction } from '../hook-call.ts'
import type { HookHandler, HookMethod, HookOptions } from '../hook.ts'
import { encode, type Encoded, type Eventually } from './encode.ts'
import { matchChannel, noFamilyText, type Family } from './family.ts'
import { validating } from './validating.ts'

/** Replaces the publishing methods of a backend, and keeps the others. */
export function withChannels(
  raw: Pick<OperationMethods, 'publish' | 'publishBatch'> & { readonly hook: HookMethod },
  families: readonly Family[],
): object {
  function jsonOf(channel: unknown, data: unknown, path = ''): Eventually<string> {
    if (typeof channel !== 'string') throw badArgument(`${path}channel`, 'must be a string')
    const { family } = matchChannel(families, channel) ?? {}
    if (!family)
      throw badArgument(`${path}channel`, `${JSON.stringify(channel)} ${noFamilyText(families)}`)
    const accept = (encoded: Encoded): string => {
      if ('json' in encoded) return encoded.json
      throw badArgument(`${path}payload`, `for '${family.template}' ${encoded.problem}`)
    }
    const encoded = encode(family, data)
    return encoded instanceof Promise ? encoded.then(accept) : accept(encoded)
  }

  const publish: OperationMethods['publish'] = async (channel, data, options) => {
    const json = jsonOf(channel, data)
    // With a synchronous schema, calls that are not awaited keep their order.
    return raw.publish(channel, typeof json === 'string' ? json : await json, options)
  }
  const publishBatch: OperationMethods['publishBatch'] = async (messages, options) => {
    if (!Array.isArray(messages)) throw badArgument('messages', 'must be an array')
    const encoded: BatchMessage[] = []
    for (const [at, message] of (messages as readonly BatchMessage[]).entries()) {
      const json = jsonOf(message?.channel, message?.payload, `messages[${at}].`)
      encoded.push({ ...message, payload: typeof json === 'string' ? json : await json })
    }
    return raw.publishBatch(encoded, options)
  }
  const hook = (decide: HookFunction = () => undefined, options?: HookOptions): HookHandler =>
    raw.hook(typeof decide === 'function' ? validating(families, decide) : decide, options)
  return { ...raw, publish, publishBatch, hook, raw }
}
