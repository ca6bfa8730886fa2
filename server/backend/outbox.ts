// Writes calls into the application's database transaction. A server relays them after the commit.

import { utf8Length } from '../../shared/base/bytes.ts'
import { reportUnawaited } from '../../shared/base/unawaited.ts'
import { hasStarSegment, PATTERN_REMEDY } from '../../shared/operations/channel-target.ts'
import { badArgument } from '../../shared/operations/error.ts'
import { namedArguments } from '../../shared/operations/methods.ts'
import {
  callTooLarge,
  checkNames,
  checkRevocation,
  MAX_CALL_BYTES,
  messagesIn,
  normalizedInput,
  type OutboxOperation,
  type RevocationInput,
  type RevocationName,
} from '../../shared/operations/outbox.ts'
import type { Flat } from '../../shared/operations/schema.ts'
import type { Eventually } from './channels/encode.ts'
import { templatesOf, type Template } from './channels/template.ts'
import { eventPayloads, payloadOf } from './channels/payloads.ts'
import type { AnyChannels, TypedPublishers } from './channels/types.ts'
import { badSetting, checkOptions } from './checks.ts'
import { encodeUndeclared, eventFor, type EmitOptions } from './emit.ts'

type Fields = Record<string, unknown>

type Call = readonly [name: OutboxOperation, input: Fields]

type RevocationMethod<Name extends RevocationName, Target> = (
  this: void,
  target: Target,
  options?: Flat<Omit<RevocationInput<Name>, 'user' | 'channel'>>,
) => Promise<void>

type EventOptions = Pick<EmitOptions, 'except'>

/** Options of `createOutbox`. */
export interface OutboxOptions<Transaction> {
  /** Runs `select respcast.send($1)` with the call in the transaction, and returns the query's promise. */
  readonly write: (transaction: Transaction, call: string) => PromiseLike<unknown>
}

/** The revocations of a transaction. They resolve when the call is written, and take effect after the commit. */
export interface OutboxRevocations {
  /** Ends a user's current tokens, so that their pages keep only what your token route still grants. */
  readonly recheck: RevocationMethod<'recheck', string | number | bigint>
  /** Takes a channel from all current tokens, so that pages keep it only if your token route still grants it. */
  readonly recheckChannel: RevocationMethod<'recheckChannel', string>
  /** Ends a user's current tokens. A new sign-in works at once. */
  readonly signOut: RevocationMethod<'signOut', string | number | bigint>
}

/** The calls of a transaction. */
export interface OutboxMethods extends OutboxRevocations {
  /** Publishes a message after the commit. */
  publish(this: void, channel: string, payload: string | Uint8Array): Promise<void>
  /** Publishes a named event to one channel or several after the commit. */
  emit(
    this: void,
    channels: string | readonly string[],
    event: string,
    data?: unknown,
    options?: EventOptions,
  ): Promise<void>
}

/** The same with declared channels. */
export type ChannelOutboxMethods<Of extends AnyChannels> = OutboxRevocations &
  TypedPublishers<Of, never, EventOptions, void>

/** The result of `createOutbox`. */
export interface Outbox<Transaction, Methods = OutboxMethods> {
  /** Returns the methods that write into this transaction. */
  in(this: void, transaction: Transaction): Methods
}

/** Makes an outbox, whose calls take effect if their transaction commits. It needs no server, secret or connection of its own. */
export function createOutbox<Transaction>(
  options: OutboxOptions<Transaction> & { readonly channels?: undefined },
): Outbox<Transaction>
/** With `channels`, publishing is typed and validated. */
export function createOutbox<Transaction, Of extends AnyChannels>(
  options: OutboxOptions<Transaction> & { readonly channels: Of },
): Outbox<Transaction, ChannelOutboxMethods<Of>>
export function createOutbox(
  options: OutboxOptions<unknown> & { readonly channels?: unknown },
): Outbox<unknown, object> {
  checkOptions(options, { channels: 'checked at use', write: 'a function' }, badSetting)
  const { channels, write } = options
  if (write === undefined) throw badSetting('write', 'is required')
  const calls = callsOf(channels === undefined ? undefined : templatesOf(channels))
  return {
    in(transaction) {
      const methods = Object.entries(calls).map(([name, callOf]) => {
        // It writes before it returns: a later write could follow a rollback, and would then commit by itself.
        const run = async (args: unknown[]): Promise<void> =>
          written(write(transaction, textOf(callOf(...args))))
        return [name, (...args: unknown[]) => reportUnawaited(run(args), report)]
      })
      return Object.fromEntries(methods) as object
    },
  }
}

function report(error: unknown): void {
  console.warn('respcast: a call was not written to the outbox:', error)
}

/** @throws {BackendError} If a schema has returned a promise. */
function atOnce<Value>(value: Eventually<Value>): Value {
  if (!(value instanceof Promise)) return value
  value.catch(() => {})
  throw badArgument(
    'channel',
    'has an asynchronous schema, which a rollback could overtake. Validate the value first, and publish its JSON with an outbox without channels',
  )
}

/** Many database libraries start a query only in its `then`, which `await` would call later. */
function written(query: PromiseLike<unknown> | undefined): Promise<void> {
  if (typeof query?.then !== 'function')
    throw badSetting('write', 'must return the promise of its query')
  return new Promise((resolve, reject) => void query.then(() => resolve(), reject))
}

function callsOf(
  templates: readonly Template[] | undefined,
): Record<keyof OutboxMethods, (...args: unknown[]) => Call> {
  const revocation =
    (name: RevocationName) =>
    (...args: unknown[]): Call => [name, namedArguments(name, args)]
  return {
    publish(channel, data, options) {
      if (options !== undefined) throw badArgument('options', 'are not available in the outbox')
      const payload = templates ? atOnce(payloadOf(templates, channel, data)) : data
      return ['publish', { channel, payload }]
    },
    emit(given, event, data, options = {}) {
      checkOptions(options as EventOptions, { except: 'checked at use' })
      const { channels, message } = eventFor(given, event as string, data, options as EventOptions)
      const payloads = templates
        ? atOnce(eventPayloads(templates, channels, message))
        : encodeUndeclared(channels, message)
      const messages = channels.map((channel, at) => ({ channel, payload: payloads[at] }))
      return ['publish', { messages }]
    },
    recheck: revocation('recheck'),
    recheckChannel: revocation('recheckChannel'),
    signOut: revocation('signOut'),
  }
}

/** Validates a call here, where the caller sees the error and can roll back. @throws {BackendError} */
function textOf([operation, given]: Call): string {
  const input = normalizedInput(operation, given)
  checkNames(operation, input)
  if (operation === 'publish') messagesIn(input)
  else checkRevocation(operation, input)
  const { channel, pattern } = input
  if (operation === 'recheckChannel' && pattern === undefined && hasStarSegment(String(channel)))
    throw badArgument(
      'channel',
      `${JSON.stringify(channel)} looks like a pattern. ${PATTERN_REMEDY}`,
    )
  const text = JSON.stringify({ operation, ...input })
  if (utf8Length(text) > MAX_CALL_BYTES) throw callTooLarge()
  return text
}
