// `useLive` is an adapter on `onChange`. A store belongs to one channel and one set of arguments, and others get a new store with its own
// subscription. So no data can pass from one query to the next.

import { argumentKey } from '../../../shared/base/argument-key.ts'
import { inTime } from '../../../shared/base/in-time.ts'
import type { RespcastClient } from '../../client/client.ts'
import type { ClientTimer } from '../../client/environment.ts'
import type { Subscriber } from '../../client/subscription/subscriber.ts'
import type { Bytes } from '../../client/types.ts'
import type { AnyClient } from './channel-store.ts'
import { LATER_USERS } from './later-users.ts'
import type { DenialState } from './lingering-store.ts'
import { textOf } from './snapshot-changes.ts'
import { SubscriptionStore, type SubscriptionSnapshot } from './subscription-store.ts'

/** A page without data waits this long for its subscription. It then loads without one, since the server may be out of reach. */
const FIRST_LOAD_MS = 1000

/** That wait doubles up to this, until there is data. */
const LAST_LOAD_MS = 30_000

/** Fetches the data, and throws if that fails. The signal aborts when the result is not needed anymore. */
export type LiveLoad<Data> = (signal: AbortSignal) => Data | PromiseLike<Data>

/** Options of `useLive`. */
export interface LiveOptions<Data> {
  /** Data that a server has rendered for the first arguments. For later ones, it counts only if it changes together with them. */
  readonly initial?: Data | undefined
  /** The longest time between two loads, as in `client.subscribe`. It is read when the name or the arguments change. */
  readonly maxAgeMs?: number | undefined
  /** False: nothing is subscribed or loaded, and the status is `pending`. Default true. */
  readonly enabled?: boolean
}

interface Loaded<Data> {
  /** The last result for the current name, arguments and user. Undefined before the first, and after a denial. */
  readonly data: Data | undefined
  /** True while there is neither data nor a denial. */
  readonly loading: boolean
}

/** The result of `useLive`. */
export interface LiveSnapshot<Data> extends SubscriptionSnapshot, Loaded<Data> {}

/** Keeps the result of one query current, while it has listeners. */
export class LiveStore<Data> extends SubscriptionStore<unknown, Loaded<Data>> {
  /** The application's latest function and options, and the {@link liveKey} of its arguments. */
  query: LiveOptions<Data> & { readonly load: LiveLoad<Data>; readonly key: string }
  /** Changed arguments abort the load at once. Their store has subscribed by then, so the server keeps the channel. */
  protected override readonly lingers = false
  readonly #client: RespcastClient
  /** Its `initial` has been the data of a channel, in this store or an earlier one. */
  readonly #hasUsedInitial: boolean
  #hasData: boolean
  #user: string | undefined
  #running: AbortController | undefined
  #firstLoad: ClientTimer | undefined
  #endUserWatch: (() => void) | undefined

  /** @param previous The store of the component's last name and arguments. */
  constructor(
    client: AnyClient,
    name: Bytes | null | undefined,
    query: LiveStore<Data>['query'],
    previous?: LiveStore<Data>,
  ) {
    const isOld =
      previous !== undefined &&
      (previous.#hasUsedInitial || previous.query.key !== query.key) &&
      textOf(previous.query.initial) === textOf(query.initial)
    const data = isOld || LATER_USERS.has(client) ? undefined : query.initial
    const options = { codec: 'bytes', maxAgeMs: query.maxAgeMs } as const
    super(client, name, options, { data, loading: data === undefined })
    this.options = { ...options, onChange: () => this.#load() }
    this.query = query
    this.#client = client as RespcastClient
    this.#hasUsedInitial = isOld || (name !== null && name !== undefined)
    this.#hasData = data !== undefined
  }

  protected override start(): void {
    super.start()
    const { subscription } = this
    if (!subscription || this.#endUserWatch) return
    this.#endUserWatch = this.#client.on('accepted', () => this.#checkUser())
    this.#checkUser()
    this.#loadUnsubscribed(subscription, FIRST_LOAD_MS)
  }

  /** The subscription repeats a failed load only once it is confirmed. */
  #loadUnsubscribed(subscription: Subscriber, waitMs: number): void {
    if (this.#hasData) return
    this.#firstLoad = subscription.host.environment.clock.after(waitMs, () => {
      // A provider's client is idle while it has no user.
      const isStopped = ['idle', 'denied', 'closed'].includes(this.#client.state.status)
      if (!isStopped && !this.#hasData && !this.#running && !subscription.isConfirmed)
        subscription.reload()
      this.#loadUnsubscribed(subscription, Math.min(2 * waitMs, LAST_LOAD_MS))
    })
    this.#firstLoad.unref?.()
  }

  protected override stop(): void {
    super.stop()
    this.#endUserWatch?.()
    this.#endUserWatch = undefined
    this.#abort()
  }

  protected override lostAccess(): void {
    this.#abort()
    this.#hasData = false
    this.change({ data: undefined })
    // A subscription that resumes from the history would not load again.
    this.subscription?.fallBehind()
    this.subscription?.invalidate()
  }

  protected override change(fields: Partial<Loaded<Data> & DenialState>): void {
    const { denial } = { ...this.state, ...fields }
    super.change({ ...fields, loading: !this.#hasData && !denial })
  }

  /** A client of the application's own can continue as another user. */
  #checkUser(): void {
    const user = this.#client.identity?.user
    if (this.#user !== undefined && user !== this.#user) {
      LATER_USERS.add(this.#client)
      this.lostAccess()
    }
    this.#user = user
  }

  #abort(): void {
    this.#firstLoad?.cancel()
    this.#running?.abort()
    this.#running = undefined
  }

  async #load(): Promise<void> {
    // One that is still running has timed out.
    this.#running?.abort()
    const { signal } = (this.#running = new AbortController())
    try {
      const data = await inTime(Promise.resolve(this.query.load(signal)), signal)
      if (signal.aborted) return
      this.#hasData = true
      this.change({ data })
    } catch (error) {
      // One that has timed out must not count as a late response.
      if (!signal.aborted || this.#running) throw error
    } finally {
      if (!signal.aborted) this.#running = undefined
    }
  }
}

const identities = new WeakMap<WeakKey, number>()
let lastIdentity = 0

/** Arguments count by their content, so that an object can be written inline. Functions and instances without `toJSON` count by their identity. */
export function liveKey(args: readonly unknown[]): string {
  if (!Array.isArray(args))
    throw new TypeError(
      'useLive needs an array with the arguments of its query, such as [filter, page]',
    )
  return argumentKey(args, (value) => {
    if (typeof value === 'symbol') return `symbol ${JSON.stringify(value.description)}`
    if (value instanceof URLSearchParams) return `query ${value.toString()};`
    // Such as a date of any library, or a URL.
    if ('toJSON' in value) return `JSON ${JSON.stringify(value)}`
    if (value instanceof Set || value instanceof Map) return `items ${liveKey([...value])}`
    if (!identities.has(value)) identities.set(value, ++lastIdentity)
    return `#${identities.get(value)}`
  })
}
