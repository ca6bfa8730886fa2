import { firstCopies, namesIn, statusOfAll } from '../../client/subscription/list.ts'
import type { Bytes } from '../../client/types.ts'
import type { AnyClient } from './channel-store.ts'
import type { Store } from './store.ts'
import { deliver, gapListenerIn, overlooksGaps, SubscriptionStore } from './subscription-store.ts'
import type {
  EventSubscriptionOptions,
  SubscriptionOptions,
  SubscriptionSnapshot,
} from './subscription-store.ts'

/** Options of a subscription to a list of channels. */
export interface SubscriptionListOptions<Data = unknown, Name = string> extends Omit<
  EventSubscriptionOptions<Data>,
  'onStale' | 'onChange'
> {
  /** Load a channel's data here. It is called for each channel when it is first live, and whenever its messages may have been missed. */
  readonly onStale?: ((channel: Name) => unknown) | undefined
  /** The same, and also after a message of that channel. It runs on a timer only if you set `maxAgeMs`. */
  readonly onChange?: ((channel: Name) => unknown) | undefined
}

/** A name, or a list of names. Undefined or null: not known yet. */
export type Names = Bytes | readonly string[] | null | undefined

/** The options for any {@link Names}. */
export type GroupOptions = Omit<SubscriptionListOptions, 'enabled'>

/** The store of a binding's current names. */
export type GroupStore = Store<SubscriptionSnapshot> & { options: GroupOptions }

/**
 * Returns a function that makes the store for one component's names, whenever they change. A list takes over the channels that it shares
 * with the previous one, so those stay live.
 */
export function subscriptionGroup(
  client: AnyClient,
): (names: Names, options: GroupOptions) => GroupStore {
  const isFirst = firstCopies()
  let held = new Map<string, Store<SubscriptionSnapshot>>()
  let current: GroupStore

  const memberOf = (
    name: string,
    { codec, maxAgeMs = Infinity }: GroupOptions,
  ): Store<SubscriptionSnapshot> =>
    held.get(name) ??
    new SubscriptionStore(client, name, {
      codec,
      maxAgeMs,
      onMessage: (message) => isFirst(message) && deliver(current.options, message),
      on: { gap: (gap) => gapListenerIn(current.options.on)?.(gap) },
      overlooksGaps: () => overlooksGaps(current.options),
      hasLoad: (load) => current.options[load] !== undefined,
      onStale: () => current.options.onStale?.(name),
      onChange: () => current.options.onChange?.(name),
    })

  return (names, options) => {
    if (!Array.isArray(names))
      return new SubscriptionStore(client, names as Bytes, options as SubscriptionOptions)
    const members = new Map([...namesIn(names)].map((name) => [name, memberOf(name, options)]))
    let parts: SubscriptionSnapshot[] = []
    let whole = combined(parts)
    const store: GroupStore = {
      options,
      subscribe: (listener) => {
        // Not earlier, because React may discard a rendering.
        held = members
        current = store
        const ends = [...members.values()].map((member) => member.subscribe(() => listener()))
        return () => ends.forEach((end) => end())
      },
      snapshot: () => {
        const next = [...members.values()].map((member) => member.snapshot())
        if (next.some((part, at) => part !== parts[at])) whole = combined((parts = next))
        return whole
      },
    }
    return store
  }
}

/** It has getters, because a store prints a denial unless a component reads it. */
function combined(parts: readonly SubscriptionSnapshot[]): SubscriptionSnapshot {
  return {
    get status() {
      return statusOfAll(parts)
    },
    get denial() {
      return parts.map(({ denial }) => denial).find(Boolean)
    },
    get error() {
      return parts.map(({ error }) => error).find(Boolean)
    },
    paused: parts.find(({ paused }) => paused)?.paused,
    loading: parts.some(({ loading }) => loading),
    retry: () => parts.forEach(({ retry }) => retry()),
    reload: () => parts.forEach(({ reload }) => reload()),
  }
}
