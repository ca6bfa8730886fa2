import { bindMembers } from '../bind-members.ts'
import { deferred } from '../deferred.ts'
import type { Emitter } from '../emitter.ts'
import { ClosedError, DeniedError } from '../errors.ts'
import type { RespcastError } from '../errors.ts'
import type { PresenceEvents } from '../presence/types.ts'
import type { Gap, SubscriptionEvents, SubscriptionStatus } from '../types.ts'

/** The events of subscriptions and of rooms, other than messages. */
type Notices = Omit<SubscriptionEvents, 'message'> & PresenceEvents

/** Options that only the framework bindings pass. */
export interface BindingOptions {
  /** Reports whether the application shows denials. A binding always listens, so its listeners prove nothing. */
  readonly showsDenial?: () => boolean
  /** Resolves once `showsDenial` has its answer for the current denial. */
  readonly rendered?: () => Promise<void>
  /** Publishes may have failed, although no message is missing. */
  readonly onOutage?: (span: Gap) => void
  /** Reports whether the application has this callback. A binding always passes its own. */
  readonly hasLoad?: (name: 'onStale' | 'onChange') => boolean
  /** Reports whether the application reads the messages, and has no listener for gaps. A binding always passes both. */
  readonly overlooksGaps?: () => boolean
  /** As `maxAgeMs`, but for `onStale`, which is the element's reload. */
  readonly staleAgeMs?: number | undefined
  /** See `Subscriber.loadedMs`. Given by a binding that continues an earlier subscription. */
  readonly loadedMs?: number | undefined
}

export interface HandleParts {
  readonly name: string
  readonly options: BindingOptions & {
    readonly signal?: AbortSignal
    readonly on?: { readonly [Name in keyof Notices]?: (detail: Notices[Name]) => void }
  }
  /** Adds it to its registry, which asks the server for its name. @param mayAsk See {@link Handle.retry}. */
  join(mayAsk: boolean): void
  /** Removes it from its registry. @returns Resolves when the server has answered. */
  leave(error: RespcastError): Promise<void>
  /** The server has reported that it cannot deliver to it now. */
  isInterrupted(): boolean
  /** Takes errors of the application's callbacks. */
  readonly events: Emitter
}

/** Reports whether the application learns of a denial through any of the handles. Deferred: a denial within `subscribe` precedes the caller's listeners. */
export async function areHandled(handles: readonly Handle[]): Promise<boolean> {
  await Promise.all(handles.map((handle) => handle.rendered()))
  return handles.some((handle) => handle.isHandled)
}

/** Some platforms have no events: then handlers and loops work, and there is nothing to add a listener to. */
const HAS_EVENTS = typeof EventTarget === 'function' && typeof CustomEvent === 'function'
const Target = HAS_EVENTS ? EventTarget : (Object as unknown as typeof EventTarget)

/** The application's hold on a name: the status, events and retries that subscriptions and rooms have in common. */
export class Handle extends Target {
  readonly name: string
  /** `ready` was resolved once: a later denial is reported, and does not end it. */
  wasReady = false
  /** It got a temporary error, and has not been live or denied since. */
  isPaused = false
  /** The server has ended it, and the denial waits for its reason. No event reports this: listeners expect `denied` after `live`. */
  isLost = false
  /** The application has taken a promise or an iterator, which throws a denial that comes before the first confirmation. */
  isAwaited = false
  /** The whole login is denied, which its own `retry` cannot change. */
  lacksLogin = false
  /** The events that `addEventListener` was called for. */
  protected readonly listened = new Set<string>()
  /** The error that ended it. */
  protected error: RespcastError | undefined
  readonly #parts: HandleParts
  readonly #abort = (): void => void this.unsubscribe()
  #ready = deferred()
  #isRejected = false
  #status: SubscriptionStatus = 'pending'
  #isConfirmed = false

  constructor(parts: HandleParts) {
    super()
    bindMembers(this)
    this.#parts = parts
    this.name = parts.name
  }

  get ready(): Promise<void> {
    this.isAwaited = true
    return this.#ready.promise
  }

