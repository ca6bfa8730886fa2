// The message of a named event, and the types that derive from it.

import type { InputIn } from './channel-types.ts'

/** The JSON message of a named event. Laravel's Redis broadcaster publishes the same. */
export interface NamedEvent<Name extends string = string, Data = unknown> {
  readonly event: Name
  readonly data: Data
  /** The `socketId` of the page that skips it. */
  readonly socket?: string | null | undefined
  /** Set by the server if a page's event has the `socket` of a tab that has not sent it. */
  readonly unverified?: true | undefined
  /** Set on the copies of an event for several channels. */
  readonly id?: string | undefined
}

/** Marks the events of a template whose messages have no verified sender. A well-known symbol is the same in both packages. */
export interface Anonymous {
  readonly [Symbol.toStringTag]?: 'AnonymousEvent'
}

/** The keys of a subscription's `on` that are its own events. */
export const RESERVED_EVENTS = ['status', 'gap', 'denied', 'paused', 'drop', 'caughtUp']

/** Returns a clause that says what is wrong with an event's name, if anything is. */
export function eventNameProblem(name: unknown): string | undefined {
  if (typeof name !== 'string' || name === '') return 'must be a name such as cardMoved'
  return RESERVED_EVENTS.includes(name)
    ? `cannot be named ${name}: subscriptions reserve ${RESERVED_EVENTS.join(', ')}`
    : undefined
}

/** Reports whether a parsed message is a named event. Only its name is checked. */
export function isNamedEvent(value: unknown): value is NamedEvent {
  return typeof (value as Partial<NamedEvent> | null | undefined)?.event === 'string'
}

type ByName<Events> = unknown extends Events
  ? Record<string, unknown>
  : { [Each in Extract<Events, NamedEvent> as Each['event']]: Each['data'] }

/** The data that each event takes: one map for each of the channels. */
export type EventsIn<Channels, Name extends string> = string extends keyof Channels
  ? Record<string, unknown>
  : Name extends unknown
    ? ByName<InputIn<Channels, Name>>
    : never

/** The arguments of `emit` after the event's name. The data must fit every map in `Events`. */
export type EmitArguments<Events, Event, Options> = (
  Events extends unknown ? (data: Events[Event & keyof Events]) => void : never
) extends (data: infer Data) => void
  ? undefined extends Data
    ? [data?: Data, options?: Options]
    : [data: Data, options?: Options]
  : never
