import {
  computed,
  inject,
  onScopeDispose,
  shallowRef,
  ssrContextKey,
  toValue,
  unref,
  watch,
} from 'vue'
import type { MaybeRefOrGetter, Plugin, Ref, ShallowRef } from 'vue'
import type { RespcastClient } from '../../client/client.ts'
import type { From } from '../../client/subscription/cursor.ts'
import type { Bytes, ConnectionState, Message, RecordedMessage } from '../../client/types.ts'
import {
  channelStore,
  keyOf,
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
  ChannelStore,
} from '../store/channel-store.ts'
import type { LiveLoad } from '../store/live-store.ts'
import type { PresenceResult, PresenceStoreOptions } from '../store/presence-store.ts'
import type { EventSender, PublishSnapshot } from '../store/publish-store.ts'
import type {
  ChannelData,
  ChannelEvents,
  ChannelName,
  DeclaredChannels,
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
import type { GroupOptions, Names, SubscriptionListOptions } from '../store/subscription-group.ts'
import type {
  EventSubscriptionOptions,
  SubscriptionOptions,
  SubscriptionSnapshot,
} from '../store/subscription-store.ts'
import { CLIENT } from './provider.ts'

/**
 * A plugin of Vue that gives a client to all components. Whoever made the client closes it.
 *
 * @example
 * createApp(App).use(respcast(connect(url, { token }))).mount('#app')
 */
export function respcast(client: AnyClient): Plugin {
  return { install: (app) => void app.provide(CLIENT, client) }
}

/** The client of the provider or the plugin: to publish, for example. @throws {Error} There is neither. */
export function useRespcast<
  Channels extends object = DeclaredChannels,
>(): RespcastClient<Channels> {
  return anyClient() as RespcastClient<Channels>
}

function anyClient(): AnyClient {
  const client = inject(CLIENT, undefined)
  if (!client)
    throw new Error(
      'Respcast plugin not installed: call app.use(respcast(client)), or wrap this component in a RespcastProvider',
    )
  return client
}

/** A server renders once and disposes of no scope: whatever listens there would stay. */
function isOnServer(): boolean {
  return inject(ssrContextKey, undefined) !== undefined
}

/** {@link ChannelOptions} with refs and getters. `from`, `latest` and `initial` are read whenever a name begins, and after a gap. */
export interface VueChannelOptions<Data, Value> extends Omit<
  ChannelOptions<Data, Value>,
  'enabled' | 'from' | 'latest' | 'initial'
> {
  readonly enabled?: MaybeRefOrGetter<boolean>
  readonly from?: MaybeRefOrGetter<From | undefined>
  readonly latest?: MaybeRefOrGetter<boolean | undefined>
  /** A function is the value itself. To compute the value, pass a `computed`. */
  readonly initial?: Value | Readonly<Ref<Value>>
}

/** The containers come first. TypeScript 5 and 6 would otherwise infer a getter itself as the name, and fall back to every channel. */
type NameOrSource<Name extends string> =
  | (() => NameArgument<Name>)
  | Readonly<Ref<NameArgument<Name>>>
  | MaybeRefOrGetter<NameArgument<Name>>

/** A declared channel has its own data type. */
export function useChannel<
  Name extends ChannelName,
  Value = Message<ChannelData<Name>> | undefined,
>(
  name: IfDeclared<NameOrSource<Name>, never>,
  options?: VueChannelOptions<NoInfer<ChannelData<Name>>, Value>,
): Readonly<ShallowRef<ChannelSnapshot<Value>>>
/** With `from` or `latest`, each message has a position. */
export function useChannel<Data = unknown, Value = RecordedMessage<Data> | undefined>(
  name: MaybeRefOrGetter<UndeclaredName | Hint>,
  options: Omit<VueChannelOptions<Data, Value>, 'reduce'> & {
    reduce?(value: Value, message: RecordedMessage<Data>): Value
  } & ({ readonly from: MaybeRefOrGetter<From> } | { readonly latest: true }),
): Readonly<ShallowRef<ChannelSnapshot<Value>>>
/**
 * Hears a channel as long as the component, or the scope, lives, and a second longer.
 *
 * @param name May be a ref or a getter: another name starts over with the initial value. Undefined or null: not known yet.
 * @example
 * const news = useChannel('news', { codec: 'text' })
 * // in the template: {{ news.status }} {{ news.value?.data }}
 */
export function useChannel<Data = unknown, Value = Message<Data> | undefined>(
  name: MaybeRefOrGetter<UndeclaredName | Hint>,
  options?: VueChannelOptions<Data, Value>,
): Readonly<ShallowRef<ChannelSnapshot<Value>>>
export function useChannel(
  name: MaybeRefOrGetter<Bytes | null | undefined>,
  options: VueChannelOptions<unknown, unknown> = {},
): Readonly<ShallowRef<ChannelSnapshot<unknown>>> {
  const client = anyClient()
  let current: ChannelStore<unknown, unknown> | undefined
  const state = useStore(
    name,
    () => toValue(options.enabled) ?? true,
    (of) => {
      // A getter may depend on the data that brings the name.
      const hasName = of !== undefined && of !== null
      const { kind = 'channel', codec, schema } = options
      const store = channelStore(client, of, {
        kind,
        ...(codec && { codec }),
        schema,
        from: hasName ? toValue(options.from) : undefined,
        latest: hasName ? toValue(options.latest) : undefined,
        initial: unref(options.initial),
      })
      store.reaction = options
      return (current = store)
    },
  )
  watch(
    () => {
      const of = (toValue(options.enabled) ?? true) ? toValue(name) : undefined
      if (of === undefined || of === null) return undefined
      return { from: toValue(options.from), initial: unref(options.initial) }
    },
    (start) => start && current?.offer(start),
    // After a change of name has replaced the store.
    { flush: 'post' },
  )
  return state
}

/** {@link SubscriptionOptions} whose `enabled` may be a ref or a getter. */
export interface VueSubscriptionOptions<Data = unknown> extends Omit<
  SubscriptionOptions<Data>,
  'enabled'
> {
  readonly enabled?: MaybeRefOrGetter<boolean>
}

/** A {@link SubscriptionSnapshot} with a ref for each value, so that it can be destructured. */
export type VueSubscription = Pick<SubscriptionSnapshot, 'retry' | 'reload'> & {
  readonly [Field in Exclude<keyof SubscriptionSnapshot, 'retry' | 'reload'>]-?: Readonly<
    Ref<SubscriptionSnapshot[Field]>
  >
}

type RefOrGetter<Value> = Readonly<Ref<Value>> | (() => Value)

/** With a list of channels, an event for several of them arrives once, and a change of the list leaves the others live. */
export function useSubscription<Name extends ChannelName>(
  names: MaybeRefOrGetter<OnlyList<Name>>,
  options?: Omit<SubscriptionListOptions<ChannelData<NoInfer<Name>>, NoInfer<Name>>, 'enabled'> &
    Pick<VueSubscriptionOptions, 'enabled'>,
): VueSubscription
/**
 * Calls `on`, `onMessage` and `onChange` for messages as long as the component, or the scope, lives. It keeps no data.
 *
 * @param name May be a ref or a getter. Undefined or null: not known yet.
 * @example
 * const { status, error } = useSubscription(() => `org:${props.org}:orders`, { onChange: load })
 */
export function useSubscription<
  Name extends ChannelName,
  Held extends ChannelName = Name,
  Listed extends ChannelName = Held,
>(
  name:
    | NameArgument<Name>
    | ListArgument<Listed>
    | Hint
    | RefOrGetter<NameArgument<Held> | ListArgument<Listed>>,
  options?: Omit<EventSubscriptionOptions<ChannelData<NoInfer<Listed>>>, 'enabled'> &
    Pick<VueSubscriptionOptions, 'enabled'>,
): VueSubscription
export function useSubscription(
  name: MaybeRefOrGetter<Names>,
  options: Pick<VueSubscriptionOptions, 'enabled'> = {},
): VueSubscription {
  const storeOf = subscriptionGroup(anyClient())
  // The copy tracks the items of a reactive array.
  const names = (given = toValue(name)): Names => (Array.isArray(given) ? [...given] : given)
  const state = useStore(names, options.enabled ?? true, (of) =>
    storeOf(of, options as GroupOptions),
  )
  return refsOf(state)
}

function refsOf(state: Readonly<Ref<SubscriptionSnapshot>>): VueSubscription {
  return {
    status: computed(() => state.value.status),
    loading: computed(() => state.value.loading),
    error: computed(() => state.value.error),
    denial: computed(() => state.value.denial),
    paused: computed(() => state.value.paused),
    retry: () => state.value.retry(),
    reload: () => state.value.reload(),
  }
}

/** The options of `useLive`, with refs and getters. */
export interface VueLiveOptions<Data> {
  /** Data that a server has rendered for the first arguments. For later ones, it counts only if it changes together with them. */
  readonly initial?: MaybeRefOrGetter<Data | undefined>
  readonly maxAgeMs?: number | undefined
  readonly enabled?: MaybeRefOrGetter<boolean>
}

/** The result of `useLive`, with a ref for each value, so that it can be destructured. */
export type VueLive<Data> = VueSubscription & { readonly data: Readonly<Ref<Data | undefined>> }

/**
 * Keeps the result of a query current: it loads at first, after the channel's messages, and once a minute.
 *
 * @param name May be a ref or a getter. Undefined or null: not known yet.
 * @param args What the query depends on besides the name: refs and getters, or a getter of an array. A change drops `data`, and aborts the
 *   running load.
 * @example
 * const { data, status, error } = useLive(name, (signal) => loadOrders(page.value, signal), [page])
 */
export function useLive<
  Data,
  Name extends ChannelName = ChannelName,
  Held extends ChannelName = Name,
>(
  name: NameArgument<Name> | Hint | RefOrGetter<NameArgument<Held>>,
  load: LiveLoad<Data>,
  args: MaybeRefOrGetter<readonly unknown[]> = [],
  options: VueLiveOptions<NoInfer<Data>> = {},
): VueLive<Data> {
  const client = anyClient()
  const wanted = (): Bytes | null | undefined =>
    toValue(options.enabled ?? true)
      ? toValue(name as MaybeRefOrGetter<Bytes | null | undefined>)
      : undefined
  const argsKey = (): string => liveKey(toValue(args).map((each) => toValue(each)))
  const query = (): LiveStore<Data>['query'] => ({
    load,
    initial: toValue(options.initial),
    maxAgeMs: options.maxAgeMs,
    key: argsKey(),
  })
  const key = (): string => JSON.stringify([keyOf(wanted()), argsKey()])
  let current: LiveStore<Data> | undefined
  const state = useStore(key, true, (of) =>
    // Without a key, it only gives the first state.
    of
      ? (current = new LiveStore(client, wanted(), query(), current))
      : new LiveStore(client, undefined, query()),
  )
  // After a change of the arguments has replaced the store.
  watch(query, (next) => current && (current.query = next), { flush: 'post' })
  return { ...refsOf(state), data: computed(() => state.value.data) }
}

/** {@link PresenceStoreOptions} whose `enabled` may be a ref or a getter. */
export interface VuePresenceOptions extends Omit<PresenceStoreOptions, 'enabled'> {
  readonly enabled?: MaybeRefOrGetter<boolean>
}

/**
 * Watches who is in a channel as long as the component, or the scope, lives, and a second longer. To be a member, set `join`.
 *
 * @typeParam Info Type of the `respcast.info` claim. It is not checked.
 * @param name May be a ref or a getter. Undefined or null: not known yet.
 */
export function usePresence<Info = unknown, Name extends ChannelName = ChannelName>(
  name: MaybeRefOrGetter<RoomName<Name> | Hint>,
  { enabled = true, countOnly, join }: VuePresenceOptions = {},
): Readonly<ShallowRef<PresenceResult<Info>>> {
  const client = anyClient()
  return useStore(name, enabled, (of) => new PresenceStore<Info>(client, of, { countOnly, join }))
}

/** A declared channel has its own data type. */
export function usePublish<Name extends ChannelName>(
  name: IfDeclared<NameOrSource<Name>, never>,
): VuePublisher<SentData<Name>> & EventSender<ChannelEvents<Name>>
/**
 * Publishes to a channel, and keeps the outcome for the component to show.
 *
 * @param name May be a ref or a getter.
 * @example
 * const { publish, error, pending } = usePublish('room:7')
 */
export function usePublish<Data = unknown>(
  name: MaybeRefOrGetter<UndeclaredName | Hint>,
): VuePublisher<Data> & EventSender<Record<string, unknown>>
export function usePublish<Data>(
  name: MaybeRefOrGetter<Bytes | null | undefined>,
): VuePublisher<Data> & EventSender<Record<string, unknown>> {
  const client = anyClient()
  // Synchronous, so that a message that directly follows a change of name goes to the new channel.
  const state = useStore(name, true, (of) => publishStore<Data>(client, of), 'sync')
  return {
    publish: (data, options) => state.value.publish(data, options),
    emit: (...args) => state.value.emit(...args),
    error: computed(() => state.value.error),
    cause: computed(() => state.value.cause),
    pending: computed(() => state.value.pending),
  }
}

/** A {@link PublishSnapshot} with a ref for each value, so that it can be destructured. */
export type VuePublisher<Data = unknown> = Pick<PublishSnapshot<Data>, 'publish'> & {
  readonly [Field in Exclude<keyof PublishSnapshot, 'publish'>]: Readonly<
    Ref<PublishSnapshot[Field]>
  >
}

/** The state of the store for the current name. */
function useStore<State, Name>(
  name: MaybeRefOrGetter<Name>,
  enabled: MaybeRefOrGetter<boolean>,
  storeOf: (name: Name | undefined) => Store<State>,
  flush: 'pre' | 'sync' = 'pre',
): ShallowRef<State> {
  const state: ShallowRef<State> = shallowRef(storeOf(undefined).snapshot())
  if (isOnServer()) return state
  watch(
    () => (toValue(enabled) ? toValue(name) : undefined),
    (of, _before, onCleanup) => {
      const store = storeOf(of)
      const end = store.subscribe(() => {
        state.value = store.snapshot()
      })
      state.value = store.snapshot()
      onCleanup(end)
    },
    { immediate: true, flush },
  )
  return state
}

/** The state of the connection, with its reason. */
export function useConnection(): Readonly<ShallowRef<ConnectionState>> {
  const client = anyClient()
  const state = shallowRef(client.state)
  if (isOnServer()) return state
  onScopeDispose(
    client.on('state', (next) => {
      state.value = next
    }),
  )
  return state
}

export { RespcastProvider } from './provider.ts'
export { reloadQueries } from '../store/index.ts'
export type { LiveLoad, LiveSnapshot } from '../store/live-store.ts'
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
