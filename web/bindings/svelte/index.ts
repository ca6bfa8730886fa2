import type { Snapshot } from '../../../shared/protocol/snapshot.ts'
import type { Bytes, ConnectionState, Message, RecordedMessage } from '../../client/types.ts'
import {
  channelStore,
  keyOf,
  LINGER_MS,
  liveKey,
  LiveStore,
  PresenceStore,
  publishStore,
  subscriptionGroup,
} from '../store/index.ts'
import type {
  AnyClient,
  ChannelOptions,
  ChannelSnapshot,
  FollowOptions,
  ItemOf,
} from '../store/channel-store.ts'
import type { LiveLoad, LiveOptions, LiveSnapshot } from '../store/live-store.ts'
import type { PresenceResult, PresenceStoreOptions } from '../store/presence-store.ts'
import type { EventSender, PublishSnapshot } from '../store/publish-store.ts'
import type {
  ChannelData,
  ChannelEvents,
  ChannelName,
  Hint,
  IfDeclared,
  ListArgument,
  NameArgument,
  OnlyList,
  RoomName,
  SentData,
  UndeclaredName,
} from '../store/register.ts'
import type { Store } from '../store/store.ts'
import type { Names, SubscriptionListOptions } from '../store/subscription-group.ts'
import type { EventSubscriptionOptions, SubscriptionSnapshot } from '../store/subscription-store.ts'
import { isOnServer, isStore, valueOf, watch } from './stores.ts'
import type { MaybeStore, ReadableStore } from './stores.ts'

/** Undefined or null: not known yet. */
type Name = MaybeStore<Bytes | null | undefined>

/** The store comes first. TypeScript 5 and 6 would otherwise infer the store itself as the name, and fall back to every channel. */
type NameOrStore<Of extends string> = ReadableStore<NameArgument<Of>> | NameArgument<Of>

/** {@link ChannelOptions} with a snapshot that can change. */
export interface SvelteChannelOptions<Data, Value> extends ChannelOptions<Data, Value> {
  /** Supplies `from` and `initial`, as in `toStore(() => data.snapshot)`. */
  readonly snapshot?: MaybeStore<Snapshot<Value>>
}

/** TypeScript types the callbacks within `toStore(() => …)` before it has inferred `Value`. An item then has the type of a message's data. */
interface StoredOptions<Data, Value> extends Omit<ChannelOptions<Data, Value>, 'itemKey'> {
  itemKey?(item: ItemOf<Value> | ([ItemOf<Value>] extends [never] ? Data : never)): unknown
}

const UNREAD =
  'Respcast: a subscription() is inactive until its store is read. Use it in the markup, as in {$orders.error}'

/** A declared channel has its own data type. */
export function channel<Of extends ChannelName, Value = Message<ChannelData<Of>> | undefined>(
  client: MaybeStore<AnyClient>,
  name: IfDeclared<NameOrStore<Of>, never>,
  options?:
    | SvelteChannelOptions<NoInfer<ChannelData<Of>>, Value>
    | ReadableStore<StoredOptions<NoInfer<ChannelData<Of>>, Value>>,
): ReadableStore<ChannelSnapshot<Value>>
/** With `from` or `latest`, each message has a position. */
export function channel<Data = unknown, Value = RecordedMessage<Data> | undefined>(
  client: MaybeStore<AnyClient>,
  name: MaybeStore<UndeclaredName | Hint>,
  options: MaybeStore<FollowOptions<Data, Value>>,
): ReadableStore<ChannelSnapshot<Value>>
/**
 * A channel as a store: subscribed while somebody subscribes to the store, and a second longer.
 *
 * @param name May be a store: another name starts over with the initial value.
 * @param options May be a store, which is read whenever a name begins, `enabled` changes, or a gap needs a new snapshot.
 * @example
 * const news = channel(client, 'news', {
 *   codec: 'text',
 *   initial: [] as string[],
 *   reduce: (lines, message) => [...lines, message.data],
 * })
 * // in the markup: {$news.status} {$news.value.join(', ')}
 */
export function channel<Data = unknown, Value = Message<Data> | undefined>(
  client: MaybeStore<AnyClient>,
  name: MaybeStore<UndeclaredName | Hint>,
  options?: SvelteChannelOptions<Data, Value> | ReadableStore<StoredOptions<Data, Value>>,
): ReadableStore<ChannelSnapshot<Value>>
export function channel(
  client: MaybeStore<AnyClient>,
  name: Name,
  given: MaybeStore<SvelteChannelOptions<unknown, unknown>> = {},
): ReadableStore<ChannelSnapshot<unknown>> {
  const { snapshot } = given as SvelteChannelOptions<unknown, unknown>
  const options: MaybeStore<ChannelOptions<unknown, unknown>> =
    snapshot && isStore(snapshot)
      ? { subscribe: (run) => snapshot.subscribe((start) => run({ ...given, ...start })) }
      : snapshot
        ? { ...snapshot, ...given }
        : given
  return readable(
    client,
    name,
    options,
    channelStore<unknown, unknown>,
    (store, { from, initial }) => store.offer({ from, initial }),
  )
}

