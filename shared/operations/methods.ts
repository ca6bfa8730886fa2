import { byteString } from '../bytes.ts'
import { optionNames } from '../options.ts'
import { badArgument } from './error.ts'
import type { Flat } from './schema.ts'
import {
  OPERATION_NAMES,
  operationOf,
  type InputOf,
  type OperationName,
  type OPERATIONS,
  type ResultOf,
} from './table.ts'

/** Options of every method. */
export interface CallOptions {
  /** Stops waiting. The operation may still take effect. */
  readonly signal?: AbortSignal | undefined
  /** The time limit of this call, including its retries. */
  readonly timeoutMs?: number | undefined
}

/** A message of a batch. */
export interface BatchMessage {
  readonly channel: string
  readonly payload: string | Uint8Array
  /** A repeat with the same id is not published again. */
  readonly id?: string | undefined
}

/** Options of `publish`. */
export type PublishOptions = Pick<BatchMessage, 'id'> & CallOptions

type Values<Input, Names> = {
  -readonly [At in keyof Names]: NonNullable<Input[Names[At] & keyof Input]>
}

/** Takes the leading arguments by position, or all of them in one object. */
interface Method<Input, Result, Names extends readonly string[]> {
  (
    ...input: object extends Input
      ? [input?: Flat<Input & CallOptions>]
      : [input: Flat<Input & CallOptions>]
  ): Promise<Result>
  (
    ...args: [...Values<Input, Names>, options?: Flat<Omit<Input, Names[number]> & CallOptions>]
  ): Promise<Result>
}

/** The methods that return their operation's result as it is. */
export type PlainMethods = {
  [Name in Exclude<OperationName, 'publish' | 'position'>]: Method<
    InputOf<Name>,
    ResultOf<Name>,
    (typeof OPERATIONS)[Name]['positional']
  >
}

/** One method for each operation. They reject with a `BackendError`. */
export interface OperationMethods extends PlainMethods {
  /** Publishes a batch in order, and returns the receiver counts. It rejects if any message fails. */
  publishBatch(
    this: void,
    messages: readonly BatchMessage[],
    options?: CallOptions,
  ): Promise<number[]>
  /** Publishes a message, and returns the receiver count. */
  publish(
    this: void,
    channel: string,
    payload: string | Uint8Array,
    options?: PublishOptions,
  ): Promise<number>
  /** Returns the position from which a page receives every later message of a channel. */
  position(this: void, channel: string, options?: CallOptions): Promise<string>
}

type Fields = Record<string, unknown>

/** Validates and runs an operation. */
export type Invoke = (name: OperationName, input: Fields, options: CallOptions) => Promise<Fields>

/** @param cutoffMs Returns the time on the clock that mints tokens. It is read once for a call, so that retries agree. */
export function methodsOf(invoke: Invoke, cutoffMs: () => number): OperationMethods {
  const method =
    (name: OperationName) =>
    async (...args: unknown[]): Promise<unknown> => {
      const { signal, timeoutMs, ...input } = namedArguments(name, args)
      if (operationOf(name).input.properties?.['beforeMs']) input['beforeMs'] ??= cutoffMs()
      const result = await invoke(name, name === 'publish' ? withBase64(input) : input, {
        signal,
        timeoutMs,
      } as CallOptions)
      // These two return bare values, as the plugin's methods of the same names do.
      if (name === 'position') return result['position']
      if (name !== 'publish') return result
      const { receivers, results } = result as ResultOf<'publish'>
      return results?.map((each) => each.receivers) ?? receivers
    }
  const methods = Object.fromEntries(OPERATION_NAMES.map((name) => [name, method(name)]))
  const publishBatch = (messages: unknown, options?: CallOptions): Promise<unknown> =>
    method('publish')({ ...options, messages: messages ?? null })
  return { ...methods, publishBatch } as Record<keyof OperationMethods, unknown> as OperationMethods
}

function namedArguments(name: OperationName, args: readonly unknown[]): Fields {
  const names = positionalNames(name, args)
  const [options = {}, extra] = args.slice(names.length)
  if (!isFields(options) || extra !== undefined) {
    throw badArgument(
      'options',
      `must be one object, as in ${name}(${[...names, '{ ... }'].join(', ')})`,
    )
  }
  const fields = fieldsOf(options)
  for (const [at, each] of names.entries()) {
    if (args[at] === undefined) continue
    if (each in fields) throw badArgument(each, 'is given twice')
    fields[each] = args[at]
  }
  // Leaving it out would erase the messages of all users.
  if ('sender' in options && options['sender'] === undefined)
    throw badArgument('sender', 'is undefined')
  return fields
}

function positionalNames(name: OperationName, args: readonly unknown[]): readonly string[] {
  const { input, positional } = operationOf(name)
  const [first] = args
  const [firstName = ''] = positional
  if (args.length > 1 || !isFields(first)) return positional
  const isValue = input.properties?.[firstName]?.type === 'object' && !isFields(first[firstName])
  return isValue ? positional : []
}

function withBase64(message: Fields): Fields {
  const { payload, ...rest } = message
  const { messages } = rest
  if (Array.isArray(messages)) {
    return {
      ...message,
      messages: messages.map((each: unknown) =>
        isFields(each) ? withBase64(fieldsOf(each)) : each,
      ),
    }
  }
  return payload instanceof Uint8Array
    ? { ...rest, b64payload: btoa(byteString(payload)) }
    : message
}

/** Reports whether a value can hold named arguments. */
export function isFields(value: unknown): value is Fields {
  return Object.prototype.toString.call(value) === '[object Object]'
}

/** A plain copy, with inherited options and without undefined ones. */
function fieldsOf(options: Fields): Fields {
  const entries = optionNames(options).map((name) => [name, options[name]] as const)
  return Object.fromEntries(entries.filter(([, value]) => value !== undefined))
}
