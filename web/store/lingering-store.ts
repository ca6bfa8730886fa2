import type { RespcastClient } from '../client/client.ts'
import type { Handle } from '../client/registry/handle.ts'

/**
 * Time that a channel stays subscribed after the last component stopped showing it. Milliseconds.
 *
 * A component that is replaced by another one of the same channel, or that StrictMode mounts twice, causes no traffic.
 */
export const LINGER_MS = 1000

/** The fields by which a component shows a denial. */
const DENIAL_FIELDS = ['status', 'denial'] as const

/** The part of a store's state that reports a denial. */
export type DenialState = Readonly<Record<(typeof DENIAL_FIELDS)[number], unknown>>

/** A store that runs while it has listeners, and a little longer. Changes that arrive together are reported once. */
export abstract class LingeringStore<State extends DenialState> {
  readonly #listeners = new Set<() => void>()
  #state: State
  /** The state as components get it; undefined until one asks for it. */
  #snapshot: State | undefined
  #showsDenial = false
  #linger: ReturnType<typeof setTimeout> | undefined
  #isScheduled = false

  constructor(state: State) {
    this.#state = state
  }

  /** Adds a listener. @returns A function that removes it. */
  readonly subscribe = (listener: () => void): (() => void) => {
    this.#listeners.add(listener)
    clearTimeout(this.#linger)
    this.start()
    return () => {
      if (!this.#listeners.delete(listener)) return
      if (this.#listeners.size === 0) this.#linger = setTimeout(() => this.stop(), LINGER_MS)
    }
  }

  readonly snapshot = (): State => (this.#snapshot ??= this.#observed(this.#state))

  /** Reports whether a component has read `status` or `denial`. If none has, the client prints a denial. */
  protected readonly showsDenial = (): boolean => this.#showsDenial

  /** The state for the store's own use: reading it does not count for {@link showsDenial}. */
  protected get state(): State {
    return this.#state
  }

  /** Called for each new listener, so also while the store is running. */
  protected abstract start(): void
  protected abstract stop(): void

  protected change(change: Partial<State>): void {
    this.#state = { ...this.#state, ...change }
    this.#snapshot = undefined
    if (this.#isScheduled) return
    this.#isScheduled = true
    queueMicrotask(() => {
      this.#isScheduled = false
      for (const listener of this.#listeners) listener()
    })
  }

  #observed(state: State): State {
    const snapshot = { ...state }
    for (const field of DENIAL_FIELDS) {
      const get = (): unknown => {
        this.#showsDenial = true
        return state[field]
      }
      Object.defineProperty(snapshot, field, { get })
    }
    return snapshot
  }
}

/**
 * Retries a subscriber that was denied from the start, and so has ended, whenever a token or a grant may allow it.
 *
 * @returns A function that stops retrying.
 */
export function retryWhenAllowed(
  client: Pick<RespcastClient, 'on'>,
  current: () => Handle | undefined,
): () => void {
  const retry = (): void => {
    const subscriber = current()
    if (subscriber?.status === 'ended') void subscriber.retry(false)
  }
  const ends = [client.on('accepted', retry), client.on('granted', retry)]
  return () => {
    for (const end of ends) end()
  }
}
