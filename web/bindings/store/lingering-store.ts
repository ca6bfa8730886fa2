import type { RespcastClient } from '../../client/client.ts'
import type { BindingOptions, Handle } from '../../client/registry/handle.ts'
import { NO_LOGIN } from '../../client/registry/registry.ts'
import type { Bytes, Denial, Pause, SubscriptionStatus } from '../../client/types.ts'
import { denialText } from './error-text.ts'
import { watchLoginError } from './login-error.ts'
import { keyOf } from './name-key.ts'
import { warnOfSetup } from './setup-warning.ts'
import type { Store } from './store.ts'

/**
 * Time that a channel stays subscribed after the last component stopped showing it. Milliseconds.
 *
 * A component that is replaced by another one of the same channel, or that StrictMode mounts twice, causes no traffic.
 */
export const LINGER_MS = 1000

/** The fields by which a component shows a denial. */
const DENIAL_FIELDS = ['status', 'denial', 'error'] as const

/** The part of a store's state that reports a denial. */
export interface DenialState {
  readonly status: SubscriptionStatus
  /** The last denial, until the server confirms the name again. */
  readonly denial: Denial | undefined
  /** The temporary error that keeps the name `pending`. */
  readonly paused?: Pause | undefined
  /** True until the name is first live or denied. */
  readonly loading: boolean
  /** Why the name or the whole login is denied, as text for people. */
  readonly error?: string | undefined
}

type Client = Pick<RespcastClient, 'state' | 'on'>

/** The stores of each client that are running. */
const RUNNING = new WeakMap<Client, Set<LingeringStore<DenialState>>>()

/** A store that runs while it has listeners, and a little longer. Changes that arrive together are reported once. */
export abstract class LingeringStore<State extends DenialState> implements Store<State> {
  readonly #client: Client
  readonly #key: string | undefined
  readonly #running: Set<LingeringStore<DenialState>>
  /** Other stores that wait for the next change. */
  readonly #waiters: (() => void)[] = []
  readonly #listeners = new Set<() => void>()
  #state: State
  /** The state as components get it; undefined until one asks for it. */
  #snapshot: State | undefined
  #showsDenial = false
  #wasLive = false
  #linger: ReturnType<typeof setTimeout> | undefined
  #isScheduled = false
  #loginError: string | undefined
  #endLoginWatch: (() => void) | undefined

