import { systemClock } from '../client/browser-environment.ts'
import type { RespcastClient } from '../client/client.ts'
import { codecOf } from '../client/codec.ts'
import type { AnyCodec, CodecName } from '../client/codec.ts'
import { elapsedMs } from '../client/elapsed.ts'
import type { BindingOptions } from '../client/registry/handle.ts'
import type { Schema } from '../client/schema.ts'
import type { From } from '../client/subscription/cursor.ts'
import type { SubscribeOptions, Subscriber } from '../client/subscription/subscriber.ts'
import type {
  Bytes,
  Denial,
  Gap,
  Message,
  MessageHandler,
  Pause,
  RecordedMessage,
  SubscriptionKind,
  SubscriptionStatus,
} from '../client/types.ts'
import { LingeringStore, retryWhenAllowed } from './lingering-store.ts'

/** A client, whatever its channels bring. */
export type AnyClient = Pick<RespcastClient, 'state' | 'on'>

/** The channel of a {@link ChannelStore}. */
export interface ChannelSource {
  readonly kind: SubscriptionKind
  /** Undefined or null: not known yet. */
  readonly name: Bytes | null | undefined
  /** Undefined: the client's. */
  readonly codec: CodecName | AnyCodec | undefined
  readonly schema?: Schema | undefined
  readonly from?: From | undefined
  readonly latest?: boolean | undefined
}

/** State of a channel, as components see it. Each change makes a new object. */
export interface ChannelState<Value> {
  /** `denied` also where the server refused the channel from the start; it is tried again when a token is accepted. */
  readonly status: SubscriptionStatus
  /** The value reduced from the messages so far. */
  readonly value: Value
  /** The last refusal, until the channel is live again. */
  readonly denial: Denial | undefined
  /** The temporary error that keeps the channel `pending`. Updates are paused while it is set. */
  readonly paused?: Pause | undefined
  /** The last gap; a new one is a new object. */
  readonly gap: Gap | undefined
  /** Asks again for a channel that is `denied`. The outcome shows in `status`. */
  readonly retry: () => void
}

/** The {@link ChannelState} that the bindings return. */
export interface ChannelSnapshot<Value> extends ChannelState<Value> {
  /** True until the channel has caught up for the first time, or was denied. An empty value then means an empty channel. */
  readonly loading: boolean
  /** The position that `value` is complete up to, if the channel is followed. Store it with the value, and pass it as `from` to resume. */
  readonly position: string | undefined
}

/** Reaction to messages and gaps. */
export interface ChannelReaction<Data, Value> {
  /** Makes the next value of the last one and a message. Without it the value is the last message. */
  reduce?(value: Value, message: Message<Data>): Value
  /** Messages may have been missed: reload their subject here. */
  onGap?(gap: Gap): void
}

/** Options of a channel, as the bindings take them. */
export interface ChannelOptions<Data, Value> extends ChannelReaction<Data, Value> {
  /** False: nothing is subscribed, and the status is `pending`. Default true. */
  readonly enabled?: boolean
  /** Default `channel`. */
  readonly kind?: SubscriptionKind
  /** Instead of the client's. */
  readonly codec?: CodecName | AnyCodec
  /** Validates each message and gives it its type, as in `client.subscribe`. */
  readonly schema?: Schema<Data> | undefined
  /** Starts in the channel's history, as in `client.subscribe`. Taken when the channel begins. */
  readonly from?: From | undefined
  /** Lets the server skip to the newest message, as in `client.subscribe`. */
  readonly latest?: boolean | undefined
  /** The value before the first message. Taken when the channel begins. */
  readonly initial?: Value
}

/** {@link ChannelOptions} with `from` or `latest`, so that every message has a position. */
export type FollowOptions<Data, Value> = Omit<ChannelOptions<Data, Value>, 'reduce'> & {
  reduce?(value: Value, message: RecordedMessage<Data>): Value
} & ({ readonly from: From } | { readonly latest: true })

/** Makes the store of a channel. @param name Undefined or null: not known yet. */
export function channelStore<Data, Value>(
  client: AnyClient,
  name: Bytes | null | undefined,
  options: ChannelOptions<Data, Value>,
): ChannelStore<Data, Value> {
  const { kind = 'channel', codec, schema, from, latest, initial, enabled = true } = options
  // Without an initial value the type of the value has undefined.
  const store = new ChannelStore<Data, Value>(
    client,
    { kind, name: enabled ? name : undefined, codec, schema, from, latest },
    initial as Value,
  )
  store.reaction = options
  return store
}

/** The subscribing methods of a client, without the types of its channels. */
type Hearing = Record<
  'subscribe' | 'psubscribe' | 'ssubscribe',
  (
    name: Bytes,
    handler: MessageHandler<never>,
    options: SubscribeOptions & BindingOptions,
  ) => Subscriber