/** With a list of channels, an event for several of them arrives once, and a change of the list leaves the others live. */
export function subscription<Of extends ChannelName>(
  client: MaybeStore<AnyClient>,
  names: MaybeStore<OnlyList<Of>>,
  options?: MaybeStore<SubscriptionListOptions<ChannelData<NoInfer<Of>>, NoInfer<Of>>>,
): ReadableStore<SubscriptionSnapshot>
/**
 * Calls `on`, `onMessage` and `onChange` for messages while the store has subscribers, so read it in your markup. It keeps no data.
 *
 * @example
 * const orders = subscription(client, 'org:12:orders', { onChange: load })
 * // in the markup: {$orders.error}
 */
export function subscription<
  Of extends ChannelName,
  Held extends ChannelName = Of,
  Listed extends ChannelName = Held,
>(
  client: MaybeStore<AnyClient>,
  name:
    | NameArgument<Of>
    | ListArgument<Listed>
    | Hint
    | ReadableStore<NameArgument<Held> | ListArgument<Listed>>,
  options?: MaybeStore<EventSubscriptionOptions<ChannelData<NoInfer<Listed>>>>,
): ReadableStore<SubscriptionSnapshot>
export function subscription(
  client: MaybeStore<AnyClient>,
  name: MaybeStore<Names>,
  options: object = {},
): ReadableStore<SubscriptionSnapshot> {
  const groups = new WeakMap<AnyClient, ReturnType<typeof subscriptionGroup>>()
  const source = readable(
    client,
    name,
    options as MaybeStore<SubscriptionListOptions>,
    (owner, names, given) => {
      const storeOf = groups.get(owner) ?? subscriptionGroup(owner)
      groups.set(owner, storeOf)
      return storeOf(names, given)
    },
    (store, next) => (store.options = next),
  )
  const reminder = isOnServer() ? undefined : setTimeout(() => console.warn(UNREAD), LINGER_MS)
  return {
    subscribe: (run) => {
      clearTimeout(reminder)
      return source.subscribe(run)
    },
  }
}

/** The options of `useLive`. `initial` may be a store, as in `toStore(() => data.orders)`. */
export interface SvelteLiveOptions<Data> extends Omit<LiveOptions<Data>, 'initial'> {
  readonly initial?: MaybeStore<Data | undefined>
}

/**
 * Keeps the result of a query current while the store has subscribers: it loads at first, after the channel's messages, and once a minute.
 *
 * @param args What the query depends on besides the name. A change drops `data`, and aborts the running load.
 * @example
 * const orders = useLive(client, name, (signal) => loadOrders(page, signal), toStore(() => [page]))
 * // in the markup: {$orders.status} {$orders.data?.length}
 */
export function useLive<Data, Of extends ChannelName = ChannelName, Held extends ChannelName = Of>(
  client: MaybeStore<AnyClient>,
  name: NameArgument<Of> | Hint | ReadableStore<NameArgument<Held>>,
  load: LiveLoad<Data>,
  args: MaybeStore<readonly unknown[]> = [],
  options: MaybeStore<SvelteLiveOptions<NoInfer<Data>>> = {},
): ReadableStore<LiveSnapshot<Data>> {
  const query = (): LiveStore<Data>['query'] => {
    const given = valueOf(options)
    const key = liveKey(valueOf(args).map((each) => valueOf(each)))
    return { ...given, load, initial: valueOf(given.initial), key }
  }
  const queries: ReadableStore<ReturnType<typeof query>> = {
    subscribe: (run) => {
      const inputs = [args, ...valueOf(args), options, valueOf(options).initial]
      const ends = inputs.map((input) => watch(input, () => run(query())))
      return () => ends.forEach((end) => end())
    },
  }
  let current: LiveStore<Data> | undefined
  return readable(
    client,
    name as Name,
    queries,
    (owner, of, given) => (current = new LiveStore(owner, of, given, current)),
    (store, given) => (store.query = given),
  )
}

/**
 * The members of a channel as a store: watched while the store has subscribers, and a second longer. To be a member, set `join`.
 *
 * @typeParam Info Type of the `respcast.info` claim. It is not checked.
 * @example
 * const room = presence(client, 'room:7')
 * // in the markup: {$room.count} online
 */
export function presence<Info = unknown, Of extends ChannelName = ChannelName>(
  client: MaybeStore<AnyClient>,
  name: MaybeStore<RoomName<Of> | Hint>,
  options: MaybeStore<PresenceStoreOptions> = {},
): ReadableStore<PresenceResult<Info>> {
  return readable(client, name, options, (...args) => new PresenceStore<Info>(...args))
}

