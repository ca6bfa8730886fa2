import type { Bytes, ConnectionState, Message, RecordedMessage } from '../client/types.ts'
import { channelStore } from '../store/channel-store.ts'
import type {
  AnyClient,
  ChannelOptions,
  ChannelSnapshot,
  FollowOptions,
} from '../store/channel-store.ts'
import type { DenialState, LingeringStore } from '../store/lingering-store.ts'
import { PresenceStore } from '../store/presence-store.ts'
import type { PresenceSnapshot, PresenceStoreOptions } from '../store/presence-store.ts'

/**
 * A store of Svelte that can be read.
 *
 * @see https://svelte.dev/docs/svelte/stores#Store-contract
 */
export interface ReadableStore<Value> {
  /** Calls `run` at once and at each change. @returns Ends that. */
  subscribe(run: (value: Value) => void): () => void
}

type MaybeStore<Value> = Value | ReadableStore<Value>

/** Undefined or null: not known yet. */
type Name = MaybeStore<Bytes | null | undefined>

/** With `from` or `latest`, each message has a position. */
export function channel<Data = unknown, Value = RecordedMessage<Data> | undefined>(
  client: AnyClient,
  name: Name,
  options: MaybeStore<FollowOptions<Data, Value>>,
): ReadableStore<ChannelSnapshot<Value>>
/**
 * A channel as a store: subscribed while somebody subscribes to the store, and a second longer.
 *
 * @param name May be a store: another name starts over with the initial value.
 * @param options May be a store, which is read whenever a name begins, or `enabled` changes.
 * @example
 * const news = channel(client, 'news', {
 *   codec: 'text',
 *   initial: [] as string[],
 *   reduce: (lines, message) => [...lines, message.data],
 * })
 * // in the markup: {$news.status} {$news.value.join(', ')}
 */
export function channel<Data = unknown, Value = Message<Data> | undefined>(
  client: AnyClient,
  name: Name,
  options?: MaybeStore<ChannelOptions<Data, Value>>,
): ReadableStore<ChannelSnapshot<Value>>
export function channel(
  client: AnyClient,
  name: Name,
  options: MaybeStore<ChannelOptions<unknown, unknown>> = {},
): ReadableStore<ChannelSnapshot<unknown>> {
  return readable(client, name, options, (...args) => channelStore(client, ...args))
}

/**
 * The members of a channel as a store: watched while the store has subscribers, and a second longer. To be a member, also use
 * {@link channel}.
 *
 * @typeParam Info Type of the `respcast.info` claim. It is not checked.
 * @example
 * const room = presence(client, 'room:7')
 * // in the markup: {$room.count} online
 */
export function presence<Info = unknown>(
  client: AnyClient,
  name: Name,
  options: MaybeStore<PresenceStoreOptions> = {},
): ReadableStore<PresenceSnapshot<Info>> {
  return readable(client, name, options, (...args) => new PresenceStore<Info>(client, ...args))
}

/** The state of the store for the current name. */
function readable<State extends DenialState, Options extends { readonly enabled?: boolean }>(
  client: AnyClient,
  name: Name,
  options: MaybeStore<Options>,
  storeOf: (name: Bytes | null | undefined, options: Options) => LingeringStore<State>,
): ReadableStore<State> {
  let current: { readonly name: unknown; readonly store: LingeringStore<State> } | undefined
  const currentStore = (): LingeringStore<State> => {
    const given = valueOf(options)
    const wanted = given.enabled === false ? undefined : valueOf(name)
    if (!current || current.name !== wanted)
      current = { name: wanted, store: storeOf(wanted, given) }
    return current.store
  }
  return {
    subscribe: (run) => {
      let store: LingeringStore<State> | undefined
      let endStore = (): void => undefined
      let isEnded = false
      const follow = (): void => {
        const next = isEnded ? store : currentStore()
        if (!next || next === store) return
        store = next
        endStore()
        // Svelte subscribes to stores while it renders on a server, too. That must not start a lazy client.
        const isOnServer = !('window' in globalThis) && client.state.status === 'idle'
        if (!isOnServer) endStore = next.subscribe(() => run(next.snapshot()))
        run(next.snapshot())
      }
      // Later, so that a name and options that are set one after the other begin together.
      const ends = [name, options].map((input) =>
        isStore(input) ? input.subscribe(() => queueMicrotask(follow)) : undefined,
      )
      // After the inputs are held, so that reading one does not start and stop it.
      follow()
      return () => {
        isEnded = true
        endStore()
        for (const end of ends) end?.()
      }
    },
  }
}

function isStore<Value>(input: MaybeStore<Value>): input is ReadableStore<Value> {
  return (
    typeof (input as Partial<ReadableStore<Value>> | null | undefined)?.subscribe === 'function'
  )
}

function valueOf<Value>(input: MaybeStore<Value>): Value {
  if (!isStore(input)) return input
  let current!: Value
  input.subscribe((value) => void (current = value))()
  return current
}

/** The state of the connection as a store. */
export function connection(client: AnyClient): ReadableStore<ConnectionState> {
  return {
    subscribe: (run) => {
      run(client.state)
      return client.on('state', run)
    },
  }
}

export type {
  AnyClient,
  ChannelOptions,
  ChannelReaction,
  ChannelSnapshot,
  ChannelState,
  FollowOptions,
} from '../store/channel-store.ts'
export type {
  PresenceSnapshot,
  PresenceState,
  PresenceStoreOptions,
} from '../store/presence-store.ts'
