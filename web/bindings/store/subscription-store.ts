import type { RespcastClient } from '../../client/client.ts'
import type { CodecName } from '../../client/codec.ts'
import type { BindingOptions } from '../../client/registry/handle.ts'
import { dispatch, type EventHandlers } from '../../client/subscription/named.ts'
import type {
  SubscribeOptions,
  Subscriber,
  SubscriptionListeners,
} from '../../client/subscription/subscriber.ts'
import type { Bytes, Message } from '../../client/types.ts'
import type { AnyClient } from './channel-store.ts'
import { LingeringStore, retryWhenAllowed, type DenialState } from './lingering-store.ts'

/** Options of a subscription that keeps no data. The callbacks may be new at each rendering. */
export interface SubscriptionOptions<Data = unknown> {
  /** Gets every message, in order. */
  readonly onMessage?: ((message: Message<Data>) => unknown) | undefined
  /** Reload your list here, and throw if that fails. It runs as `onStale` does, after messages (at most once a second), and once a minute. */
  readonly onChange?: (() => unknown) | undefined
  /** The longest time between two calls of `onChange`, as in `client.subscribe`. It is read when a channel is subscribed. */
  readonly maxAgeMs?: number | undefined
  /**
   * Load the data that your handlers change here. It is called when the channel is first confirmed, and whenever messages may have been missed or
   * publishes have failed. Messages wait for its promise. The status is `pending` until it succeeds. If it throws, it is repeated.
   */
  readonly onStale?: (() => unknown) | undefined
  /** False: nothing is subscribed, and the status is `pending`. Default true. */
  readonly enabled?: boolean
}

type GapListener = Pick<SubscriptionListeners, 'gap'>

/** {@link SubscriptionOptions} with named events. It is a type of its own, because `on` does not convert between types of data. */
export interface EventSubscriptionOptions<Data = unknown> extends SubscriptionOptions<Data> {
  /** A handler for each named event; others are ignored. `gap` runs when messages may have been lost. */
  readonly on?: GapListener | (GapListener & EventHandlers<Data>) | undefined
  /** Instead of the client's codec. It is read when a channel is subscribed. */
  readonly codec?: CodecName | undefined
}

/** State of a subscription, as components see it. A message does not change it. */
export interface SubscriptionSnapshot extends DenialState {
  /** Asks again for a channel that is `denied`. The outcome shows in `status`. */
  readonly retry: () => void
  /** Runs `onChange` and `onStale` now, or right after the call in flight. Call it when your filter or page changes. */
  readonly reload: () => void
}

/** Passes a message to a component's callbacks. */
export function deliver<Data>(
  options: Pick<EventSubscriptionOptions<Data>, 'on' | 'onMessage'>,
  message: Message<Data>,
): void {
  if (options.on) dispatch(options.on, message, ['gap'])
  options.onMessage?.(message)
}

/** See {@link BindingOptions.overlooksGaps}. */
export function overlooksGaps({
  on,
  onMessage,
}: {
  on?: object | undefined
  onMessage?: unknown
}): boolean {
  return (on ?? onMessage) !== undefined && !gapListenerIn(on)
}

export function gapListenerIn(on: object | undefined): GapListener['gap'] {
  return (on as GapListener | undefined)?.gap
}

type StoreOptions<Data> = Omit<EventSubscriptionOptions<Data>, 'enabled'> &
  Pick<BindingOptions, 'hasLoad' | 'overlooksGaps' | 'staleAgeMs'>

/** Passes the messages of one channel to callbacks, while it has listeners. */
export class SubscriptionStore<Data = unknown, More = unknown> extends LingeringStore<
  SubscriptionSnapshot & More
> {
  #options: StoreOptions<Data>
  readonly #client: AnyClient
  readonly #name: Bytes | null | undefined
  #subscription: Subscriber | undefined
  #endRetries: () => void = () => undefined
  /** A callback was skipped while the store lingered. */
  #hasSkipped = false

  /** @param name Undefined or null: not known yet. @param more The first state of a subclass. */
  constructor(
    client: AnyClient,
    name: Bytes | null | undefined,
    options: StoreOptions<Data>,
    more = {} as More,
  ) {
    super(client, name, {
      status: 'pending',
      loading: true,
      denial: undefined,
      paused: undefined,
      retry: () => this.retry(this.#subscription),
      reload: () => this.#subscription?.reload(),
      ...more,
    })
    this.#client = client
    this.#name = name
    this.#options = options
  }

  get options(): StoreOptions<Data> {
    return this.#options
  }

  set options(options: StoreOptions<Data>) {
    const gainsLoad = options.onChange !== undefined && this.#options.onChange === undefined
    this.#options = options
    if (!gainsLoad || !this.#subscription?.wasReady) return
    this.#subscription.fallBehind()
    this.#subscription.reload()
  }

  /** Set while the store is running. */
  get subscription(): Subscriber | undefined {
    return this.#subscription
  }

  protected start(): void {
    if (this.#hasSkipped) this.#subscription?.reload()
    this.#hasSkipped = false
    if (this.#subscription || this.#name === null || this.#name === undefined) return
    this.#endRetries = retryWhenAllowed(this.#client, () => this.#subscription)
    const options: Omit<SubscribeOptions, 'schema'> & BindingOptions = {
      ...this.binding,
      ...(this.options.codec && { codec: this.options.codec }),
      maxAgeMs: this.options.maxAgeMs,
      overlooksGaps: () =>
        this.hasListeners && (this.options.overlooksGaps?.() ?? overlooksGaps(this.options)),
      staleAgeMs: this.options.staleAgeMs,
      hasLoad: (name) => this.options[name] !== undefined && this.options.hasLoad?.(name) !== false,
      onStale: () => {
        // From here on, a change of the query needs `reload`.
        if (this.#subscription?.isConfirmed) this.change({ loading: false })
        return this.#call(() => this.options.onStale?.())
      },
      onChange: () => this.#call(() => this.options.onChange?.()),
      on: {
        status: (status) => {
          this.changeStatus(status, this.#subscription !== undefined)
          if (status === 'live') this.change({ loading: false })
        },
        caughtUp: () => this.#subscription?.isConfirmed && this.confirmed(),
        gap: (gap) => this.#call(() => gapListenerIn(this.options.on)?.(gap)),
        denied: (denial) => this.denied(denial),
        paused: (paused) => this.change({ paused }),
      },
    }
    const subscription = (this.#client as RespcastClient<Record<string, unknown>>).subscribe(
      this.#name,
      (message) => this.#call(() => deliver(this.options, message as Message<Data>)),
      options,
    )
    // Only the class has the `retry` that causes no token request.
    this.#subscription = subscription as unknown as Subscriber
    this.changeStatus(subscription.status, true)
  }

  protected stop(): void {
    this.#endRetries()
    const subscription = this.#subscription
    this.#subscription = undefined
    this.#hasSkipped = false
    void subscription?.unsubscribe()
  }

  /** The callbacks belong to a component, which may be gone or show another channel. */
  #call(callback: () => unknown): unknown {
    this.#hasSkipped ||= !this.hasListeners
    return this.hasListeners ? callback() : undefined
  }
}
