import { badArgument } from './error.ts'
import { fieldsOf, isFields, normalized } from './normalize.ts'
import type { MessageOptions } from './publish.ts'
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
export interface BatchMessage extends MessageOptions {
  readonly channel: string
  readonly payload: string | Uint8Array
}

/** Options of `publish`. */
export type PublishOptions = MessageOptions & CallOptions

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
  /** Publishes any number of messages in order, and returns the receiver counts. It rejects if any message fails. */
  publishBatch(
    this: void,
    messages: readonly BatchMessage[],
    options?: CallOptions,
  ): Promise<(number | undefined)[]>
  /** Publishes a message, and returns the receiver count. */
  publish(
    this: void,
    channel: string,
    payload: string | Uint8Array,
    options?: PublishOptions,
  ): Promise<number | undefined>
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
      const { signal, timeoutMs, ...given } = namedArguments(name, args)
      const schema = operationOf(name).input
      const input = normalized(schema, given) as Fields
      if (schema.properties?.['beforeMs'] && input['beforeMs'] === undefined) {
        input['beforeMs'] = cutoffMs()
        // Another host may mint tokens by a clock that is ahead.
        input['live'] ??= true
      }
      const options = {
        signal: signal ?? undefined,
        timeoutMs: normalized({ type: 'integer' }, timeoutMs ?? undefined),
      }
      const result = await invoke(name, input, options as CallOptions)
      // These two return bare values, as the plugin's methods of the same names do.
      if (name === 'position') return result['position']
      if (name !== 'publish') return result
      const { receivers, exact, results } = result as ResultOf<'publish'>
      if (exact === false) return results?.map(() => undefined)
      return results?.map((each) => each.receivers) ?? receivers
    }
  const methods = Object.fromEntries(OPERATION_NAMES.map((name) => [name, method(name)]))
  const publishBatch = async (messages: unknown, options?: CallOptions): Promise<unknown> => {
    if (!Array.isArray(messages)) throw badArgument('messages', 'must be an array')
    return method('publish')({ ...options, messages })
  }
  return { ...methods, publishBatch } as Record<keyof OperationMethods, unknown> as OperationMethods
}

/** Reads the arguments of a method into one object. @throws {BackendError} */
export function namedArguments(name: OperationName, args: readonly unknown[]): Fields {
  const names = positionalNames(name, args)
  const [given, extra] = args.slice(names.length)
  const options = given ?? {}
  if (!isFields(options) || extra !== undefined) {
    throw badArgument(
      'options',
      `must be one object, as in ${name}(${[...names, '{ ... }'].join(', ')})`,
    )
  }
  const fields = fieldsOf(options)
  for (const [at, each] of names.entries()) {
    if (args[at] === undefined) continue
    if (fields[each] !== undefined) throw badArgument(each, 'is given twice')
    fields[each] = args[at]
  }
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
