import type {
  Declared,
  ExactName,
  Globbed,
  KeyOf,
  NameHint,
  NameIn,
} from '../../../shared/protocol/channel-types.ts'
import type { AsJson } from '../../../shared/base/json.ts'
import type {
  Anonymous,
  EmitArguments,
  EventsIn,
  NamedEvent,
} from '../../../shared/protocol/named-events.ts'
import type { CallOptions, PublishOptions } from '../../../shared/operations/methods.ts'
import type { MessageOptions } from '../../../shared/operations/publish.ts'
import type { Flat } from '../../../shared/operations/schema.ts'
import type { Schema } from '../../../shared/base/standard-schema.ts'
import type { EmitOptions } from '../emit.ts'
import type { Handler } from '../http/handler.ts'
import type { HookFunction } from '../hook-call.ts'
import type { HookHandler, HookOptions } from '../hook.ts'
import type { Grants } from '../token.ts'

type Awaitable<Value> = Value | PromiseLike<Value>

type ParameterNames<Template> = Template extends `${string}{${infer Name}}${infer Rest}`
  ? Name | ParameterNames<Rest>
  : never

/** Decides whether a user may use a channel. Only `true` grants it. If it throws, the page asks again. */
export type ChannelCheck<Template = string> = (
  user: string,
  parameters: { readonly [Name in ParameterNames<Template>]: string },
) => Awaitable<boolean>

/** The third argument of a callback. For Express or Fastify, state the type of the request. */
export interface CheckContext<Incoming = Request> {
  /** The argument of the token route's handler. */
  readonly request: Incoming
  /** Aborted when the callback times out, or the page has gone. */
  readonly signal: AbortSignal
}

/** The options of a `history` rule. */
export interface HistoryOptions {
  /** Messages for each channel. Default: 100. */
  readonly count?: number | undefined
  /** Seconds. Default: 300. */
  readonly age?: number | undefined
  /** Payload bytes for each channel. Default: 1 MB. */
  readonly bytes?: number | undefined
  /** Keeps the verified user of a page's message. Default: true if pages can publish. */
  readonly sender?: boolean | undefined
  /** Milliseconds between messages to a subscriber with `latest`. */
  readonly conflate?: number | undefined
}

/** The declaration of the channels that match a template, such as `org:{org}:orders`. */
export interface ChannelDefinition<Template = string> {
  /** A Standard Schema, or `payload<Type>()`. */
  readonly schema?: Schema | undefined
  /** Keeps recent messages, so that pages resume after a reconnect. */
  readonly history?: boolean | HistoryOptions | undefined
  /** Lets subscribers see who else is subscribed. */
  readonly presence?: boolean | undefined
  /** Without it, no page may subscribe. */
  readonly subscribe?: ChannelCheck<Template> | undefined
  /** Without it, no page may publish. */
  readonly publish?: ChannelCheck<Template> | undefined
}

type Checks<Template, User, Incoming> = {
  readonly [Action in keyof Pick<ChannelDefinition, 'subscribe' | 'publish'>]:
    | ((
        user: User,
        parameters: Parameters<ChannelCheck<Template>>[1],
        context: CheckContext<Incoming>,
      ) => Awaitable<boolean>)
    | undefined
}

/** A {@link ChannelDefinition} whose callbacks may use the request, and may admit guests. */
export type ChannelDeclaration<Template = string, Incoming = Request> = Omit<
  ChannelDefinition,
  'subscribe' | 'publish'
> & {
  /** Instead of `schema`: the schema of each named event. */
  readonly events?: Readonly<Record<string, Schema>> | undefined
  /** Instead of `schema`: the messages are bytes, not JSON. */
  readonly bytes?: boolean | undefined
  /** The parameters in names are results of `encodeURIComponent`, and the callbacks get them decoded. */
  readonly encoded?: boolean | undefined
} & (
    | (Checks<Template, string, Incoming> & { readonly guests?: false | undefined })
    | (Checks<Template, string | null, Incoming> & {
        /** The callbacks also run without a session, with the user `null`. */
        readonly guests: true
      })
  )

type GlobOf<Template> = Template extends `${infer Head}{${string}}${infer Tail}`
  ? `${Head}*${GlobOf<Tail>}`
  : Template

type TypesOf<Of> = Of extends { readonly '~standard': { readonly types?: infer Types } }
  ? NonNullable<Types>
  : unknown

type HasSender<History> = unknown extends History
  ? false
  : History extends false | { readonly sender: false }
    ? false
    : true

/** The type of a template's schema, or a description of its events or bytes. */
export type ContentOf<Own, Events, Bytes, History> = [Events] extends [object]
  ? { readonly '~events': Events; readonly sender: HasSender<History> }
  : [Bytes] extends [true]
    ? 'bytes'
    : Own

