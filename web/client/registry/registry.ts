import { fullJitter } from '../../../shared/base/backoff.ts'
import { byteString, utf8Text } from '../../../shared/base/bytes.ts'
import { SKIPPED, TRY } from '../../../shared/protocol/try.ts'
import { revocationTextIn } from '../../../shared/protocol/texts.ts'
import { RIGHTS } from '../../../shared/token/status.ts'
import type { Access } from '../connection/access.ts'
import { TOO_MANY, type Demand, type Demands } from '../connection/demand.ts'
import type { Link } from '../connection/link.ts'
import { deferred } from '../deferred.ts'
import type { Emitter } from '../emitter.ts'
import type { ClientTimer, Environment } from '../environment.ts'
import { ConnectionError, DeniedError, isTemporary, ReplyError, RespcastError } from '../errors.ts'
import type { Mode } from '../mode.ts'
import { COMMANDS } from '../subscription/pushes.ts'
import type { Cause, Denial, SubscriptionKind } from '../types.ts'
import { verdictOf } from '../verdict.ts'
import { areHandled } from './handle.ts'
import type { Handle } from './handle.ts'
import type { Outages } from './outages.ts'
import { isAwaited, isHeld, PHASES, type Entry, type Phase } from './phases.ts'

/** Waits before the retry of a command that got a temporary error. */
export const RETRY = { baseMs: 500, maxMs: 5000 }

/** The code of a denial that is about the whole login. */
export const NO_LOGIN = 'NOAUTH'

/** The longest wait for the `revoked` notice that follows an unsubscribe. None comes if the cause is not a revocation. */
const NOTICE_WAIT_MS = 250

/** A name that does not fit into the token is denied after this time. A page that was just left keeps its channels for a second. */
const ROOM_WAIT_MS = 2500

/** Further new channels get a token unchecked, because the server limits the rate of commands. */
const MAX_CHECKS = 32

export interface RegistryParts {
  readonly environment: Environment
  readonly events: Emitter
  readonly outages: Outages
  readonly access: Access
  readonly mode: Mode
  /** The `TOKEN WHY` commands in flight, of all registries. */
  checks: number
  /** A handle was added or retried. */
  joined(): void
}

/**
 * Keeps names on the server across reconnects: asks for them, retries temporary errors, and reports denials. `phases.ts` has the
 * steps.
 *
 * A name is live only once the current connection confirmed it. Handles of one name share it on the server.
 */
export abstract class Registry<Held extends Handle, Name extends Entry<Held>> implements Demands {
  protected readonly entries = new Map<string, Name>()
  protected readonly parts: RegistryParts
  protected link: Link | undefined
  /** The ids of entries whose denial was printed, and that have not been live since. */
  readonly #printed = new Set<string>()
  /** The names of a phase share its deadline, so that they share commands too. */
  readonly #deadlines = new Map<Phase, ClientTimer>()
  /** Names whose check has just ended. */
  readonly #checked: Name[] = []
  /** The names in the upgrade of the next link. */
  #offered: Name[] = []
  /** The last `revoked` notice of this link, in case a close follows it. */
  #notice: { readonly key: string; readonly text: string } | undefined
  /** Retries in a row that left a name waiting. */
  #attempt = 0

  constructor(parts: RegistryParts) {
    this.parts = parts
    parts.access.holders.push(this)
  }

  /** The wanted channels and shard channels. A name may occur twice. */
  get demands(): Demand[] {
    return this.all().filter(({ kind }) => kind !== 'pattern')
  }

  get handles(): Handle[] {
    return this.all().flatMap(({ handles }) => [...handles])
  }

