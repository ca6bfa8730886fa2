import { fullJitter } from '../../../shared/base/backoff.ts'
import { utf8Text } from '../../../shared/base/bytes.ts'
import { SKIPPED, TRY } from '../../../shared/protocol/try.ts'
import { revocationTextIn } from '../../../shared/protocol/texts.ts'
import type { Link } from '../connection/link.ts'
import { elapsedMs } from '../elapsed.ts'
import type { Emitter } from '../emitter.ts'
import type { ClientTimer, Environment } from '../environment.ts'
import { ClosedError, ConnectionError, DeniedError, ReplyError, RespcastError } from '../errors.ts'
import type { Mode } from '../mode.ts'
import { COMMANDS } from '../subscription/pushes.ts'
import type { Cause, Denial, SubscriptionKind } from '../types.ts'
import { areHandled } from './handle.ts'
import type { Handle } from './handle.ts'
import type { Outages } from './outages.ts'
import { TOO_MANY, type Renewals } from './renewals.ts'

/** Waits before the retry of a command that got a temporary error. */
export const RETRY = { baseMs: 500, maxMs: 5000 }

/** The longest wait for the `revoked` notice that follows an unsubscribe. None comes if the cause is not a revocation. */
const NOTICE_WAIT_MS = 250

/** A name that does not fit into the token is denied after this time. A page that was just left keeps its channels for a second. */
const ROOM_WAIT_MS = 2500

/** One name with all its handles. */
export interface Entry<Held extends Handle> {
  readonly kind: SubscriptionKind
  readonly bytes: Uint8Array
  /** Byte string. */
  readonly key: string
  /** Its key in the registry. */
  readonly id: string
  readonly handles: Set<Held>
  /** `idle`: no connection, or waiting for a retry. `preparing`: waiting for a token. `asked`: sent, not confirmed. `tried`: the same with `TRY`. */
  state: 'idle' | 'preparing' | 'tried' | 'asked' | 'live' | 'denied'
  /** The server holds the name, possibly in a mode that is no longer wanted. */
  isOnServer?: boolean
  /** When the name was last sent to the server, by `elapsedMs`. */
  askedMs: number
  /** The text of the revocation that took the name away, until it is live again. */
  reason?: string | undefined
  /** The number of token requests when it was last wanted anew, or live. A later token's answer is final. */
  requests?: number | undefined
}

/** A command that was sent with `TRY`. */
export interface Trial<Name> {
  readonly batch: readonly Name[]
  /** Resolves to undefined if the names were confirmed. */
  readonly error: Promise<unknown>
}

export interface RegistryParts {
  readonly environment: Environment
  readonly events: Emitter
  readonly outages: Outages
  /** Undefined if denials are final. */
  readonly renewals: Renewals | undefined
  readonly mode: Mode
  /** The connection may have the token of another tab. */
  readonly isShared: boolean
  /** A handle was added or retried. */
  joined(): void
}

/**
 * Keeps names on the server across reconnects: asks for them, retries temporary errors, and reports denials.
 *
 * A name is live only once the current connection confirmed it. Handles of one name share it on the server.
 */
export abstract class Registry<Held extends Handle, Name extends Entry<Held>> {
  protected readonly entries = new Map<string, Name>()
  protected readonly parts: RegistryParts
  protected link: Link | undefined
  /** The ids of entries whose denial was printed, and that have not been live since. */
  readonly #printed = new Set<string>()
  /** Names that the server has ended, whose denial waits for its reason. */
  readonly #lost = new Set<Name>()
  /** Handles that a denied login ended. */
  readonly #stranded = new Set<Held>()
  /** Names that wait for a token or a check, each with the end of its last trial. */
  readonly #preparing = new Map<Name, Promise<unknown> | undefined>()
  /** The commands in the upgrade of the next link. */
  #offered: Trial<Name>[] = []
  #noticeWait: ClientTimer | undefined
  #roomWait: ClientTimer | undefined
  /** The last `revoked` notice of this link, in case a close follows it. */
  #notice: { readonly key: string; readonly text: string } | undefined
  #retry: ClientTimer | undefined
  /** Retries in a row that left a name waiting. */
  #attempt = 0

  constructor(parts: RegistryParts) {
    this.parts = parts
  }

