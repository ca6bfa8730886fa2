import { systemClock } from '../../client/browser-environment.ts'
import type { RespcastClient } from '../../client/client.ts'
import { codecOf } from '../../client/codec.ts'
import type { AnyCodec, CodecName } from '../../client/codec.ts'
import { elapsedMs } from '../../client/elapsed.ts'
import type { BindingOptions } from '../../client/registry/handle.ts'
import type { Schema } from '../../../shared/base/standard-schema.ts'
import type { From } from '../../client/subscription/cursor.ts'
import type {
  SubscribeOptions,
  Subscriber,
  SubscriptionListeners,
} from '../../client/subscription/subscriber.ts'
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
} from '../../client/types.ts'
import { GapRecovery, hasPast, isPosition } from './gap-recovery.ts'
import type { Attempt, Start } from './gap-recovery.ts'
import { GapReloads } from './gap-reloads.ts'
import { LingeringStore, retryWhenAllowed } from './lingering-store.ts'
import { SnapshotChanges } from './snapshot-changes.ts'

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
  /** Why the channel or the whole login is denied, as text for people: the moderator's message, if there is one. */
  readonly error?: string | undefined
  /** The position that `value` is complete up to, if the channel is followed. Store it with the value, and pass it as `from` to resume. */
  readonly position: string | undefined
}

/** The items of a value that is an array. */
export type ItemOf<Value> = Value extends readonly (infer Item)[] ? Item : never

/** Reaction to messages and gaps. */
export interface ChannelReaction<Data, Value> {
  /** Makes the next value of the last one and a message. Without it the value is the last message, or with `itemKey` a list of their data. */
  reduce?(value: Value, message: Message<Data>): Value
  /** Identifies the items of a value that is an array. An item replaces an earlier one with its key, such as its copy in a snapshot. */
  itemKey?(item: ItemOf<Value>): unknown
  /**
   * Messages may have been missed, or publishes have failed: reload their subject here. A new `from` and `initial` then replace the value. It is
   * repeated if it throws, and with a snapshot until a new one has closed the gap.
   */
  onGap?(gap: Gap): unknown
  /** After a gap, rebuilds the value from `initial` and the kept messages that `from` names. Default: true for `{ last }` or `'start'` without `onGap`. */
  readonly reloadOnGap?: boolean | undefined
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
  /** Starts in the channel's history, as in `client.subscribe`. Taken when the channel begins, and after a gap. */
  readonly from?: From | undefined
  /** Lets the server skip to the newest message, as in `client.subscribe`. */
  readonly latest?: boolean | undefined
  /** The value before the first message. Taken when the channel begins, after a gap, and when a snapshot has other rows. */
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

type Listeners<Data> = SubscriptionListeners & {
  readonly message?: MessageHandler<Data>
  readonly outage?: (span: Gap) => void
}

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
  readonly #snapshots: SnapshotChanges
  #recovery: GapRecovery<Value>
  #subscription: Subscriber | undefined
  /** Reads the history after a gap, and takes over once it has caught up. Until then, the old value stays live. */
  #successor: Subscriber | undefined
  #endRetries: () => void = () => undefined
  /** Start of the gap since the last component left, by `elapsedMs`. */
  #stoppedMs: number | undefined
  /** Where the last subscription stopped, if it followed a history. The next one continues there. */
  #position: string | undefined
  #loadedMs: number | undefined
  #reloads: GapReloads | undefined