  constructor(client: Client, name: Bytes | null | undefined, state: State) {
    this.#client = client
    this.#key = keyOf(name)
    this.#running = RUNNING.get(client) ?? new Set()
    RUNNING.set(client, this.#running)
    this.#state = state
  }

  /** Adds a listener. @returns A function that removes it. */
  readonly subscribe = (listener: () => void): (() => void) => {
    this.#listeners.add(listener)
    clearTimeout(this.#linger)
    this.start()
    if (this.#key !== undefined && !this.#running.has(this)) this.#join()
    return () => {
      if (!this.#listeners.delete(listener)) return
      if (this.#listeners.size > 0) return
      if (this.lingers) this.#linger = setTimeout(() => this.#leave(), LINGER_MS)
      else queueMicrotask(() => this.hasListeners || this.#leave())
    }
  }

  readonly snapshot = (): State => (this.#snapshot ??= this.#observed())

  /** The client prints a denial unless a component has read one of the {@link DENIAL_FIELDS}: here, or of a denied store of the same name. */
  protected readonly binding: BindingOptions = {
    showsDenial: () =>
      this.#showsDenial || this.#namesakes.some((store) => store.#showsDenial && store.#error),
    rendered: async () => {
      // The server answers for a channel and for its presence separately.
      for (const store of this.#namesakes) await store.decided()
      // A component may read `error` only once `loading` is over. Listeners run in one microtask, and frameworks render in the next.
      await Promise.resolve()
      await Promise.resolve()
    },
  }

  /** The fields to show while the whole client has no access. A provider's client is then `idle`, so its handles are not denied. */
  protected readonly withoutLogin: Partial<State> = {}

  /** False: it stops unless a listener returns at once, as in StrictMode. */
  protected readonly lingers: boolean = true

  /** The state for the store's own use: reading it does not count for {@link binding}. */
  protected get state(): State {
    return this.#state
  }

  /** Resolves when the store is no longer `pending`. */
  protected async decided(): Promise<void> {
    while (this.#running.has(this) && this.#state.status === 'pending' && !this.#error)
      await new Promise<void>((resolve) => this.#waiters.push(resolve))
  }

  protected get hasListeners(): boolean {
    return this.#listeners.size > 0
  }

  /** Called for each new listener, so also while the store is running. */
  protected abstract start(): void
  protected abstract stop(): void

  /** The name or the whole login has been denied. */
  protected lostAccess(): void {}

  protected change(change: Partial<State> | Partial<DenialState>): void {
    this.#state = { ...this.#state, ...change }
    this.#snapshot = undefined
    if (this.#isScheduled) return
    this.#isScheduled = true
    queueMicrotask(() => {
      this.#isScheduled = false
      for (const listener of this.#listeners) listener()
      for (const resolve of this.#waiters.splice(0)) resolve()
    })
  }

  /** Takes the status of the store's handle. @param isHeld False if the store has given the handle up. */
  protected changeStatus(status: SubscriptionStatus, isHeld: boolean): void {
    this.#wasLive ||= status === 'live'
    if (status !== 'pending' && this.#state.paused) this.change({ paused: undefined })
    const isLoggingIn = status === 'pending' && this.#state.denial?.code === NO_LOGIN
    if (status === 'live' || isLoggingIn) this.change({ status, denial: undefined })
    else if (status !== 'ended' || this.#state.status !== 'denied') this.change({ status })
    // The client was closed, so nothing is on its way.
    if (status === 'ended' && isHeld) this.change({ loading: false })
  }

  /** The server has confirmed the name, which may still be `pending` for a load. */
  protected confirmed(): void {
    const { denial, paused } = this.#state
    if (denial) this.change({ denial: undefined })
    if (paused && paused.code !== 'LOADFAILED') this.change({ paused: undefined })
  }

  /** Takes a denial. If a component shows it, the client prints nothing, and the text for people would hide a setup mistake. */
  protected denied(denial: Denial): void {
    this.change({ denial, loading: false })
    this.lostAccess()
    if (denial.code === NO_LOGIN || (this.#wasLive && denial.code === 'NOPERM')) return
    void this.binding.rendered?.().then(() => {
      if (this.binding.showsDenial?.()) return warnOfSetup(this.#client as RespcastClient, denial)
    })
  }

  /** Asks again for whatever was denied: the login, or the name. */
  protected retry(...handles: (Handle | undefined)[]): void {
    if (this.#loginError) (this.#client as RespcastClient).retry()
    for (const handle of handles) void handle?.retry()
  }

  get #error(): string | undefined {
    const { denial } = this.#state
    return this.#loginError ?? (denial && denialText(denial))
  }

  get #namesakes(): LingeringStore<DenialState>[] {
    return [...this.#running].filter((store) => store !== this && store.#key === this.#key)
  }

  #join(): void {
    this.#running.add(this)
    this.#endLoginWatch = watchLoginError(this.#client, (text) => {
      if (text === this.#loginError) return
      this.#loginError = text
      this.change({})
      if (text !== undefined) this.lostAccess()
    })
  }

  #leave(): void {
    this.#running.delete(this)
    this.#endLoginWatch?.()
    this.stop()
  }

  #observed(): State {
    const loading = this.#state.loading && !this.#loginError
    const state = {
      ...this.#state,
      ...(this.#loginError && this.withoutLogin),
      loading,
      error: this.#error,
    }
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
  ...handles: (() => Handle | undefined)[]
): () => void {
  const retry = (): void => {
    for (const subscriber of handles.map((current) => current()))
      if (subscriber?.status === 'ended') void subscriber.retry(false)
  }
  const ends = [client.on('accepted', retry), client.on('granted', retry)]
  return () => {
    for (const end of ends) end()
  }
}