  /** The wanted channels and shard channels. A name may occur twice. */
  get channels(): string[] {
    return this.all().flatMap(({ kind, bytes }) => (kind === 'pattern' ? [] : utf8Text(bytes)))
  }

  get handles(): Handle[] {
    return this.all().flatMap(({ handles }) => [...handles])
  }

  /** Puts names into the upgrade. They stay idle until the login, since the server may ignore them. */
  opening(link: Link): void {
    for (const entry of this.all()) this.release(entry, 'idle')
    this.#offered = this.sendTrials(
      link,
      this.all().filter((entry) => this.#isExpected(entry)),
    )
  }

  /** Sends the names that wait for a token right behind its `AUTH`. */
  renewing(): void {
    this.#tryPreparing([...this.#preparing.keys()].filter((entry) => this.#isExpected(entry)))
  }

  /**
   * Asks for all names that are not live.
   *
   * @returns Resolves when every name was confirmed or denied, or the link has ended.
   */
  online(link: Link | undefined): Promise<void> {
    this.link = link
    const trials = this.#offered.splice(0)
    const offered = trials.flatMap(({ batch }) => batch)
    if (!link?.tries?.runsUpgrade) {
      for (const entry of offered) this.release(entry, 'idle')
      return this.askAll(this.all())
    }
    const ends = trials.map((trial) => this.#awaitTrial(link, trial))
    for (const entry of offered) if (entry.handles.size === 0) void this.giveUp(link, entry)
    return this.askAll(this.all(), ends)
  }

  /** The connection ended: no name is live. */
  offline(cause?: Cause): void {
    this.link = undefined
    this.#preparing.clear()
    // A close repeats the text of its own notice, cut to fit.
    if (
      cause?.name === 'permissions-changed' &&
      cause.text &&
      this.#notice?.text.startsWith(cause.text)
    )
      this.#explain(this.all().filter(({ isOnServer }) => isOnServer))
    this.#notice = undefined
    this.#denyLost()
    this.#retry?.cancel()
    this.#roomWait?.cancel()
    this.#retry = this.#roomWait = undefined
    for (const entry of this.all()) {
      entry.isOnServer = false
      this.release(entry, 'idle')
      for (const handle of entry.handles) handle.enter('pending')
    }
  }

  /** Takes a `revoked` notice. @param key Empty if several names were lost. */
  revoked(key: string, text: string): void {
    this.#notice = { key, text }
    this.#explain(this.#lost)
    this.#denyLost()
  }

  /** The permissions or the user may have changed, so a further denial may have another cause. */
  forgetReasons(): void {
    for (const entry of this.all()) entry.reason = undefined
  }

  /** Ends the handles that were never ready; with a `ClosedError`, all. */
  reject(error: RespcastError): void {
    for (const entry of this.all()) {
      for (const handle of entry.handles) {
        if (handle.wasReady && !(error instanceof ClosedError)) continue
        if (error instanceof DeniedError) this.#stranded.add(handle)
        this.drop(entry, handle, error)
      }
    }
  }

  /** The client is no longer denied. Otherwise a page that loaded during the denial would be online, but receive nothing. */
  denialEnded(isBySignIn: boolean): void {
    const stranded = [...this.#stranded]
    this.#stranded.clear()
    for (const handle of stranded) handle.revive(isBySignIn ? this.nowMs : undefined)
  }

  /** Groups names that can share a command. */
  protected abstract batchesOf(entries: readonly Name[]): Name[][]

  /** Sends the command of a batch, and calls {@link confirmed} for each name. @throws {RespcastError} */
  protected abstract request(link: Link, batch: readonly Name[]): Promise<unknown>

  /** Sends the command that gives a name up. @throws {RespcastError} */
  protected abstract withdraw(link: Link, entry: Name): Promise<unknown>

  /** Reports whether a trial would save a name the attempt to follow its history. */
  protected mayBePlain(_entry: Name): boolean {
    return false
  }

  /** Sends commands that the server skips instead of denying them. */
  protected sendTrials(link: Link, entries: readonly Name[], prefix = [TRY]): Trial<Name>[] {
    for (const entry of entries) entry.askedMs = this.nowMs
    return this.batchesOf(entries).map((batch) => ({
      batch,
      error: link
        .prefixed(prefix, () => this.request(link, batch))
        .then(
          () => undefined,
          (error: unknown) => error,
        ),
    }))
  }

  /** Asks for those names that the server does not hold. @param others Further requests: the backoff starts over only if they succeed too. */
  protected async askAll(entries: readonly Name[], others: Promise<void>[] = []): Promise<void> {
    // The answer to this request replaces a denial that is still waiting.
    for (const entry of entries)
      if (this.#lost.delete(entry)) for (const handle of entry.handles) handle.enter('pending')
    const wanted = entries.filter(
      (entry) => entry.handles.size > 0 && !isHeld(entry) && entry.state !== 'preparing',
    )
    // A name that has been live is no news to the token, so a reconnect needs no checks.
    const isNew = ({ handles }: Name): boolean => ![...handles].some(({ wasReady }) => wasReady)
    const doubtful = new Set(
      wanted.filter((entry) => this.#renewalsFor(entry)?.isDoubtful(entry.bytes) && isNew(entry)),
    )
    await Promise.all([
      this.#askInBatches(wanted.filter((entry) => !doubtful.has(entry))),
      this.#prepare([...doubtful]),
      ...others,
    ])
    if (!this.#retry) this.#attempt = 0
  }

  protected async ask(names: readonly Name[]): Promise<void> {
    const { link } = this
    const entries = names.filter((entry) => link && !this.#isWithheld(entry))
    if (!link || entries.length === 0) return
    for (const entry of entries) {
      entry.state = 'asked'
      entry.askedMs = this.nowMs
    }
    const login = this.parts.renewals?.login
    try {
      await this.request(link, entries)
    } catch (error) {
      await this.#failed(link, entries, error, login)
    }
  }

  /** Handles the error of a command. @param login The login that it was sent for. */
  async #failed(
    link: Link,
    entries: readonly Name[],
    error: unknown,
    login?: object,
  ): Promise<void> {
    const { mode, renewals } = this.parts
    const first = entries[0] as Name
    if (link !== this.link || !(error instanceof RespcastError)) return
    const wanted = entries.filter(isAwaited)
    if (error instanceof ReplyError && error.isTemporary) {
      for (const entry of wanted) this.pause(entry, error)
      // One shard may be down while others work. In sequence, since the server takes seconds to give up on each.
      if (first.kind === 'shard' && entries.length > 1) {
        for (const entry of wanted)
          if (link === this.link && isAwaited(entry)) await this.ask([entry])
      } else if (link === this.link) this.retryLater(wanted)
    } else if (mode.renewsForChannels && error.prefix === 'NOPERM' && login !== renewals?.login) {
      // The denial may be that of the earlier token.
      for (const entry of wanted) this.release(entry, 'idle')
      await this.#askInBatches(wanted)
    } else if (entries.length > 1) {
      await Promise.all(this.split(wanted, error).map((batch) => this.ask(batch)))
    } else if (wanted.length > 0) await this.rejected(first, error)
  }

  /** Names that the server skips go on as if they had not been tried: they wait for their token, or are asked for. */
  async #awaitTrial(
    link: Link,
    { batch, error: outcome }: Trial<Name>,
    wasPreparing = false,
  ): Promise<void> {
    for (const entry of batch) entry.state = 'tried'
    const error = await outcome
    if (!error || link !== this.link) return
    const wanted = batch.filter(({ handles, state }) => handles.size > 0 && state === 'tried')
    if (error instanceof ReplyError && error.prefix !== SKIPPED) {
      for (const entry of wanted) entry.state = 'asked'
      return this.#failed(link, batch, error)
    }
    for (const entry of wanted) this.release(entry, 'idle')
    if (wasPreparing) for (const entry of wanted) entry.state = 'preparing'
    else await Promise.all(this.batchesOf(wanted).map((each) => this.ask(each)))
  }

  /** Divides a batch that was rejected. An error names no channel, so the names are retried one by one. */
  protected split(batch: readonly Name[], _error: RespcastError): Name[][] {
    return batch.map((entry) => [entry])
  }

  protected confirmed(entry: Name): void {
    entry.state = 'live'
    entry.isOnServer = true
    entry.reason = undefined
    this.#printed.delete(entry.id)
  }

  /** Handles a permanent error for one name: asks for a token, or denies the name. */
  protected async rejected(entry: Name, error: RespcastError): Promise<void> {
    const { link } = this
    // The token may have changed since the name was sent.
    if (error.prefix === 'NOPERM' && this.#isWithheld(entry)) return
    if (!this.mayRenew(entry, error)) return this.deny(entry, error)
    const obstacle = await this.parts.renewals?.denied(entry.bytes)
    if (link !== this.link || !isAwaited(entry)) return
    if (obstacle) return this.#withhold(entry, obstacle)
    for (const handle of entry.handles) handle.mayAsk = false
    this.release(entry, 'idle')
    return this.ask([entry])
  }

  protected mayRenew(entry: Name, { prefix }: RespcastError): boolean {
    const { mode, isShared, renewals } = this.parts
    if (prefix !== 'NOPERM' || entry.kind === 'pattern') return false
    if (mode.renewsForChannels && !renewals?.isFinal(entry.bytes, entry.requests)) return true
    return (!mode.renewsForChannels || isShared) && this.#renewalsFor(entry) !== undefined
  }

  /** Adds a handle to its entry. */
  protected hold(entry: Name, handle: Held): void {
    this.entries.set(entry.id, entry)
    entry.handles.add(handle)
    if (handle.mayAsk) entry.requests = this.parts.renewals?.requests
    for (const other of entry.handles) {
      const error = other.replacedBy(handle, this.nowMs)
      if (error) this.drop(entry, other, error)
    }
  }

  /** Notifies each handle once of a temporary error. */
  protected pause(entry: Name, { prefix = 'ERR', message }: ReplyError): void {
    const pause = this.denialOf(entry, prefix, message)
    const unaware = [...entry.handles].filter(({ isPaused }) => !isPaused)
    for (const handle of unaware) {
      handle.isPaused = true
      handle.emit('paused', pause)
    }
    if (unaware.length > 0) this.parts.events.emit('paused', pause)
  }

  protected retryLater(entries: readonly Name[]): void {
    const { environment } = this.parts
    for (const entry of entries) entry.state = 'idle'
    const waitMs = fullJitter(this.#attempt, RETRY, () => environment.random())
    this.#retry ??= environment.clock.after(waitMs, () => {
      this.#retry = undefined
      this.#attempt++
      const idle = this.all().filter(({ state }) => state === 'idle')
      void this.askAll(idle, this.retryOthers())
    })
  }

  /** Repeats other commands that got a temporary error. */
  protected retryOthers(): Promise<void>[] {
    return []
  }

  /** The server has taken a name away. */
  protected lose(entry: Name): void {
    entry.isOnServer = false
    this.release(entry, 'denied')
    for (const handle of entry.handles) handle.isLost = true
    this.#lost.add(entry)
    this.#noticeWait ??= this.parts.environment.clock.after(NOTICE_WAIT_MS, () => this.#denyLost())
  }

  /**
   * Reports a denial. Handles that were never ready end, unless the denial can pass; the others are retried later.
   *
   * @param only Handles that end while the others keep the name.
   */
  protected deny(
    entry: Name,
    { prefix = 'ERR', message: text }: Pick<RespcastError, 'prefix' | 'message'>,
    only?: readonly Held[],
  ): void {
    if (!only) this.release(entry, 'denied')
    const revocation = revocationTextIn(text)
    const reason = revocation ?? (/^(NOPERM|LOST)$/.test(prefix) ? entry.reason : undefined)
    const detail =
      prefix === 'NOHISTORY'
        ? `${this.parts.mode.expectsDeclared ? 'declare it with history: true, or ' : ''}add a history directive on the server`
        : !revocation && reason
    const { renewals, mode } = this.parts
    // Each token is requested for the names that stay, so a later one can grant them.
    const isUndecided =
      (prefix === 'NOPERM' || prefix === TOO_MANY) &&
      ((mode.keepsDenied && entry.kind !== 'pattern') || renewals?.isAnswered(entry.bytes) === true)
    const stays = ({ wasReady, isAwaited: throws, isBinding }: Held): boolean =>
      wasReady ||
      (!throws && (revocation !== undefined || (isUndecided && (mode.keepsDenied || isBinding))))
    const message = detail ? `${text}: ${detail}` : text
    const denial = { ...this.denialOf(entry, prefix, message), ...(reason && { reason }) }
    const error = new DeniedError('ERR_DENIED', `${denial.name}: ${message}`, prefix)
    // A listener may retry, which adds its handle again.
    const handles = only ?? [...entry.handles]
    for (const handle of handles) {
      handle.reject(error)
      handle.enter('denied')
      handle.emit('denied', denial)
      if ((only || !stays(handle)) && handle.status === 'denied') this.drop(entry, handle, error)
    }
    if (this.parts.events.emit('denied', denial)) return
    void areHandled(handles).then((isHandled) => {
      const id = prefix === TOO_MANY ? prefix : entry.id
      if (isHandled || this.#printed.has(id)) return
      this.#printed.add(id)
      console.error(this.printable(denial, error))
    })
  }

  /** Returns what the console shows for a denial that the application does not handle. */
  protected printable(_denial: Denial, error: DeniedError): DeniedError | string {
    return error
  }

  protected denialOf({ kind, bytes }: Name, code: string, message: string): Denial {
    return { kind, name: utf8Text(bytes), nameBytes: bytes, code, message }
  }

  /** Records that the name is not live. */
  protected release(entry: Name, state: 'idle' | 'denied'): void {
    if (entry.state === 'live') entry.requests = this.parts.renewals?.requests
    entry.state = state
  }

  /** Ends a handle, and gives its name up if it was the last. If the connection ends first, the name ends with it. */
  protected async remove(id: string, handle: Held, error: RespcastError): Promise<void> {
    const { link } = this
    this.#stranded.delete(handle)
    const entry = this.entries.get(id)
    if (!entry?.handles.has(handle)) return handle.end(error)
    const isLast = entry.handles.size === 1 && (isHeld(entry) || entry.isOnServer)
    const left = link && isLast ? this.giveUp(link, entry) : undefined
    this.drop(entry, handle, error)
    await left
  }

  /** Never rejects, but reports a failure: the server still holds the name, and so keeps the user in its room. */
  protected async giveUp(link: Link, entry: Name): Promise<void> {
    try {
      await this.withdraw(link, entry)
    } catch (error) {
      if (!(error instanceof ConnectionError)) this.parts.events.report(error)
    }
  }

  protected drop(entry: Name, handle: Held, error: RespcastError): void {
    if (entry.handles.delete(handle) && entry.handles.size === 0) {
      this.entries.delete(entry.id)
      this.parts.renewals?.useRoom()
    }
    handle.end(error)
  }

  protected get nowMs(): number {
    return elapsedMs(this.parts.environment.clock)
  }

  protected all(): Name[] {
    return [...this.entries.values()]
  }

  /** Gives the text of the last notice to the names that it may be about. Those that are confirmed again drop it. */
  #explain(entries: Iterable<Name>): void {
    const { key, text } = this.#notice ?? {}
    for (const entry of entries) if (key === '' || key === entry.key) entry.reason = text
  }

  #denyLost(): void {
    this.#noticeWait?.cancel()
    this.#noticeWait = undefined
    // A recheck or another token has ended it, and only the route can say why.
    const { mode, renewals } = this.parts
    const unexplained = [...this.#lost].filter(
      ({ reason, bytes }) =>
        renewals?.isOutdated || (!reason && (mode.keepsDenied || renewals?.obstacleOf(bytes))),
    )
    if (unexplained.length > 0) void this.askAll(unexplained)
    for (const entry of this.#lost) {
      this.#lost.delete(entry)
      if (entry.handles.size > 0)
        this.deny(entry, { prefix: 'LOST', message: 'the server ended the subscription' })
    }
  }

  /** Pauses or denies a name if the token gives a reason for lacking it. */
  #isWithheld(entry: Name): boolean {
    const obstacle = this.#obstacleOf(entry)
    if (obstacle) this.#withhold(entry, obstacle)
    return obstacle !== undefined
  }

  #obstacleOf({ kind, bytes }: Name): ReplyError | undefined {
    return kind === 'pattern' ? undefined : this.parts.renewals?.obstacleOf(bytes)
  }

  /** Handles a name for which there is no token. */
  #withhold(entry: Name, obstacle: ReplyError): void {
    const { environment, renewals } = this.parts
    // Other names may have been dropped while the token was requested.
    if (obstacle.prefix === TOO_MANY) renewals?.useRoom()
    if (obstacle.isTemporary) {
      this.release(entry, 'idle')
      entry.askedMs ||= this.nowMs
      // `preparing` follows each new token, and must not reset the backoff.
      renewals?.retryWhile(
        entry,
        () => entry.handles.size > 0 && /idle|preparing|tried/.test(entry.state),
        (error) => this.deny(entry, error),
      )
      this.pause(entry, obstacle)
    } else if (obstacle.prefix !== TOO_MANY) {
      this.deny(entry, obstacle)
    } else if (![...entry.handles].every(({ status }) => status === 'denied')) {
      this.release(entry, 'idle')
      this.#roomWait ??= environment.clock.after(ROOM_WAIT_MS, () => this.#denyOverLimit())
    } else this.release(entry, 'denied')
  }

