// Validates what the backend and browsers publish to declared channels.

import { readHookAnswer } from '../../hook-answer.ts'
import { badArgument } from '../../operations/error.ts'
import type { BatchMessage, OperationMethods } from '../../operations/methods.ts'
import type { PublishHook, PublishHookMessage } from '../../publish-hook.ts'
import { describeIssues, type SchemaResult } from '../../standard-schema.ts'
import type { HookFunction } from '../hook-call.ts'
import type { HookHandler, HookMethod, HookOptions } from '../hook.ts'
import { matchChannel, noFamilyText, type Family } from './family.ts'

type Eventually<Value> = Value | Promise<Value>

/** The JSON text of a valid value, or a clause that says what is wrong with it. */
type Encoded = { readonly json: string } | { readonly problem: string }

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

/** Lets a hook see only messages that their channel's schema accepts, in the form that the schema returns. */
export function validating<Message extends PublishHookMessage>(
  families: readonly Family[],
  hook: (message: Message) => ReturnType<PublishHook>,
): (message: Message) => ReturnType<PublishHook> {
  return async (message) => {
    const { family } = matchChannel(families, message.channel) ?? {}
    if (!family?.schema) return hook(message)
    const data = message.b64payload === undefined ? parsed(message.payload) : undefined
    const encoded = data === undefined ? { problem: 'is not JSON' } : await encode(family, data)
    if ('problem' in encoded) return { reject: `The message ${encoded.problem}` }
    const answer = readHookAnswer(await hook({ ...message, payload: encoded.json }))
    return Object.values(answer).some((each) => each !== undefined)
      ? answer
      : { payload: encoded.json }
  }
}

function parsed(text: string): unknown {
  try {
    return JSON.parse(text)
  } catch {
    return undefined
  }
}

function encode({ schema }: Family, data: unknown): Eventually<Encoded> {
  const result = schema ? schema['~standard'].validate(data) : { value: data }
  return 'then' in result ? Promise.resolve(result).then(serialize) : serialize(result)
}

function serialize(result: SchemaResult<unknown>): Encoded {
  if (result.issues) return { problem: `is invalid: ${describeIssues(result.issues)}` }
  // JSON would make `{}` of these.
  const kind = Object.prototype.toString.call(result.value).slice(8, -1)
  if (/^(Promise|Map|Set|\w+Array|ArrayBuffer)$/.test(kind))
    return { problem: `must be a JSON value, got ${kind}` }
  try {
    const json = JSON.stringify(result.value) as string | undefined
    return json === undefined ? { problem: `must be a JSON value, got ${kind}` } : { json }
  } catch (error) {
    return { problem: `must be a JSON value: ${(error as Error).message}` }
  }
}