/** A declared channel has its own data type. */
export function publisher<Of extends ChannelName>(
  client: MaybeStore<AnyClient>,
  name: IfDeclared<NameOrStore<Of>, never>,
): ReadableStore<PublishSnapshot<SentData<Of>> & EventSender<ChannelEvents<Of>>>
/**
 * Publishes to a channel, and keeps the outcome for the component to show.
 *
 * @example
 * const sender = publisher(client, 'room:7')
 * // in the markup: <button onclick={() => $sender.publish(text)}>Send</button> {$sender.error}
 */
export function publisher<Data = unknown>(
  client: MaybeStore<AnyClient>,
  name: MaybeStore<UndeclaredName | Hint>,
): ReadableStore<PublishSnapshot<Data> & EventSender<Record<string, unknown>>>
export function publisher<Data>(
  client: MaybeStore<AnyClient>,
  name: Name,
): ReadableStore<PublishSnapshot<Data>> {
  return readable(client, name, {}, publishStore<Data>)
}

/** The state of the store for the current client, name and `key` of the options. @param update Takes options that have changed. */
function readable<
  State,
  Options extends { readonly enabled?: boolean; readonly key?: string },
  Source,
  Of extends Names,
>(
  client: MaybeStore<AnyClient>,
  name: MaybeStore<Of | undefined>,
  options: MaybeStore<Options>,
  storeOf: (client: AnyClient, name: Of | undefined, options: Options) => Source & Store<State>,
  update?: (store: Source, options: Options) => void,
): ReadableStore<State> {
  let current:
    | { readonly client: AnyClient; readonly name: unknown; readonly store: Source & Store<State> }
    | undefined
  const currentStore = (of: AnyClient): Store<State> => {
    const given = valueOf(options)
    const wanted = given.enabled === false ? undefined : valueOf(name)
    // A list may be changed in place.
    const key = JSON.stringify([keyOf(wanted), given.key])
    if (current?.client === of && current.name === key) update?.(current.store, given)
    else current = { client: of, name: key, store: storeOf(of, wanted, given) }
    return current.store
  }
  return {
    subscribe: (run) => {
      let store: Store<State> | undefined
      let owner!: AnyClient
      let endStore = (): void => undefined
      let isEnded = false
      const show = (next: Store<State>): void => {
        if (next === store) return
        store = next
        endStore()
        // A server must not start a lazy client.
        if (!isOnServer() || owner.state.status !== 'idle')
          endStore = next.subscribe(() => run(next.snapshot()))
        run(next.snapshot())
      }
      const follow = (): void => {
        if (!isEnded) show(currentStore(owner))
      }
      // Later, so that a user, a name and options that are set one after the other begin together.
      const followSoon = (): void => {
        if (store) queueMicrotask(follow)
      }
      const ends = [
        watch(name, followSoon),
        watch(options, followSoon),
        watch<AnyClient>(client, (next) => {
          if (next === owner) return
          owner = next
          followSoon()
          // The last user's data goes at once.
          if (store) show(storeOf(next, undefined, valueOf(options)))
        }),
      ]
      // After the inputs are held, so that reading one does not start and stop it.
      follow()
      return () => {
        isEnded = true
        endStore()
        for (const end of ends) end()
      }
    },
  }
}

/** The state of the connection as a store. */
export function connection(client: MaybeStore<AnyClient>): ReadableStore<ConnectionState> {
  return {
    subscribe: (run) => {
      let endState: (() => void) | undefined
      const end = watch<AnyClient>(client, (current) => {
        endState?.()
        run(current.state)
        endState = current.on('state', run)
      })
      return () => {
        endState?.()
        end()
      }
    },
  }
}

export { respcast, type ClientStore } from './provider.ts'
export { reloadQueries } from '../store/index.ts'
export type { LiveLoad, LiveOptions, LiveSnapshot } from '../store/live-store.ts'
export type { AsJson } from '../../../shared/base/json.ts'
export type { SubscriptionListOptions } from '../store/subscription-group.ts'
export type { Snapshot } from '../../../shared/protocol/snapshot.ts'
export {
  ClosedError,
  ConnectionError,
  DecodeError,
  DeniedError,
  LimitError,
  OverflowError,
  ReplyError,
  RespcastError,
  SetupError,
  SignedOutError,
  TokenRouteError,
} from '../../client/index.ts'
export type { ReadableStore } from './stores.ts'
export type { EventSender, PublishSnapshot } from '../store/publish-store.ts'
export type { Register, SentData } from '../store/register.ts'
export type {
  EventSubscriptionOptions,
  SubscriptionOptions,
  SubscriptionSnapshot,
} from '../store/subscription-store.ts'
export type { SessionOptions, UserId } from '../store/session-options.ts'
export type {
  AnyClient,
  ChannelOptions,
  ChannelReaction,
  ChannelSnapshot,
  ChannelState,
  FollowOptions,
} from '../store/channel-store.ts'
export type {
  PresenceResult,
  PresenceSnapshot,
  PresenceState,
  PresenceStoreOptions,
} from '../store/presence-store.ts'
