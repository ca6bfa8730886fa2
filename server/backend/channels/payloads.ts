// Validates what the backend publishes to declared channels.

import { bytesIn } from '../../../shared/base/bytes.ts'
import type { NamedEvent } from '../../../shared/protocol/named-events.ts'
import { badArgument } from '../../../shared/operations/error.ts'
import type { BatchMessage, OperationMethods } from '../../../shared/operations/methods.ts'
import { reportUnawaited } from '../../../shared/base/unawaited.ts'
import { emitMethod } from '../emit.ts'
import type { HookFunction } from '../hook-call.ts'
import type { HookHandler, HookMethod, HookOptions } from '../hook.ts'
import { checkedGrants } from '../token-issuer.ts'
import { withSchemas } from '../token-route/draft.ts'
import type { TokenMethod } from '../token.ts'
import { andThen, encode, serialize, type Encoded, type Eventually } from './encode.ts'
import { matchChannel, noTemplateText, type Template } from './template.ts'
import { withLiteralNames, type GuardedMethods } from './literal-names.ts'
import { reportingUnvalidated, validating } from './validating.ts'

/**
 * Replaces the methods of a backend that declarations change, and keeps the others.
 *
 * @param report Gets the error of a call that is not awaited.
 * @param publishEvent Sends the messages of `emit`.
 */
export function withChannels(
  raw: Pick<OperationMethods, 'publish' | 'publishBatch'> &
    GuardedMethods & { readonly hook: HookMethod; readonly token: TokenMethod },
  templates: readonly Template[],
  report: (error: unknown) => void,
  publishEvent = raw.publish,
): object {
  const publish: OperationMethods['publish'] = async (channel, data, options) => {
    const payload = payloadOf(templates, channel, data)
    // With a synchronous schema, calls that are not awaited keep their order.
    return raw.publish(channel, payload instanceof Promise ? await payload : payload, options)
  }
  const publishBatch: OperationMethods['publishBatch'] = async (messages, options) => {
    if (!Array.isArray(messages)) throw badArgument('messages', 'must be an array')
    const encoded: BatchMessage[] = []
    for (const [at, message] of (messages as readonly BatchMessage[]).entries()) {
      const payload = payloadOf(templates, message?.channel, message?.payload, `messages[${at}].`)
      encoded.push({ ...message, payload: payload instanceof Promise ? await payload : payload })
    }
    return raw.publishBatch(encoded, options)
  }
  const hook = (decide: HookFunction = () => undefined, options?: HookOptions): HookHandler =>
    raw.hook(typeof decide === 'function' ? validating(templates, decide) : decide, options)
  const token: TokenMethod = (user, grants = {}) =>
    raw.token(user, async () =>
      withSchemas(checkedGrants(typeof grants === 'function' ? await grants() : grants), templates),
    )
  return {
    ...raw,
    ...withLiteralNames(raw, templates),
    publish: (...args: Parameters<typeof publish>) => reportUnawaited(publish(...args), report),
    publishBatch: (...args: Parameters<typeof publishBatch>) =>
      reportUnawaited(publishBatch(...args), report),
    emit: emitMethod(publishEvent, report, (...args) => eventPayloads(templates, ...args)),
    hook,
    token,
    raw: { ...raw, hook: reportingUnvalidated(templates, raw.hook) },
  }
}

/** Validates and serializes a value. @param path Precedes the argument's name in errors. */
export function payloadOf(
  templates: readonly Template[],
  channel: unknown,
  data: unknown,
  path = '',
): Eventually<string | Uint8Array> {
  const template = templateOf(templates, channel, path)
  const accept = (encoded: Encoded): string => jsonIn(encoded, template, path)
  if (template.bytes) return bytesIn(data) ?? accept({ problem: 'must be bytes' })
  return andThen(encode(template, data), accept)
}

/** Runs each schema once, however many channels share it. */
export function eventPayloads(
  templates: readonly Template[],
  channels: readonly string[],
  message: NamedEvent,
): Eventually<string[]> {
  const targets = channels.map((channel) => templateOf(templates, channel))
  const results = new Map<object, Eventually<Encoded>>()
  const all = targets.map((template) => {
    if (!template.events && (template.bytes || template.schema))
      return { problem: 'cannot be an event: declare events' }
    const key = template.events?.get(message.event) ?? template
    const result =
      results.get(key) ?? (template.events ? encode(template, message) : serialize(message))
    results.set(key, result)
    return result
  })
  const isReady = all.every((each): each is Encoded => !(each instanceof Promise))
  return andThen(isReady ? all : Promise.all(all.map(async (each) => each)), (list: Encoded[]) =>
    list.map((encoded, at) => jsonIn(encoded, targets[at] as Template)),
  )
}

function templateOf(templates: readonly Template[], channel: unknown, path = ''): Template {
  if (typeof channel !== 'string') throw badArgument(`${path}channel`, 'must be a string')
  const match = matchChannel(templates, channel)
  if (match) return match.template
  throw badArgument(`${path}channel`, `${JSON.stringify(channel)} ${noTemplateText(templates)}`)
}

function jsonIn(encoded: Encoded, { text }: Template, path = ''): string {
  if ('json' in encoded) return encoded.json
  throw badArgument(`${path}payload`, `for '${text}' ${encoded.problem}`)
}
