import { jsonOf } from '../../shared/base/json.ts'
import { eventNameProblem, type NamedEvent } from '../../shared/protocol/named-events.ts'
import { badArgument } from '../../shared/operations/error.ts'
import type { OperationMethods, PublishOptions } from '../../shared/operations/methods.ts'
import { MESSAGE_OPTIONS } from '../../shared/operations/publish.ts'
import { reportUnawaited } from '../../shared/base/unawaited.ts'
import { checkOptions, type OptionKinds } from './checks.ts'

/** The longest `socket` of an event. */
const MAX_SOCKET_LENGTH = 128

/** The options that `emit` passes on. */
const PUBLISH_OPTIONS = {
  ...Object.fromEntries(MESSAGE_OPTIONS.map((name) => [name, 'checked at use'])),
  signal: 'an AbortSignal',
  timeoutMs: 'a positive number',
} as OptionKinds<PublishOptions>

/** Options of `emit`. */
export interface EmitOptions extends PublishOptions {
  /** The `socketId` of a page that skips the event, usually from the header `X-Socket-ID`. */
  readonly except?: string | readonly string[] | null | undefined
}

/** Publishes a named event to one channel or several, and returns the sum of their receiver counts. */
export type EmitMethod = (
  channels: string | readonly string[],
  event: string,
  data?: unknown,
  options?: EmitOptions,
) => Promise<number | undefined>

type Payloads = (string | Uint8Array)[]

/** Returns the payload of an event for each channel. @throws {BackendError} */
export type EncodeEvent = (
  channels: readonly string[],
  message: NamedEvent,
) => Payloads | Promise<Payloads>

/** Builds `emit`. @param report Gets the error of a call that is not awaited. */
export function emitMethod(
  publish: OperationMethods['publish'],
  report: (error: unknown) => void,
  encode: EncodeEvent = encodeUndeclared,
): EmitMethod {
  const emit: EmitMethod = async (given, event, data, options = {}) => {
    const { channels, message } = eventFor(given, event, data, options)
    const encoded = encode(channels, message)
    // With synchronous schemas, calls that are not awaited keep their order.
    const payloads = Array.isArray(encoded) ? encoded : await encoded
    const passed = Object.keys(PUBLISH_OPTIONS)
      .map((name) => [name, options[name as keyof PublishOptions] ?? undefined] as const)
      .filter(([, value]) => value !== undefined)
    const { id } = options
    const counts = payloads.map((payload, at) => {
      const own = {
        ...Object.fromEntries(passed),
        id: id && channels.length > 1 ? `${id}/${at}` : id,
      }
      return publish(channels[at] as string, payload, passed.length > 0 ? own : undefined)
    })
    return (await Promise.all(counts)).reduce<number | undefined>(
      (sum, count) => (sum === undefined || count === undefined ? undefined : sum + count),
      0,
    )
  }
  return (...args) => reportUnawaited(emit(...args), report)
}

/** Reads the arguments of `emit`. @throws {BackendError} */
export function eventFor(
  given: unknown,
  event: string,
  data: unknown,
  options: EmitOptions,
): { channels: string[]; message: NamedEvent } {
  checkOptions(options, { except: 'checked at use', ...PUBLISH_OPTIONS })
  const names: unknown[] = [given].flat()
  if (!names.every((name): name is string => typeof name === 'string' && name !== ''))
    throw badArgument('channel', 'must be a name, or an array of names')
  const problem = eventNameProblem(event)
  if (problem) throw badArgument('event', problem)
  const [except, other] = [options.except ?? []].flat()
  if (other !== undefined || typeof (except ?? '') !== 'string')
    throw badArgument('except', "must be one page's socketId")
  // Sorted, so that a repeat gives each channel the same publish id.
  const channels = [...new Set(names)].sort()
  const id = channels.length > 1 ? (options.id ?? crypto.randomUUID()) : undefined
  return { channels, message: { event, data, socket: socketOf(except), id } }
}

/** Ignores a value that is no `socketId`. A page supplies it, and must not be able to make the event fail. */
export function socketOf(value: unknown): string | undefined {
  return typeof value === 'string' && value && value.length <= MAX_SOCKET_LENGTH ? value : undefined
}

/** The {@link EncodeEvent} without declared channels. */
export function encodeUndeclared(channels: readonly string[], message: NamedEvent): string[] {
  try {
    const json = jsonOf(message)
    return channels.map(() => json)
  } catch (error) {
    throw badArgument('data', (error as Error).message)
  }
}
