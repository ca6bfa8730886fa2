// Receives named events.

import { isNamedEvent, RESERVED_EVENTS } from '../../../shared/protocol/named-events.ts'
import type { Anonymous, NamedEvent } from '../../../shared/protocol/named-events.ts'
import type { Message, MessageHandler } from '../types.ts'

/** A message without `subject`. For the verified sender, declare `history`, even `{ count: 0 }`. */
export type MessageWithoutHistory<Data> = Omit<Message<Data>, 'sender' | 'subject'>

/** The message of a channel's data. It has a `subject` only if the channel can have one. */
export type MessageOf<Data> = [Data] extends [NamedEvent]
  ? keyof Anonymous extends keyof Data
    ? MessageWithoutHistory<Data>
    : Message<Data>
  : Message<Data>

/** A method, so that a handler can state the type of its data. */
type AnyHandler<Data> = { handle(data: unknown, message: Message<Data>): unknown }['handle']

/** A handler for each named event among a channel's messages. Without types, any name compiles. */
export type EventHandlers<Data = unknown> = [Uint8Array] extends [Data]
  ? { readonly [event: string]: AnyHandler<Data> | undefined }
  : [Extract<Data, NamedEvent>] extends [never]
    ? { readonly 'this channel declares no events'?: never }
    : {
        readonly [Each in Extract<Data, NamedEvent> as Each['event']]?:
          | ((data: Each['data'], message: MessageOf<Each>) => unknown)
          | undefined
      }

/** The named event in a message, whatever its codec. */
export function eventIn(message: Message<unknown>): NamedEvent | undefined {
  let { data } = message
  try {
    if (data === message.payload || typeof data === 'string') data = JSON.parse(message.text())
  } catch {
    return undefined
  }
  return isNamedEvent(data) ? data : undefined
}

/** Calls the handler of a message's event, if there is one. A publisher chooses the name, so it must not reach an inherited member. */
export function dispatch(
  on: object,
  message: Message<unknown>,
  reserved?: readonly string[],
): void {
  const named = eventIn(message)
  if (!named || !Object.hasOwn(on, named.event) || reserved?.includes(named.event)) return
  const handler: unknown = Reflect.get(on, named.event)
  if (typeof handler === 'function') handler.call(on, named.data, message)
}

/** Adds the named events in a subscription's `on` to its handler. */
export function withEvents(
  handler: MessageHandler<unknown> | undefined,
  on: object | undefined,
): MessageHandler<unknown> | undefined {
  const hasEvents = Object.entries(on ?? {}).some(
    ([name, value]) => typeof value === 'function' && !RESERVED_EVENTS.includes(name),
  )
  // The other functions of an instance with listener methods are its own fields.
  if (!on || !hasEvents || RESERVED_EVENTS.some((name) => name in on && !Object.hasOwn(on, name)))
    return handler
  return (message) => {
    dispatch(on, message, RESERVED_EVENTS)
    handler?.(message)
  }
}