  /** Puts names into the upgrade. They stay offline until the login, since the server may ignore them. */
  opening(link: Link): void {
    for (const entry of this.#offered) this.#untry(entry)
    this.#offered = this.all().filter(isExpected)
    this.sendTrials(link, this.#offered)
  }

  /** Sends the names that wait for a token right behind its `AUTH`. */
  renewing(): void {
    this.#try([...this.#in('checking'), ...this.#in('needsToken')].filter(isExpected))
  }

  /**
   * Asks for all names that are not live.
   *
   * @returns Resolves when every name was confirmed or denied, or the link has ended.
   */
  online(link: Link | undefined): Promise<void> {
    this.link = link
    for (const entry of this.#offered.splice(0)) {
      if (!link?.tries?.runsUpgrade) this.#untry(entry)
      else if (entry.handles.size === 0) void this.giveUp(link, entry)
    }
    return this.askAll(this.all())
  }

  /** The connection ended: no name is live. */
  offline(cause?: Cause): void {
    this.link = undefined
    // A close repeats the text of its own notice, cut to fit.
    if (
      cause?.name === 'permissions-changed' &&
      cause.text &&
      this.#notice?.text.startsWith(cause.text)
    )
      this.#explain(this.all().filter(({ isOnServer }) => isOnServer))
    this.#notice = undefined
    this.#denyLost()
    for (const timer of this.#deadlines.values()) timer.cancel()
    this.#deadlines.clear()
    for (const entry of this.all()) {
      entry.isOnServer = entry.isTried = false
      this.move(entry, 'offline')
      for (const handle of entry.handles) handle.enter('pending')
    }
  }

  /** Asks for the names that another tab's token may grant. Asking for the others would only repeat their denials. */
  adopted(): void {
    void this.askAll(
      this.all().filter(({ name, policy }) => policy?.tokens.answer.mayGrant(name) !== false),
    )
  }

  /** Goes on with the names that have waited for a token request. */
  decided(isDecided: (demand: Demand) => boolean, failure: ReplyError | undefined): void {
    const entries = this.all().filter(isDecided)
    if (failure) return entries.forEach((entry) => entry.waits && this.#withhold(entry, failure))
    for (const entry of entries) entry.mayAsk = false
    this.#askInGroups(entries)
  }

  /** Takes a `revoked` notice. @param key Empty if several names were lost. */
  revoked(key: string, text: string): void {
    this.#notice = { key, text }
    this.#explain(this.#in('lost'))
    this.#denyLost()
  }

  /** The permissions or the user may have changed, so a further denial may have another cause. */
  forgetReasons(): void {
    for (const entry of this.all()) entry.reason = undefined
  }

  /** Shows on the handles that the client is closed, or that its login is denied. @param error Undefined: it is neither. */
  stopped(error: RespcastError | undefined): void {
    for (const entry of this.all()) {
      for (const handle of Array.from(entry.handles)) {
        handle.lacksLogin = error instanceof DeniedError
        if (!error) handle.enter('pending')
        else if (!(error instanceof DeniedError)) {
          if (!handle.wasReady || error.code === 'ERR_CLOSED') this.drop(entry, handle, error)
        } else if (handle.status !== 'denied') {
          const denial = this.denialOf(entry, NO_LOGIN, error.message)
          this.#notify(entry, handle, denial, error, () => handle.isAwaited && !handle.wasReady)
        }
      }
    }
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

  /** Forgets how a name was held or asked for. */
  protected reset(_entry: Name): void {}

  /** Changes the phase of a name. The caller then notifies its handles. */
  protected move(entry: Name, phase: Phase): void {
    const { asks, isHeld: holds, waits } = PHASES[phase]
    const { access } = this.parts
    if (entry.phase === 'live' && !holds) entry.since = access.tokens.mark()
    if (!holds && !entry.isTried) this.reset(entry)
    if (phase === 'live' || phase === 'denied' || phase === 'offline') entry.deniedBy = undefined
    const isSettled = asks ?? (phase === 'live' || entry.handles.size === 0)
    if (isSettled) entry.outcome?.resolve()
    entry.outcome = isSettled ? undefined : (entry.outcome ?? deferred())
    if (waits !== entry.waits) access.demandsChanged()
    entry.phase = phase
    entry.waits = waits
  }

  /** The fields of a new entry. */
  protected entryOf(kind: SubscriptionKind, bytes: Uint8Array, id: string): Entry<Held> {
    return {
      kind,
      bytes,
      id,
      key: byteString(bytes),
      name: utf8Text(bytes),
      right: RIGHTS.subscribe,
      handles: new Set(),
      policy: kind === 'pattern' ? undefined : this.parts.access.policy,
      phase: 'offline',
      since: 0,
      mayAsk: false,
      askedMs: 0,
    }
  }

  /** Adds a handle to its entry. @param mayAsk False for an automatic retry, which must not cause a token request. */
  protected hold(entry: Name, handle: Held, mayAsk: boolean): void {
    this.entries.set(entry.id, entry)
    entry.handles.add(handle)
    if (mayAsk)
      Object.assign(entry, { mayAsk, isRefused: false, since: this.parts.access.tokens.mark() })
    this.parts.access.demandsChanged()
  }

  /**
   * Asks for those names that are not on their way already.
   *
   * @param others Further requests: the backoff starts over only if they succeed too.
   */
  protected async askAll(entries: readonly Name[], others: Promise<void>[] = []): Promise<void> {
    // The answer to this request replaces a denial that is still waiting.
    for (const entry of entries.filter(({ phase }) => phase === 'lost')) {
      this.move(entry, 'offline')
      for (const handle of entry.handles) handle.enter('pending')
    }
    const { link } = this
    const wanted = entries.filter(
      ({ handles, phase }) => link && handles.size && PHASES[phase].asks,
    )
    // A name that has been live is no news to the token, so a reconnect needs no checks.
    const routes = wanted.map((entry) =>
      !link || entry.isTried || [...entry.handles].some(({ wasReady }) => wasReady)
        ? 'send'
        : (entry.policy?.routeOf(entry, link) ?? 'send'),
    )
    this.#askInBatches(wanted.filter((_entry, at) => routes[at] === 'send'))
    for (const [at, entry] of wanted.entries()) {
      if (routes[at] === 'send' || !link || link !== this.link) continue
      entry.group = wanted
      if (routes[at] === 'check' && this.parts.checks < MAX_CHECKS) void this.#check(link, entry)
      else this.move(entry, 'needsToken')
    }
    await Promise.all([...wanted.flatMap(({ outcome }) => outcome?.promise ?? []), ...others])
    if (!this.#deadlines.has('backoff')) this.#attempt = 0
  }

  /** Sends one command for names. Those with a trial in flight are sent only if that is skipped. */
  protected async ask(names: readonly Name[]): Promise<void> {
    const { link } = this
    const entries = names.filter((entry) => link && (entry.isTried || !this.#isWithheld(entry)))
    if (!link || link !== this.link) return
    for (const entry of entries) this.move(entry, 'asked')
    await this.#send(
      link,
      entries.filter(({ isTried }) => !isTried),
      [],
    )
  }

  /** Sends commands that the server skips instead of denying them. The phases stay, unless it runs them. */
  protected sendTrials(link: Link, entries: readonly Name[], prefix = [TRY]): void {
    for (const batch of this.batchesOf(entries)) void this.#send(link, batch, prefix)
  }

  /** Divides a batch that was rejected. An error names no channel, so the names are retried one by one. */
  protected split(batch: readonly Name[], _error: RespcastError): Name[][] {
    return batch.map((entry) => [entry])
  }

  protected confirmed(entry: Name): void {
    this.move(entry, 'live')
    entry.isOnServer = entry.mayAsk = true
    entry.isTried = entry.isRefused = false
    entry.reason = undefined
    this.#printed.delete(entry.id)
  }

  /** Handles a permanent error for one name: waits for a token, or denies the name. */
  protected rejected(entry: Name, error: RespcastError): void {
    // The token may have changed since the name was sent.
    if (error.prefix === 'NOPERM' && this.#isWithheld(entry)) return
    if (!mayRenew(entry, error)) return this.deny(entry, error)
    entry.policy?.denied(entry)
    // Another denial would spoil a batch.
    entry.group = entry
    this.move(entry, 'needsToken')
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
    const waitMs = fullJitter(this.#attempt, RETRY, () => this.parts.environment.random())
    this.#wait(entries, 'backoff', waitMs, () => {
      this.#attempt++
      void this.askAll(this.#in('backoff'), this.retryOthers())
    })
  }

  /** Repeats other commands that got a temporary error. */
  protected retryOthers(): Promise<void>[] {
    return []
  }

  /** The server has taken a name away. */
  protected lose(entry: Name): void {
    entry.isOnServer = false
    for (const handle of entry.handles) handle.isLost = true
    this.#wait([entry], 'lost', NOTICE_WAIT_MS, () => this.#denyLost())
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
    if (!only) this.move(entry, 'denied')
    const { mode } = this.parts
    if (!only && prefix === 'NOPERM') entry.isRefused = true
    const revocation = revocationTextIn(text)
    const reason = revocation ?? (/^(NOPERM|LOST)$/.test(prefix) ? entry.reason : undefined)
    const detail =
      prefix === 'NOHISTORY'
        ? `${mode !== 'token' ? 'declare it with history: true, or ' : ''}add a history directive on the server`
        : !revocation && reason
    // Each token is requested for the names that stay, so a later one can grant them.
    const isUndecided =
      (prefix === 'NOPERM' || prefix === TOO_MANY) && mode !== 'token' && entry.kind !== 'pattern'
    const message = detail ? `${text}: ${detail}` : text
    const denial = { ...this.denialOf(entry, prefix, message), ...(reason && { reason }) }
    const error = new DeniedError('ERR_DENIED', `${denial.name}: ${message}`, prefix)
    // A listener may retry, which adds its handle again.
    const handles = only ?? [...entry.handles]
    const ends = ({ wasReady, isAwaited: throws }: Held): boolean =>
      only !== undefined || (!wasReady && (throws || (revocation === undefined && !isUndecided)))
    for (const handle of handles) this.#notify(entry, handle, denial, error, () => ends(handle))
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

  protected denialOf({ kind, name, bytes }: Name, code: string, message: string): Denial {
    return { kind, name, nameBytes: bytes, code, message }
  }

  /** Ends a handle, and gives its name up if it was the last. If the connection ends first, the name ends with it. */
  protected async remove(id: string, handle: Held, error: RespcastError): Promise<void> {
    const { link } = this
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
      entry.outcome?.resolve()
      this.parts.access.demandsChanged()
    }
    handle.end(error)
  }

  protected get nowMs(): number {
    return this.parts.outages.nowMs
  }

  protected all(): Name[] {
    return [...this.entries.values()]
  }

  /** @param ends Decides after the listeners, which may retry or wait. */
  #notify(
    entry: Name,
    handle: Held,
    denial: Denial,
    error: DeniedError,
    ends: () => boolean,
  ): void {
    handle.reject(error)
    handle.enter('denied')
    handle.emit('denied', denial)
    if (ends() && handle.status === 'denied') this.drop(entry, handle, error)
  }

  #in(phase: Phase): Name[] {
    return this.all().filter((entry) => entry.phase === phase)
  }

  /** Moves names to a phase with a deadline. */
  #wait(entries: readonly Name[], phase: Phase, waitMs: number, due: () => void): void {
    for (const entry of entries) this.move(entry, phase)
    if (this.#deadlines.has(phase)) return
    const timer = this.parts.environment.clock.after(waitMs, () => {
      this.#deadlines.delete(phase)
      due()
    })
    this.#deadlines.set(phase, timer)
  }

  /** Finds out whether the token covers a name. The server logs and counts a denied subscription, but not `TOKEN WHY`. */
  async #check(link: Link, entry: Name): Promise<void> {
    this.move(entry, 'checking')
    this.#try([entry])
    this.parts.checks++
    const command = COMMANDS[entry.kind].subscribe
    const verdict = await link.call(['TOKEN', 'WHY', command, entry.bytes]).then(verdictOf, String)
    this.parts.checks--
    if (link !== this.link || entry.phase !== 'checking') return
    // A token for it may have arrived meanwhile.
    if (verdict !== 'ok' && entry.policy?.routeOf(entry, link) !== 'send')
      return this.move(entry, 'needsToken')
    entry.mayAsk &&= verdict === 'ok'
    if (this.#checked.push(entry) > 1) return
    await Promise.resolve()
    this.#askInGroups(this.#checked.splice(0).filter(({ phase }) => phase === 'checking'))
  }

  #try(entries: readonly Name[]): void {
    const untried = entries.filter(({ isTried }) => !isTried)
    if (this.link?.tries) this.sendTrials(this.link, untried)
  }

  #untry(entry: Name): void {
    entry.isTried = false
    this.reset(entry)
  }

  #askInGroups(entries: readonly Name[]): void {
    for (const group of new Set(entries.map((entry) => entry.group)))
      this.#askInBatches(entries.filter((entry) => entry.group === group))
  }

  #askInBatches(names: readonly Name[]): void {
    const entries = names.filter(({ handles }) => handles.size > 0)
    this.#try(
      entries.filter(
        (entry) => this.mayBePlain(entry) && isExpected(entry) && !entry.policy?.obstacleOf(entry),
      ),
    )
    for (const batch of this.batchesOf(entries)) void this.ask(batch)
  }

  /** Sends the command of a batch, and handles its error. @param prefix Makes it a trial. */
  async #send(link: Link, batch: readonly Name[], prefix: readonly string[]): Promise<void> {
    const [first] = batch
    if (!first) return
    const isTried = prefix.length > 0
    const answer = first.policy?.tokens.answer
    for (const entry of batch) Object.assign(entry, { isTried, askedMs: this.nowMs })
    try {
      await link.prefixed(prefix, () => this.request(link, batch))
    } catch (error) {
      if (link !== this.link || !(error instanceof RespcastError)) return
      const isSkipped = isTried && (!(error instanceof ReplyError) || error.prefix === SKIPPED)
      for (const entry of batch.filter((each) => isTried && each.isTried)) {
        if (isSkipped) this.#untry(entry)
        else this.move(Object.assign(entry, { isTried: false }), 'asked')
      }
      const wanted = batch.filter(isAwaited)
      if (isSkipped) for (const each of this.batchesOf(wanted)) void this.ask(each)
      else if (error instanceof ReplyError && isTemporary(error)) await this.#paused(batch, error)
      else if (error.prefix === 'NOPERM' && answer !== first.policy?.tokens.answer) {
        // The denial may be that of the earlier token.
        for (const entry of wanted) this.reset(entry)
        this.#askInBatches(wanted)
      } else if (batch.length > 1)
        await Promise.all(this.split(wanted, error).map((each) => this.ask(each)))
      else if (wanted.length > 0) this.rejected(first, error)
    }
  }