  constructor(client: AnyClient, source: ChannelSource, initial: Value) {
    super(client, source.name, {
      status: 'pending',
      value: initial,
      loading: true,
      position: undefined,
      denial: undefined,
      gap: undefined,
      retry: () => this.retry(this.#subscription),
    })
    this.#client = client
    this.#source = source
    this.#recovery = new GapRecovery({ from: source.from, initial })
    this.#snapshots = new SnapshotChanges(initial)
    this.codec = source.codec
    this.schema = source.schema
  }

  /** Takes the current `from` and `initial`, which replace a value that has a gap, or whose snapshot had other rows. */
  offer(start: Start<Value>, isEcho = false): void {
    const { reaction } = this
    // Without these, a changing `from` may be a bookmark that has nothing to do with `initial`.
    const recovers = reaction.onGap !== undefined || reaction.reloadOnGap === true
    const isSnapshot = (recovers || reaction.itemKey !== undefined) && isPosition(start.from)
    const isNew = isSnapshot && this.#snapshots.isNew(start.initial, this.state.value, isEcho)
    if (this.#recovery.offer(start, isNew, isEcho)) this.#reloads?.answered()
    if (isNew && !(recovers && this.#recovery.hasHole)) this.#startOver(start)
    else this.#recover()
  }

  /** Shows another snapshot at once, such as the next page of a table, and continues from its position. */
  #startOver(start: Start<Value>): void {
    const old = this.#subscription
    this.#dropSuccessor()
    this.#recovery = new GapRecovery(start)
    this.#position = start.from as string
    this.#stoppedMs = this.#loadedMs = undefined
    this.change({ value: start.initial, position: this.#position })
    if (!old) return
    const { status } = this.#adopt(this.#subscribe(start.from, this.#listeners))
    if (this.state.status !== 'denied') this.#status(status)
  }

  protected start(): void {
    const { name, from } = this.#source
    if (this.#subscription || name === null || name === undefined) return
    if (this.reaction.reloadOnGap && !hasPast(from))
      throw new TypeError("reloadOnGap needs from: { last: count } or 'start'")
    this.#endRetries = retryWhenAllowed(this.#client, () => this.#subscription)
    const first = this.#subscribe(this.#position ?? from, this.#listeners, this.#loadedMs)
    this.#status(this.#adopt(first).status)
  }

  /** Makes a subscription the store's own. Its status then includes the state of `onGap`. */
  #adopt(subscription: Subscriber): Subscriber {
    const old = this.#subscription
    this.#subscription = subscription
    this.#reloads ??= new GapReloads(subscription.host, {
      recovery: () => this.#recovery,
      onGap: (gap) => this.reaction.onGap?.(gap),
      recover: (startsOver) => {
        if (startsOver) this.#dropSuccessor()
        this.#recover()
      },
      isIncomplete: () => {
        const keepsHole = this.reaction.reloadOnGap === false && !this.reaction.onGap
        return this.#recovery.needsSnapshot && !keepsHole
      },
    })
    this.#reloads.loads.moveTo(subscription.host)
    // Later than the new one, so that the server keeps the channel.
    void old?.unsubscribe()
    return subscription
  }

  readonly #listeners: Listeners<Data> = {
    message: (message) => this.#take(message),
    status: (status) => this.#status(status),
    denied: (denial) => this.denied(denial),
    caughtUp: () => {
      this.change({ loading: false, position: this.#subscription?.position })
      if (this.#subscription?.isConfirmed) this.confirmed()
      this.#recover()
    },
    paused: (paused) => this.change({ paused }),
    gap: (gap) => this.#gap(gap),
    outage: (span) => {
      // The history is complete, so only a new snapshot can add anything.
      if (!this.reaction.onGap) return
      this.#reloads?.add(span, 'outage')
      this.#reloads?.loads.fallBehind()
    },
  }

  /** @param early The listeners until it becomes the store's subscription. One that has been replaced has none. */
  #subscribe(from: From | undefined, early: Listeners<Data>, loadedMs?: number): Subscriber {
    const { kind, name, latest } = this.#source
    let own: Subscriber | undefined = undefined
    const to = (): Listeners<Data> => {
      if (!own || own === this.#successor) return early
      return own === this.#subscription ? this.#listeners : {}
    }
    own = (this.#client as unknown as Hearing)[METHODS[kind]](
      name as Bytes,
      (message: Message<Data>) => to().message?.(message),
      {
        ...this.#options,
        ...this.binding,
        schema: this.#schema,
        from,
        latest,
        loadedMs,
        onOutage: (span) => to().outage?.(span),
        on: {
          status: (status) => to().status?.(status),
          denied: (denial) => to().denied?.(denial),
          caughtUp: () => to().caughtUp?.(undefined),
          paused: (paused) => to().paused?.(paused),
          gap: (gap) => to().gap?.(gap),
        },
      },
    )
    return own
  }

  #recover(): void {
    if (this.#successor?.status === 'ended') this.#dropSuccessor()
    if (this.#successor || !this.#subscription?.isReceiving) return
    if (!this.reaction.onGap && !this.#reloadsOnGap) return
    const attempt = this.#recovery.next(this.#reloadsOnGap)
    if (attempt) this.#rebuild(attempt)
  }

  get #reloadsOnGap(): boolean {
    const { reaction } = this
    const { from } = this.#recovery.offered
    return reaction.reloadOnGap ?? (!reaction.onGap && hasPast(from) && !isPosition(from))
  }

  #rebuild(attempt: Attempt<Value>): void {
    let value = attempt.initial
    let last: string | undefined
    this.#successor = this.#subscribe(attempt.from, {
      message: (message) => {
        last = message.position
        value = this.#reduce(value, message)
      },
      caughtUp: () => {
        const successor = this.#successor as Subscriber
        this.#successor = undefined
        this.#recovery.succeeded(attempt)
        if (last) this.#recovery.delivered(last)
        this.change({ value })
        this.#status(this.#adopt(successor).status)
        this.#listeners.caughtUp?.(undefined)
        this.#reloads?.rebuilt()
      },
      gap: (gap) => {
        // The kept messages are all that there is.
        if (gap.replayed) return
        this.#dropSuccessor()
        const next = this.#recovery.failed(attempt)
        // A newer snapshot may have arrived meanwhile.
        this.#recover()
        if (next && !this.#successor) this.#rebuild(next)
      },
    })
  }

  #dropSuccessor(): void {
    const successor = this.#successor
    this.#successor = undefined
    void successor?.unsubscribe()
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
    if (!gap.replayed) {
      this.#dropSuccessor()
      this.#recovery.gap(gap.position)
      this.#recover()
    }
    // During a pause, `reloadOnGap` has to wait too.
    if (this.reaction.onGap || this.#reloadsOnGap) this.#reloads?.add(gap, 'gap')
    if (this.reaction.onGap && !gap.replayed) this.#reloads?.loads.fallBehind()
    this.#subscription?.host.changed()
  }

  protected stop(): void {
    const subscription = this.#subscription
    this.#subscription = undefined
    this.#endRetries()
    this.#dropSuccessor()
    this.#position = subscription?.position
    this.#loadedMs = subscription?.loadedMs
    // A start in the history is still valid if nothing was read from it.
    if (!this.#position && !hasPast(this.#source.from))
      this.#stoppedMs ??= elapsedMs(systemClock) - (subscription?.uncertainMs ?? 0)
    void subscription?.unsubscribe()
    if (subscription) this.#status('ended')
  }

  #take(message: Message<Data>): void {
    this.#recovery.delivered(message.position)
    this.change({
      value: this.#reduce(this.state.value, message),
      position: this.#subscription?.position,
    })
  }

  #reduce(before: Value, message: Message<Data>): Value {
    const { reaction } = this
    // Without `reduce` the type of the value is that of a message.
    if (!reaction.reduce && !reaction.itemKey) return message as unknown as Value
    const value = reaction.reduce
      ? reaction.reduce(before, message)
      : ([...((before ?? []) as unknown[]), message.data] as Value)
    if (!reaction.itemKey || !Array.isArray(value) || value === before) return value
    // Items without a key are all different.
    const byKey = new Map(
      value.map((item: ItemOf<Value>) => [reaction.itemKey?.(item) ?? {}, item]),
    )
    return [...byKey.values()] as Value
  }

  #status(status: SubscriptionStatus): void {
    this.changeStatus(status, this.#subscription !== undefined)
    if (status === 'live') this.confirmed()
  }

  protected override confirmed(): void {
    super.confirmed()
    // A component that is shown again still has its old value, followed by a gap.
    const stoppedMs = this.#stoppedMs
    this.#stoppedMs = undefined
    if (stoppedMs !== undefined)
      this.#gap({ spanMs: Math.ceil(elapsedMs(systemClock) - stoppedMs) })
  }
}
