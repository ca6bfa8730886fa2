import type {
  Declared,
  ExactName,
  NameHint,
  NameIn,
} from '../../../shared/protocol/channel-types.ts'
import type { EventsIn } from '../../../shared/protocol/named-events.ts'
import type { DataIn, SentIn } from '../../client/channels.ts'
import type { RespcastClient } from '../../client/client.ts'
import type { Binary, Bytes } from '../../client/types.ts'

/**
 * Types that an application declares once, instead of at each hook.
 *
 * @example
 * declare module 'respcast/react' {
 *   interface Register {
 *     channels: typeof channels // or a channel map, or `client: typeof client`
 *   }
 * }
 */
// oxlint-disable-next-line typescript/no-empty-object-type -- Applications add to it.
export interface Register {}

/** The channels of the registered client. Without one their data may be anything. */
export type RegisteredChannels = Register extends { client: RespcastClient<infer Channels> }
  ? Channels
  : Register extends { channels: infer Channels extends object }
    ? Channels
    : Record<string, unknown>

/** Only the channels of `defineChannels` restrict the functions that take any name otherwise. */
export type IfDeclared<Yes, No> = RegisteredChannels extends Declared ? Yes : No

/** The channels of `defineChannels`, if they are registered. */
export type DeclaredChannels = IfDeclared<RegisteredChannels, Record<string, unknown>>

/** The names of the registered channels. */
export type ChannelName = NameIn<RegisteredChannels>

/** A name as an argument. Undefined or null: not known yet. */
export type NameArgument<Name extends string> =
  | ExactName<RegisteredChannels, Name>
  | Binary
  | null
  | undefined

/**
 * A list of names as an argument. Give it, like a getter or a store, a type parameter of its own that defaults to that of a plain name.
 * With a shared one, TypeScript 5 infers the container as the name.
 */
export type ListArgument<Name extends string> =
  | readonly ExactName<RegisteredChannels, Name>[]
  | readonly NameHint[]

/** The argument of a first overload for lists. Without a string literal in it, a getter's single name would widen to `string`. */
export type OnlyList<Name extends string> = ListArgument<Name> | NameHint | null | undefined

/** See {@link NameHint}. It stands beside {@link NameArgument}, because errors show an alias by its name. */
export type Hint = IfDeclared<NameHint<RegisteredChannels>, Uint8Array>

/** The argument of the overloads that do not know a channel's data. */
export type UndeclaredName = IfDeclared<Binary, Bytes> | null | undefined

/** The name of a room. */
export type RoomName<Name extends string> = IfDeclared<NameArgument<Name>, Bytes | null | undefined>

/** The data that a page sends to a registered channel. */
export type SentData<Name extends string> = SentIn<RegisteredChannels, Name>

/** The events that a page sends to a registered channel. */
export type ChannelEvents<Name extends string> = EventsIn<RegisteredChannels, Name>

/** The data of a registered channel. */
export type ChannelData<Name extends string> = DataIn<RegisteredChannels, Name>