  async #paused(batch: readonly Name[], error: ReplyError): Promise<void> {
    const { link } = this
    const wanted = batch.filter(isAwaited)
    for (const entry of wanted) this.pause(entry, error)
    // One shard may be down while others work. In sequence, since the server takes seconds to give up on each.
    if (batch[0]?.kind === 'shard' && batch.length > 1) {
      for (const entry of wanted)
        if (link === this.link && isAwaited(entry)) await this.ask([entry])
    } else if (link === this.link) this.retryLater(wanted)
  }

  /** Gives the text of the last notice to the names that it may be about. Those that are confirmed again drop it. */
  #explain(entries: readonly Name[]): void {
    const { key, text } = this.#notice ?? {}
    for (const entry of entries) if (key === '' || key === entry.key) entry.reason = text
  }

  #denyLost(): void {
    const { mode, access } = this.parts
    this.#deadlines.get('lost')?.cancel()
    this.#deadlines.delete('lost')
    // A recheck or another token has ended it, and only the route can say why.
    const unexplained = this.#in('lost').filter(
      (entry) => access.policy?.isOutdated || (!entry.reason && mode !== 'token'),
    )
    if (unexplained.length > 0) void this.askAll(unexplained)
    for (const entry of this.#in('lost'))
      if (entry.phase === 'lost' && entry.handles.size > 0)
        this.deny(entry, { prefix: 'LOST', message: 'the server ended the subscription' })
  }

  /** Pauses or denies a name if the token gives a reason for lacking it. */
  #isWithheld(entry: Name): boolean {
    const obstacle = entry.policy?.obstacleOf(entry)
    if (obstacle) this.#withhold(entry, obstacle)
    return obstacle !== undefined
  }

  /** Handles a name for which there is no token. */
  #withhold(entry: Name, obstacle: ReplyError): void {
    if (isTemporary(obstacle)) {
      this.move(entry, 'blocked')
      entry.askedMs ||= this.nowMs
      this.pause(entry, obstacle)
    } else if (obstacle.prefix !== TOO_MANY) this.deny(entry, obstacle)
    else if ([...entry.handles].every(({ status }) => status === 'denied'))
      this.move(entry, 'denied')
    else this.#wait([entry], 'overLimit', ROOM_WAIT_MS, () => this.#denyOverLimit())
  }

  #denyOverLimit(): void {
    const fitting = new Set(this.parts.access.policy?.fitting)
    for (const entry of this.#in('overLimit')) {
      const obstacle = entry.phase === 'overLimit' ? entry.policy?.obstacleOf(entry) : undefined
      if (obstacle?.prefix === TOO_MANY && !fitting.has(entry.name)) this.deny(entry, obstacle)
    }
  }
}

/** Reports whether another token may end the server's denial of a name. */
export function mayRenew(entry: Entry<Handle>, { prefix }: RespcastError): boolean {
  return prefix === 'NOPERM' && entry.policy?.isFinal(entry) === false
}

/** False if the newest token was not requested for a name, or lacks it. */
function isExpected({ name, policy }: Entry<Handle>): boolean {
  return policy?.tokens.newest.mayGrant(name) !== false
}
