import type { Message, MessageHandler, Subscription, SubscriptionStatus } from '../types.ts'
import { eventIn } from './named.ts'
import type { SubscribeOptions } from './subscriber.ts'

/** The characters of the events that a list remembers. One channel's whole replay can precede that of the next. */
const MAX_REMEMBERED = 4_000_000

/** A subscription to several channels. */
export interface SubscriptionList<Name = string> {
  /** `live` if every channel is. Otherwise the first of `denied`, `ended` and `pending` that a channel has. */
  readonly status: SubscriptionStatus
  /** Resolves once all current channels have been live, and rejects if one is denied from the start. */
  readonly ready: Promise<void>
  /** Replaces the list. The channels that stay in it miss no message. */
  set(this: void, channels: readonly Name[]): void
  /** Calls `reload` of each channel's subscription. */
  reload(this: void): void
  /** Ends all its subscriptions. */
  unsubscribe(this: void): Promise<void>
}

type Member = Pick<Subscription, 'status' | 'ready' | 'reload' | 'unsubscribe'>

/** Keeps one subscription for each name. */
export function subscribeToList(
  add: (name: string, handler: MessageHandler<unknown>, options: SubscribeOptions) => Member,
  first: readonly string[],
  handler: MessageHandler<unknown> | undefined,
  options: SubscribeOptions,
): SubscriptionList {
  const members = new Map<string, Member>()
  const isFirst = firstCopies()
  // A hundred channels would cost a hundred loads a minute.
  const { maxAgeMs = Infinity } = options
  let isEnded = false
  const take = (message: Message<unknown>): unknown => isFirst(message) && handler?.(message)
  const set = (channels: readonly string[]): void => {
    const names = namesIn(channels)
    if (isEnded) return
    for (const [name, member] of members)
      if (!names.has(name) && members.delete(name)) void member.unsubscribe()
    for (const name of names) {
      if (members.has(name) && members.get(name)?.status !== 'ended') continue
      const [onStale, onChange] = [options.onStale, options.onChange].map(
        (load?: (channel: string) => unknown) => load && (() => load(name)),
      )
      members.set(name, add(name, take, { ...options, onStale, onChange, maxAgeMs }))
    }
  }
  const all = async (of: (member: Member) => Promise<void>): Promise<void> => {
    await Promise.all([...members.values()].map(of))
  }
  set(first)
  return {
    get status() {
      return isEnded ? 'ended' : statusOfAll([...members.values()])
    },
    get ready() {
      const ready = all((member) => member.ready)
      ready.catch(() => undefined)
      return ready
    },
    set,
    reload: () => members.forEach((member) => member.reload()),
    unsubscribe: () => {
      isEnded = true
      return all((member) => member.unsubscribe())
    },
  }
}

/** The distinct names of a list. @throws {TypeError} */
export function namesIn(channels: readonly string[]): Set<string> {
  if (!Array.isArray(channels) || channels.some((name) => typeof name !== 'string'))
    throw new TypeError('A list of channels must be an array of strings')
  return new Set(channels)
}

/** See {@link SubscriptionList.status}. */
export function statusOfAll(members: readonly Pick<Member, 'status'>[]): SubscriptionStatus {
  const statuses = members.map(({ status }) => status)
  return (['denied', 'ended', 'pending'] as const).find((one) => statuses.includes(one)) ?? 'live'
}

/**
 * Returns a filter that passes an event for several channels once. It compares whole messages: by the id alone, a page that has seen one
 * copy could suppress the others.
 */
export function firstCopies(): (message: Message<unknown>) => boolean {
  /** The channel that delivered each. A repeat on that channel is another event. */
  const seen = new Map<string, string>()
  let size = 0
  return (message) => {
    if (!eventIn(message)?.id) return true
    const text = message.text()
    if (seen.has(text)) return seen.get(text) === message.channel
    for (const [oldest] of seen) {
      if (size <= MAX_REMEMBERED) break
      seen.delete(oldest)
      size -= oldest.length
    }
    seen.set(text, message.channel)
    size += text.length
    return true
  }
}
