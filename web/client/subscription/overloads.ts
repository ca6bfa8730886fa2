// The arguments of `subscribe` after the name: a handler, or options, or both.

import type { Schema } from '../../../shared/base/standard-schema.ts'
import type { AnyCodec, CodecName, DataOf } from '../codec.ts'
import type { MessageHandler, RecordedMessage } from '../types.ts'
import type { From } from './cursor.ts'
import type { EventHandlers } from './named.ts'
import type { SubscribeOptions, SubscriptionListeners } from './subscriber.ts'

/** Only the overloads for a schema accept one. The others would allow a handler that does not fit it. */
export interface Options<Data> extends Omit<SubscribeOptions, 'schema' | 'on'> {
  /** A handler for each named event, and listeners to the subscription's own events, such as `gap`. */
  readonly on?: SubscriptionListeners | (SubscriptionListeners & EventHandlers<Data>)
}

/** Data of the client's codec. */
export type Arguments<Data> =
  | readonly [options?: Options<Data>]
  | readonly [handler: MessageHandler<Data>, options?: Options<Data>]

/** Any overload. */
export type AnyArguments = readonly (object | undefined)[]

/** Options that name a codec. */
type WithCodec<Choice extends CodecName | AnyCodec> = Options<DataOf<Choice>> & {
  readonly codec: Choice
}

/** Data made by the codec of one subscription instead of the client's. */
export type CodedArguments<Choice extends CodecName | AnyCodec> =
  | readonly [options: WithCodec<Choice>]
  | readonly [handler: MessageHandler<DataOf<Choice>>, options: WithCodec<Choice>]

/** Data that a schema has validated. */
export type SchemaArguments<Data> =
  | readonly [options: Options<Data> & { readonly schema: Schema<Data> }]
  | readonly [
      handler: MessageHandler<NoInfer<Data>>,
      options: Options<Data> & { readonly schema: Schema<Data> },
    ]

/** Options with which every message has a position. */
type Following<Data> = Options<Data> & ({ readonly from: From } | { readonly latest: true })

/** Messages with positions. */
export type FollowArguments<Data, More = unknown> =
  | readonly [options: Following<Data> & More]
  | readonly [handler: (message: RecordedMessage<Data>) => void, options: Following<Data> & More]

interface ListOptions<Data, Name> extends Omit<Options<Data>, 'onStale' | 'onChange'> {
  /** Load a channel's state here. It is called for each channel when it is first live, and after a gap or an outage. */
  readonly onStale?: ((channel: Name) => unknown) | undefined
  /** The same, and also after a message of that channel. It runs on a timer only if you set `maxAgeMs`. */
  readonly onChange?: ((channel: Name) => unknown) | undefined
}

/** A list of channels. */
export type ListArguments<Data, Name> =
  | readonly [options?: ListOptions<Data, Name>]
  | readonly [handler: MessageHandler<Data>, options?: ListOptions<Data, Name>]
