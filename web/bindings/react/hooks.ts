import {
  useCallback,
  useContext,
  useEffect,
  useInsertionEffect,
  useMemo,
  useRef,
  useSyncExternalStore,
} from 'react'
import type { DataIn, NameIn, Publishable } from '../../client/channels.ts'
import type { RespcastClient } from '../../client/client.ts'
import type { AnyCodec, CodecName, DataOf } from '../../client/codec.ts'
import type { Schema } from '../../../shared/base/standard-schema.ts'
import type {
  Binary,
  Bytes,
  ConnectionState,
  Message,
  RecordedMessage,
} from '../../client/types.ts'
import {
  ChannelStore,
  keyOf,
  PresenceStore,
  publishStore,
  subscriptionGroup,
} from '../store/index.ts'
import type {
  AnyClient,
  ChannelOptions,
  ChannelSnapshot,
  FollowOptions,
} from '../store/channel-store.ts'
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
  RegisteredChannels,
  RoomName,
  SentData,
} from '../store/register.ts'
import type { GroupOptions, Names, SubscriptionListOptions } from '../store/subscription-group.ts'
import type { EventSubscriptionOptions, SubscriptionSnapshot } from '../store/subscription-store.ts'
import { ClientContext } from './provider.ts'

/**
 * The client of the nearest {@link RespcastProvider}: to publish, for example.
 *
 * @typeParam Channels What the client was connected with; by default what `Register` says.
 * @throws {Error} Outside of a provider.
 */
export function useRespcast<
  Channels extends object = RegisteredChannels,
>(): RespcastClient<Channels> {
  // Whoever made the client knows its channels.
  return useAnyClient() as RespcastClient<Channels>
}

/** The client of the nearest {@link RespcastProvider}. @throws {Error} Outside of one. */
function useAnyClient(): AnyClient {
  const client = useContext(ClientContext)
  if (!client) throw new Error('Wrap this component in a RespcastProvider')
  return client
}

/** Only the overloads for a schema accept one. The others would allow a `reduce` that does not fit it. */
type NoSchema<Options> = Options extends unknown ? Omit<Options, 'schema'> : never

/** {@link ChannelOptions} that name a codec, which makes the data. */
type CodedOptions<Choice extends CodecName | AnyCodec, Value> = NoSchema<
  ChannelOptions<DataOf<Choice>, Value>
> & { readonly codec: Choice }

/**
 * `useChannel<string>(name)`: `string` is the type of the data. This overload comes first because `string` is also a valid type of a
 * name. It matches no other call.
 */
export function useChannel<Data = never, Value = Message<Data> | undefined>(
  name: string extends Data ? Bytes | null | undefined : never,
  options?: ChannelOptions<NoInfer<Data>, Value>,
): ChannelSnapshot<Value>
/** With a `schema`, the data has its type. With `from` or `latest`, each message has a position. */
export function useChannel<Data, Value = RecordedMessage<Data> | undefined>(
  name: Bytes | null | undefined,
  options: FollowOptions<Data, Value> & { readonly schema: Schema<Data> },
): ChannelSnapshot<Value>
export function useChannel<Data, Value = Message<Data> | undefined>(
  name: Bytes | null | undefined,
  options: ChannelOptions<Data, Value> & { readonly schema: Schema<Data> },
): ChannelSnapshot<Value>
export function useChannel<
  Choice extends CodecName | AnyCodec,
  Value = RecordedMessage<DataOf<Choice>> | undefined,
>(
  name: Bytes | null | undefined,
  options: NoSchema<FollowOptions<DataOf<Choice>, Value>> & { readonly codec: Choice },
): ChannelSnapshot<Value>
/**
 * Hears a channel as long as the component is mounted, and renders it again when something comes.
 *
 * Components of one channel share one subscription of the server. The channel stays subscribed for a second after the last
 * component is gone, so that mounting again (StrictMode, navigation) neither misses messages nor causes traffic. A change of the
 * name starts over with the initial value.
 *
 * Of two `codec` objects the one of the last rendering counts. The data has the type of the `codec` here, else that of the channel in `Register`.
 *
 * @param name Undefined or null: not known yet. Nothing is subscribed, and the status is `pending`.
 * @example
 * const { status, value } = useChannel('room:7', {
 *   codec: 'text',
 *   initial: [] as string[],
 *   reduce: (lines, message) => [...lines, message.data].slice(-100),
 * })
 */
export function useChannel<
  Choice extends CodecName | AnyCodec,
  Value = Message<DataOf<Choice>> | undefined,
>(name: Bytes | null | undefined, options: CodedOptions<Choice, Value>): ChannelSnapshot<Value>
export function useChannel<
  Name extends NameIn<RegisteredChannels>,
  Value = RecordedMessage<DataIn<RegisteredChannels, Name>> | undefined,
>(
  name: NameArgument<Name>,
  options: NoSchema<FollowOptions<DataIn<RegisteredChannels, Name>, Value>>,
): ChannelSnapshot<Value>
export function useChannel<
  Name extends NameIn<RegisteredChannels>,
  Value = Message<DataIn<RegisteredChannels, Name>> | undefined,