  #denyOverLimit(): void {
    this.#roomWait = undefined
    const fitting = new Set(this.parts.renewals?.fitting)
    for (const entry of this.all()) {
      const obstacle = entry.state === 'idle' ? this.#obstacleOf(entry) : undefined
      if (obstacle?.prefix === TOO_MANY && !fitting.has(utf8Text(entry.bytes)))
        this.deny(entry, obstacle)
    }
  }

  /** Undefined if a name may not cause a token request. */
  #renewalsFor({ kind, handles }: Name): Renewals | undefined {
    const { renewals } = this.parts
    return renewals && kind !== 'pattern' && [...handles].some(({ mayAsk }) => mayAsk)
      ? renewals
      : undefined
  }

  #isExpected({ kind, bytes }: Name): boolean {
    return kind === 'pattern' || this.parts.renewals?.isExpected(bytes) !== false
  }

  #tryPreparing(entries: readonly Name[]): void {
    const { link } = this
    if (!link?.tries) return
    const wanted = entries.filter(({ handles, state }) => handles.size > 0 && state === 'preparing')
    for (const trial of this.sendTrials(link, wanted)) {
      const end = this.#awaitTrial(link, trial, true)
      for (const entry of trial.batch) this.#preparing.set(entry, end)
    }
  }

  /** Asks for names once the token is known to have been requested for them, or to grant them. */
  async #prepare(entries: readonly Name[]): Promise<void> {
    const { link } = this
    if (!link || entries.length === 0) return
    const ready: Name[] = []
    await Promise.all(
      entries.map(async (entry) => {
        entry.state = 'preparing'
        const command = COMMANDS[entry.kind].subscribe
        this.#preparing.set(entry, undefined)
        const wasAsked = await this.parts.renewals?.prepare(link, command, entry.bytes, () =>
          this.#tryPreparing([entry]),
        )
        if (link !== this.link) return
        const trial = this.#preparing.get(entry)
        this.#preparing.delete(entry)
        if (trial) await trial
        if (link !== this.link || entry.state !== 'preparing') return
        if (wasAsked instanceof ReplyError) return this.#withhold(entry, wasAsked)
        if (wasAsked) for (const handle of entry.handles) handle.mayAsk = false
        // Names that get ready together share commands, and none waits for the token of another.
        if (ready.push(entry) > 1) return
        await Promise.resolve()
        const batch = ready.splice(0).filter(({ handles }) => handles.size > 0)
        if (link === this.link) await this.#askInBatches(batch)
      }),
    )
  }

  #askInBatches(entries: readonly Name[]): Promise<unknown> {
    const { link } = this
    const plain = entries.filter(
      (entry) =>
        link?.tries &&
        this.mayBePlain(entry) &&
        this.#isExpected(entry) &&
        !this.#obstacleOf(entry),
    )
    return Promise.all([
      ...(link ? this.sendTrials(link, plain).map((trial) => this.#awaitTrial(link, trial)) : []),
      ...this.batchesOf(entries.filter((entry) => !plain.includes(entry))).map((batch) =>
        this.ask(batch),
      ),
    ])
  }
}

/** Reports whether the server holds the name as it is wanted, or has been asked to. */
export function isHeld({ state }: Entry<Handle>): boolean {
  return state === 'live' || state === 'asked' || state === 'tried'
}

/** Reports whether a handle still waits for the server's answer. */
export function isAwaited({ handles, state }: Entry<Handle>): boolean {
  return handles.size > 0 && state === 'asked'
}