type SchemaOutput<Of> = TypesOf<Of> extends { readonly output: infer Data } ? AsJson<Data> : unknown
type SchemaInput<Of> = TypesOf<Of> extends { readonly input: infer Data } ? Data : unknown

type OutputOf<Of> = Of extends { readonly '~events': infer Events; readonly sender: infer Sender }
  ? {
      [Name in keyof Events & string]: NamedEvent<Name, SchemaOutput<Events[Name]>> &
        (true extends Sender ? unknown : Anonymous)
    }[keyof Events & string]
  : Of extends 'bytes'
    ? Uint8Array
    : SchemaOutput<Of>

type InputOf<Of> = Of extends { readonly '~events': infer Events }
  ? { [Name in keyof Events & string]: NamedEvent<Name, SchemaInput<Events[Name]>> }[keyof Events &
      string]
  : Of extends 'bytes'
    ? ArrayBuffer | ArrayBufferView
    : SchemaInput<Of>

declare const INPUTS: unique symbol

/** Any result of `defineChannels`. */
export interface AnyChannels extends Declared {
  readonly [INPUTS]: object
}

/** The result of `defineChannels`. Its keys exist only in the type, which a page uses as its channel map. */
export type Channels<Schemas> = Declared & {
  readonly [Template in keyof Schemas as GlobOf<Template>]: OutputOf<Schemas[Template]>
} & {
  readonly [INPUTS]: { [Template in keyof Schemas as GlobOf<Template>]: InputOf<Schemas[Template]> }
}

/** Options of `tokenRoute` with declared channels. */
export interface ChannelRouteOptions<Incoming> {
  /** Returns the signed-in user's id. The callbacks get it as a string. Null gives status 401, unless a channel has `guests`. */
  user(request: Incoming): Awaitable<string | number | bigint | null | undefined>
  /** Adds to what the callbacks grant, such as `info` for presence. It does not run for guests. */
  grants?(user: string, request: Incoming): Awaitable<Grants>
  /** A fixed limit for the callbacks that run at once in this process, `user` and `grants` included. One template gets half. By default 32, of which one template gets 28. `auto` adds more while requests wait. */
  readonly concurrency?: number | 'auto' | undefined
}

/** The handler of `tokenRoute`. */
export interface ChannelRoute<Incoming> extends Handler<Incoming> {}

/** `publish` and `emit` with declared channels. A backend's methods return the receiver count. */
export interface TypedPublishers<
  Of extends AnyChannels,
  Options,
  EventOptions,
  Result,
  Inputs = Of[typeof INPUTS],
> {
  /** Validates a value, and publishes it as JSON. */
  publish<Name extends NameIn<Inputs>>(
    this: void,
    channel: ExactName<Of, Name> | NameHint<Of>,
    data: NoInfer<Inputs[KeyOf<Inputs, Name>]>,
    options?: Options,
  ): Promise<Result>
  /** Validates a named event, and publishes it to one channel or several. */
  emit<Name extends NameIn<Inputs>, Event extends keyof EventsIn<Of, Name> & string>(
    this: void,
    channels: Name | NameHint<Of> | readonly Name[],
    event: Event,
    ...args: EmitArguments<EventsIn<Of, Name>, Event, EventOptions>
  ): Promise<Result>
}

/** The methods that declared channels change. */
export interface ChannelMethods<
  Of extends AnyChannels,
  Inputs = Of[typeof INPUTS],
> extends TypedPublishers<Of, PublishOptions, EmitOptions, number | undefined, Inputs> {
  /** Publishes values in order. If one is invalid, none is published. */
  publishBatch(
    this: void,
    messages: readonly {
      [Key in keyof Inputs & string]: Flat<
        { readonly channel: Globbed<Key>; readonly payload: Inputs[Key] } & MessageOptions
      >
    }[keyof Inputs & string][],
    options?: CallOptions,
  ): Promise<(number | undefined)[]>
  /** Makes the route that runs the callbacks for the channels that a page wants. */
  tokenRoute<Incoming = Request>(
    this: void,
    options: ChannelRouteOptions<Incoming>,
  ): ChannelRoute<Incoming>
  /** Makes the handler of a publish hook that validates browsers' messages, and passes the valid ones to `decide`. */
  hook(this: void, decide?: HookFunction, options?: HookOptions): HookHandler
}

/** A backend's methods with declared channels. */
export type WithChannels<Methods, Of extends AnyChannels> = Omit<
  Methods,
  keyof ChannelMethods<Of>
> &
  ChannelMethods<Of> & {
    /** The methods that publish text or bytes as they are, to any channel. */
    readonly raw: Methods
  }