>(
  name: NameArgument<Name>,
  options?: NoSchema<ChannelOptions<DataIn<RegisteredChannels, Name>, Value>>,
): ChannelSnapshot<Value>
/** `useChannel<Data>(name)`: you state the type of the data. */
export function useChannel<Data, Value = Message<Data> | undefined>(
  name:
    | IfDeclared<unknown extends Data ? never : ChannelName, ChannelName>
    | Hint
    | Binary
    | null
    | undefined,
  options?: NoSchema<ChannelOptions<NoInfer<Data>, Value>>,
): ChannelSnapshot<Value>
export function useChannel(
  name: Bytes | null | undefined,
  options: ChannelOptions<unknown, unknown> = {},
): ChannelSnapshot<unknown> {
  const client = useAnyClient()
  const { kind = 'channel', codec, schema, from, latest, initial, enabled = true } = options
  const wanted = enabled ? name : undefined
  const key = keyOf(wanted)
  // An object may be made anew at each rendering: it changes nothing but the reading of messages.
  const choice = typeof codec === 'object' ? 'own' : codec
  const store = useMemo(
    () =>
      new ChannelStore<unknown, unknown>(
        client,
        { kind, name: wanted, codec, schema, from, latest },
        initial,
      ),
    // `name` counts by its bytes, and `initial` and `from` only after a gap.
    [client, kind, key, choice, latest, schema === undefined],
  )
  useEffect(() => {
    store.reaction = options
    store.codec = codec
    store.schema = schema
  })
  const state = useSyncExternalStore(store.subscribe, store.snapshot, store.snapshot)
  const rendered = useRef(state)
  useEffect(() => {
    store.offer({ from, initial }, rendered.current !== state)
    rendered.current = state
  })
  return state
}

/** With a list of channels, an event for several of them arrives once, and a change of the list leaves the others live. */
export function useSubscription<Name extends ChannelName>(
  names: OnlyList<Name>,
  options?: SubscriptionListOptions<ChannelData<NoInfer<Name>>, NoInfer<Name>>,
): SubscriptionSnapshot
/**
 * Calls `on`, `onMessage` and `onChange` for messages while the component is mounted. It keeps no data, and a message causes no rendering.
 *
 * @param name Undefined or null: not known yet. Nothing is subscribed, and the status is `pending`.
 * @example
 * useSubscription(`org:${org}:orders`, { onChange: load })
 */
export function useSubscription<Name extends ChannelName, Listed extends ChannelName = Name>(
  name: NameArgument<Name> | ListArgument<Listed> | Hint,
  options?: EventSubscriptionOptions<ChannelData<NoInfer<Listed>>>,
): SubscriptionSnapshot
export function useSubscription(
  name: Names,
  given: { readonly enabled?: boolean } = {},
): SubscriptionSnapshot {
  const client = useAnyClient()
  const options = given as GroupOptions
  const wanted = given.enabled === false ? undefined : name
  const storeOf = useMemo(() => subscriptionGroup(client), [client])
  // `name` counts by its content.
  const store = useMemo(() => storeOf(wanted, options), [storeOf, keyOf(wanted)])
  useInsertionEffect(() => void (store.options = options))
  return useSyncExternalStore(store.subscribe, store.snapshot, store.snapshot)
}

/**
 * Watches who is in a channel as long as the component is mounted, and a second longer. To be a member, set `join`.
 *
 * @typeParam Info Type of the `respcast.info` claim. It is not checked.
 * @param name Undefined or null: not known yet. Nothing is watched, and the status is `pending`.
 * @example
 * const { members, count, setState } = usePresence<{ name: string }>('room:7')
 */
export function usePresence<Info = unknown, Name extends ChannelName = ChannelName>(
  name: RoomName<Name> | Hint,
  { enabled = true, countOnly = false, join = false }: PresenceStoreOptions = {},
): PresenceResult<Info> {
  const client = useAnyClient()
  const wanted = enabled ? name : undefined
  const key = keyOf(wanted)
  const store = useMemo(
    () => new PresenceStore<Info>(client, wanted, { countOnly, join }),
    // `name` counts by its bytes.
    [client, key, countOnly, join],
  )
  return useSyncExternalStore(store.subscribe, store.snapshot, store.snapshot)
}

/**
 * Publishes to a channel, and keeps the outcome for the component to show.
 *
 * @example
 * const { publish, error, pending } = usePublish('room:7')
 * if (await publish({ text })) setText('')
 */
export function usePublish<
  Data = never,
  Name extends NameIn<RegisteredChannels> = NameIn<RegisteredChannels>,
>(
  name: NameArgument<Name> | Hint,
): PublishSnapshot<[Data] extends [never] ? Publishable<SentData<Name>> : Data> &
  EventSender<ChannelEvents<Name>>
export function usePublish(name: Bytes | null | undefined): PublishSnapshot {
  const client = useAnyClient()
  const store = useMemo(() => publishStore(client, name), [client, keyOf(name)])
  return useSyncExternalStore(store.subscribe, store.snapshot, store.snapshot)
}

/** The state in HTML from a server. It is constant: a part of a page may hydrate when the client is online already. */
const SERVER_STATE: ConnectionState = { status: 'connecting' }

/** The state of the connection, with its reason; renders again when it changes. */
export function useConnection(): ConnectionState {
  const client = useAnyClient()
  const subscribe = useCallback((listener: () => void) => client.on('state', listener), [client])
  const snapshot = (): ConnectionState => client.state
  return useSyncExternalStore(subscribe, snapshot, () => SERVER_STATE)
}