>

const METHODS = { channel: 'subscribe', pattern: 'psubscribe', shard: 'ssubscribe' } as const

/**
 * One channel as a store: subscribed while somebody looks, and a little longer.
 *
 * Listeners are told once for all messages that came in one turn of the event loop.
 *
 * The bindings of React, Vue and Svelte are made of it.
 */
export class ChannelStore<Data, Value> extends LingeringStore<ChannelSnapshot<Value>> {
  reaction: ChannelReaction<Data, Value> = {}
  /** Codec of the messages to come; undefined: the client's. */
  codec: CodecName | AnyCodec | undefined
  schema: Schema | undefined
  readonly #client: AnyClient
  readonly #source: ChannelSource
  #subscription: Subscriber | undefined
  #endRetries: () => void = () => undefined
  /** Start of the gap since the last component left, by `elapsedMs`. */
  #stoppedMs: number | undefined
  /** Where the last subscription stopped, if it followed a history. The next one continues there. */
  #position: string | undefined

  constructor(client: AnyClient, source: ChannelSource, initial: Value) {
    super({
      status: 'pending',
      value: initial,
      loading: true,
      position: undefined,
      denial: undefined,
      gap: undefined,
      retry: () => void this.#subscription?.retry(),
    })
    this.#client = client
    this.#source = source
    this.codec = source.codec
    this.schema = source.schema
  }

  protected start(): void {
    const { kind, name, from, latest } = this.#source
    if (this.#subscription || name === null || name === undefined) return
    this.#endRetries = retryWhenAllowed(this.#client, () => this.#subscription)
    const client = this.#client as unknown as Hearing
    const subscription = client[METHODS[kind]](
      name,
      (message: Message<Data>) => this.#take(message),
      {
        ...this.#options,
        schema: this.#schema,
        from: this.#position ?? from,
        latest,
        showsDenial: this.showsDenial,
        on: {
          status: (status) => this.#status(status),
          denied: (denial) => this.change({ denial, loading: false }),
          caughtUp: () => this.change({ loading: false, position: this.#subscription?.position }),
          paused: (paused) => this.change({ paused }),
          gap: (gap) => this.#gap(gap),
        },
      },
    )
    this.#subscription = subscription
    this.#status(subscription.status)
  }

  /** A codec of one's own is looked up at each message: it may be another object at each rendering. */
  get #options(): SubscribeOptions {
    const { codec } = this
    if (codec === undefined) return {}
    if (typeof codec === 'string') return { codec }
    return {
      codec: {
        decode: (payload) => codecOf(this.codec ?? codec).decode(payload),
        encode: (data: never) => codec.encode(data),
      },
    }
  }

  /** Looked up at each message, as the codec is. */
  get #schema(): Schema | undefined {
    const { schema } = this
    // The client rejects a value that is no schema.
    if (!schema?.['~standard']) return schema
    const validate = (value: unknown) => (this.schema ?? schema)['~standard'].validate(value)
    return { '~standard': { version: 1, validate } }
  }

  #gap(gap: Gap): void {
    this.change({ gap, position: gap.position })
    this.reaction.onGap?.(gap)
  }

  protected stop(): void {
    const subscription = this.#subscription
    this.#subscription = undefined
    this.#endRetries()
    this.#position = subscription?.position
    // A start in the history is still valid if nothing was read from it.
    const { from = 'now' } = this.#source
    if (!this.#position && (from === 'now' || (typeof from === 'object' && from.last === 0)))
      this.#stoppedMs ??= elapsedMs(systemClock) - (subscription?.uncertainMs ?? 0)
    void subscription?.unsubscribe()
  }

  #take(message: Message<Data>): void {
    const { reaction } = this
    // Without `reduce` the type of the value is that of a message.
    const value = reaction.reduce
      ? reaction.reduce(this.state.value, message)
      : (message as unknown as Value)
    this.change({ value, position: this.#subscription?.position })
  }

  #status(status: SubscriptionStatus): void {
    if (status !== 'pending' && this.state.paused) this.change({ paused: undefined })
    if (status === 'live') {
      this.change({ status, denial: undefined })
      // A component that is shown again still has its old value, followed by a gap.
      if (this.#stoppedMs !== undefined)
        this.#gap({ spanMs: Math.ceil(elapsedMs(systemClock) - this.#stoppedMs) })
      this.#stoppedMs = undefined
    } else if (status !== 'ended' || this.state.status !== 'denied') this.change({ status })
    // The client was closed or denied, so nothing is on its way.
    if (status === 'ended' && this.#subscription) this.change({ loading: false })
  }
}