  /** The application learns of a denial through this handle. */
  get isHandled(): boolean {
    const { on, showsDenial } = this.#parts.options
    return (
      showsDenial?.() ??
      ((this.isAwaited && !this.wasReady) ||
        (['denied', 'status'] as const).some((name) => on?.[name] ?? this.listened.has(name)))
    )
  }

  get isBinding(): boolean {
    return this.#parts.options.showsDenial !== undefined
  }

  /** See {@link BindingOptions.rendered}. */
  async rendered(): Promise<void> {
    await this.#parts.options.rendered?.()
  }

  get status(): SubscriptionStatus {
    return this.isLost ? 'pending' : this.#status
  }

  /** It is live, or would be without an outage of the server or a load that is still to succeed. */
  get isConfirmed(): boolean {
    return this.#isConfirmed && !this.isLost
  }

  /** A message that is published now arrives. */
  get isReceiving(): boolean {
    return this.isConfirmed && !this.#parts.isInterrupted()
  }

  unsubscribe(): Promise<void> {
    return this.#parts.leave(new ClosedError('ERR_CLOSED', 'The subscription was closed'))
  }

  /** @param mayAsk False for an automatic retry, which must not cause a token request. */
  retry(mayAsk = true): Promise<void> {
    if (this.#status === 'denied' ? !this.lacksLogin : this.error instanceof DeniedError) {
      this.#ready = deferred()
      this.#isRejected = false
      this.start(mayAsk)
    }
    return this.ready
  }

  override addEventListener(...args: Parameters<EventTarget['addEventListener']>): void {
    this.listened.add(args[0])
    super.addEventListener(...args)
  }

  // On a platform without the symbol this is a method named `undefined`, which is never called.
  [Symbol.asyncDispose](): Promise<void> {
    return this.unsubscribe()
  }

  /** Asks for the name, for the first time or again. */
  start(mayAsk = true): void {
    const { signal } = this.#parts.options
    this.error = undefined
    this.lacksLogin = false
    signal?.addEventListener('abort', this.#abort)
    if (signal?.aborted) this.#abort()
    else this.#parts.join(mayAsk)
  }

  /** Takes the state of its name on the server. */
  enter(status: SubscriptionStatus): void {
    this.isLost = false
    if (this.error && status !== 'ended') return
    this.#isConfirmed = status === 'live'
    if (status !== 'pending') this.isPaused = false
    if (status === 'live') {
      // A first denial may have rejected `ready` without ending it.
      if (this.#isRejected) this.#ready = deferred()
      this.#isRejected = false
      this.wasReady = true
      this.#ready.resolve()
    }
    this.show(status)
  }

  /** Checks its status again, after the server's state or the clock has changed. */
  refresh(): void {
    if (this.isConfirmed) this.enter('live')
  }

  /** Rejects `ready`, if it is pending. */
  reject(error: RespcastError): void {
    this.#isRejected = !this.wasReady
    this.#ready.reject(error)
  }

  end(error: RespcastError): void {
    this.error = error
    this.reject(error)
    this.#parts.options.signal?.removeEventListener('abort', this.#abort)
    this.enter('ended')
  }

  /** Notifies the listeners of an event. */
  emit<Name extends keyof Notices>(name: Name, detail: Notices[Name]): void {
    const listener = this.#parts.options.on?.[name] as ((detail: unknown) => void) | undefined
    this.#parts.events.guard(() => listener?.call(this.#parts.options.on, detail))
    this.dispatch(name, detail)
  }

  /** Reports whether the application's data is out of date, although messages may arrive. */
  protected isBehind(): boolean {
    return false
  }

  /** Changes the status. `live` shows as `pending` while the server cannot deliver, or the data is behind. */
  protected show(status: SubscriptionStatus): void {
    const shown = status === 'live' && (!this.isReceiving || this.isBehind()) ? 'pending' : status
    if (this.#status === shown) return
    this.#status = shown
    this.emit('status', shown)
  }

  protected dispatch(name: string, detail: unknown): void {
    if (HAS_EVENTS) this.dispatchEvent(new CustomEvent(name, { detail }))
  }
}
