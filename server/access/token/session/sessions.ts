import { mayGain } from '../../acl/impact.ts'
import type { UserChange } from '../../acl/users.ts'
import { isRoleName, isTokenUserName } from '../../acl/user.ts'
import type { Client } from '../../client/client.ts'
import { CLOSES, type CodedCause } from '../../client/close.ts'
import { lostSubscriptions, ruleOfSession } from '../../client/lost-subscriptions.ts'
import { isBoundBy, type CompiledGrant } from '../grant/grants.ts'
import type { Eventually } from '../../../foundation/base/eventually.ts'
import { TokenOverlay } from '../revoke/channels.ts'
import { Enforcement } from '../revoke/enforcement.ts'
import { PROVISIONAL_GRACE_MS } from '../revoke/settling.ts'
import type { RevocationTable } from '../revoke/table.ts'
import { SessionIndex } from '../revoke/targets.ts'
import { ExpiryWheel, type TokenLife } from './expiry.ts'
import { tell, tokenPushes, unsubscribePush } from './pushes.ts'
import { Reviews } from './reviews.ts'
import type { SessionHost } from './host.ts'
import { Session } from './session.ts'
import { changeTrial, type Fate } from './trial.ts'

/** The refreshes of provisional tokens are spread over this range of waits. */
const [MIN_WAIT_MS, SPREAD_MS] = [500, 2_000]

/** A session that has begun, has another token, or has ended. */
export interface SessionChange {
  readonly client: Client
  readonly before: CompiledGrant | undefined
  readonly after: CompiledGrant | undefined
}

/**
 * The live token sessions: a session begins at a login or a refresh, follows changes of its roles, ceilings, issuer and
 * key, and ends with its token or its connection.
 */
export class TokenSessions {
  readonly #parts: SessionHost
  readonly #sessions = new Map<Client, Session>()
  readonly #index = new SessionIndex()
  readonly #wheel: ExpiryWheel
  /** The revocations in force. */
  readonly revocations: RevocationTable
  /** TOKEN REVOKE and TOKEN UNREVOKE. */
  readonly revocation: Enforcement
  /** The changes of users and issuers that not all sessions have been judged by yet. */
  readonly reviews: Reviews
  readonly #listeners: ((change: SessionChange) => void)[] = []

  constructor(parts: SessionHost) {
    this.#parts = parts
    this.#wheel = new ExpiryWheel(parts.clock, parts.scheduler)
    this.reviews = new Reviews(parts.scheduler, this.#sessions)
    this.revocations = parts.revocations
    this.revocation = new Enforcement(parts, this.revocations, {
      index: this.#index,
      clients: () => this.#index.all(),
      grantOf: (client) => this.grantOf(client),
      settle: (client, waitMs) => this.#settle(client, waitMs),
    })
    parts.clients.onClosed((client) => this.end(client))
    parts.users.onChange((changes) => this.#usersChanged(changes))
  }

  /** Number of live sessions. */
  get size(): number {
    return this.#index.size
  }

  onChange(listener: (change: SessionChange) => void): void {
    this.#listeners.push(listener)
  }

  /** The grant of a live session. */
  grantOf(client: Client): CompiledGrant | undefined {
    return this.#sessions.get(client)?.grant
  }

  /**
   * Begins a session, or gives a live one another token, and re-checks every subscription in the same turn. Where the
   * issuer or the key has gone since the token was verified the connection is ended instead.
   *
   * @returns A push for each subscription that was lost, which has ended.
   */
  begin(client: Client, verified: CompiledGrant): readonly Buffer[] {
    const { authenticator, catalog, clients, clock, config, random, registry } = this.#parts
    // Roles may have changed since it was compiled.
    const grant = authenticator.recompile(verified)
    if (!authenticator.trusts(grant)) {
      this.#cut(client, CLOSES.issuerChanged)
      client.forget()
      return []
    }
    const before = this.grantOf(client)
    const life = this.#lifeOf(grant, this.#sessions.get(client))
    this.#forget(client)
    const session = new Session(client, grant, this.reviews.begun)
    session.expiry = this.#wheel.add(life, session, random())
    this.#sessions.set(client, session)
    this.#index.add(client, grant)
    this.revocations.watch.noteLogin(grant)
    clients.setIdentity(client, authenticator.grants.identityOf(grant))
    const overlay = new TokenOverlay(grant, this.revocations.channels)
    registry.regroup(client, () => (client.overlay = overlay))
    client.output.dropQueued((_kind, _name, channel) => !overlay.mayReceive(channel))
    const pushes = lostSubscriptions(client, ruleOfSession(client, catalog)).map((lost) =>
      unsubscribePush(client, this.revocation.unsubscribe(client, lost)),
    )
    for (const listener of this.#listeners) listener({ client, before, after: grant })
    if (client.isWeb) {
      const maxPayload = Math.min(
        config.memory('ws-max-payload'),
        client.output.sink.maxPayload ?? Infinity,
      )
      // First, so that what is subscribed at once keeps to them.
      tell(client, tokenPushes.limits(maxPayload, config.integer('ws-max-arguments')))
      tell(client, tokenPushes.accepted(grant.userName, life.expiresAtMs - clock.wallMs()))
    }
    this.#notifyIfOutdated(client, session)
    this.#notifyOfRemoval(client)
    return pushes
  }

  /** @param current The connection's session so far. */
  #lifeOf(grant: CompiledGrant, current: Session | undefined): TokenLife {
    const { clock, config, random } = this.#parts
    const { issuedAtMs, expiresAtMs } = grant
    const graceMs = config.seconds('token-expiry-grace') * 1000
    // Otherwise a page that keeps extending its token would put off the refresh until the token expires.
    const isExtended =
      current?.grant.issuedAtMs === issuedAtMs && current.grant.expiresAtMs === expiresAtMs
    const refreshByMs = (isExtended && current.expiry?.refreshAtMs) || Infinity
    const provisional = this.revocations.settling.provisional(grant)
    if (!provisional) return { expiresAtMs, graceMs, refreshByMs }
    // A refresh can bring another provisional token, so further ones back off.
    const lateMs = Math.max(clock.wallMs() - provisional.settledAtMs, 0)
    const dueMs = provisional.settledAtMs + 1.5 * lateMs + MIN_WAIT_MS + SPREAD_MS * random()
    return {
      expiresAtMs: Math.min(expiresAtMs, provisional.expiresAtMs),
      graceMs: Math.min(graceMs, PROVISIONAL_GRACE_MS),
      refreshByMs: Math.min(refreshByMs, dueMs),
    }
  }

  #settle(client: Client, waitMs?: number): void {
    const session = this.#sessions.get(client)
    if (!session || client.closed) return
    this.#notifyOfRemoval(client)
    this.#notifyIfOutdated(client, session, waitMs)
    if (!this.revocations.settling.provisional(session.grant)) return
    const life = this.#lifeOf(session.grant, session)
    session.expiry?.remove()
    session.expiry = this.#wheel.add(life, session, this.#parts.random())
  }

  /** Takes `PING respcast-recheck`. */
  followRechecks(client: Client): void {
    client.followsRechecks = true
    this.#notifyOfRemoval(client)
  }

  #notifyOfRemoval(client: Client): void {
    const grant = client.followsRechecks ? this.grantOf(client) : undefined
    if (grant && this.revocations.settling.hasRemoval(grant)) tell(client, tokenPushes.removed())
  }

  #notifyIfOutdated(client: Client, session: Session, waitMs?: number): void {
    if (session.isOutdated || !this.revocations.settling.isOutdated(session.grant)) return
    session.isOutdated = true
    tell(client, tokenPushes.outdated(waitMs))
  }

  /** Ends a session. The client keeps its permissions until another identity is set. */
  end(client: Client): void {
    const before = this.grantOf(client)
    if (!this.#forget(client)) return
    for (const listener of this.#listeners) listener({ client, before, after: undefined })
    if (client.closed) return
    this.#parts.registry.regroup(client, () => (client.overlay = undefined))
  }

  /** @returns False if it was no session. */
  #forget(client: Client): boolean {
    const session = this.#sessions.get(client)
    if (!session) return false
    this.#sessions.delete(client)
    session.expiry?.remove()
    this.#index.delete(client, session.grant)
    return true
  }

  /** See {@link changeTrial}. */
  trial(change: UserChange): (client: Client) => Fate | undefined {
    return changeTrial(change, this.#parts, (client) => this.grantOf(client))
  }

  /** Re-evaluates the sessions that a change of stored users concerns. @returns Those that were closed, or lost a subscription. */
  #usersChanged(changes: readonly UserChange[]): Eventually<number> {
    const changed = changes.filter(({ before, after }) => before !== after)
    const names = new Set(changed.map(({ name }) => name))
    const deleted = new Set(changed.filter(({ after }) => !after).map(({ name }) => name))
    return this.reviews.begin(
      () => this.#dependingOn(names),
      (client, session) => {
        if (!isBoundBy(session.grant, deleted)) {
          return this.#reevaluate(client, session, isBoundBy(session.grant, names))
        }
        // As Redis closes the clients of a deleted user, regardless of their subscriptions.
        this.revocation.cut(client, CLOSES.userDeleted)
        return true
      },
    )
  }

  /** The sessions that may have one of these stored users as a role or a ceiling. */
  *#dependingOn(names: ReadonlySet<string>): Iterable<Client> {
    const { authenticator, clients } = this.#parts
    if ([...names].some((name) => authenticator.issuers.isCeiling(name))) {
      yield* this.#index.all()
      return
    }
    for (const name of names) {
      if (isRoleName(name)) yield* this.#index.find('role', name.slice('role:'.length))
      if (isTokenUserName(name)) yield* clients.ofUser(name)
    }
  }

  /**
   * Follows a change or the removal of issuers: cuts the sessions whose issuer or key is no longer trusted, and re-evaluates
   * the others.
   *
   * @param concerns The sessions to look at.
   * @returns The number of sessions that were closed.
   */
  issuersChanged(concerns: (grant: CompiledGrant) => boolean): Eventually<number> {
    const { authenticator } = this.#parts
    return this.reviews.begin(
      () => this.#index.all(),
      (client, session) => {
        if (!concerns(session.grant)) return false
        if (authenticator.trusts(session.grant)) this.#reevaluate(client, session, true)
        else this.#cut(client, CLOSES.issuerChanged)
        return client.closed
      },
    )
  }

  /** Cuts the sessions of keys that are no longer trusted. */
  keysRemoved(keyIds: readonly string[]): void {
    void this.reviews.begin(
      () => this.#index.all(),
      (client, { grant }) => {
        if (keyIds.includes(grant.keyId)) this.#cut(client, CLOSES.keyRemoved)
        return client.closed
      },
    )
  }

  /** Stops all timers, and closes the files of revocations after the writes in flight. */
  async stop(): Promise<void> {
    const { audit, authenticator, commandLog, filesOpened } = this.#parts
    this.#wheel.stop()
    authenticator.issuers.stop()
    await Promise.all([filesOpened(), this.revocation.settled()])
    await Promise.all([this.revocations.close(), audit.close(), commandLog.close()])
  }

  /**
   * Recompiles the grant of a session and ends its lost subscriptions.
   *
   * @param always Even if the grant is the same: ceilings may differ.
   * @returns False if it has lost nothing.
   */
  #reevaluate(client: Client, session: Session, always: boolean): boolean {
    const grant = this.#parts.authenticator.recompile(session.grant)
    if (grant === session.grant && !always) return false
    this.#index.regrant(client, session.grant, grant)
    session.grant = grant
    return this.#judge(client, grant)
  }

  /**
   * Judges a session by its grant under the current ceilings: ends its lost subscriptions, and tells it what it gains.
   *
   * @returns False if it has lost nothing.
   */
  #judge(client: Client, grant: CompiledGrant): boolean {
    const { authenticator, clients } = this.#parts
    const before = client.identity
    const after = authenticator.grants.identityOf(grant)
    clients.setIdentity(client, after)
    const isHit = this.revocation.dropLost(client, CLOSES.permissionsChanged.text)
    if (!client.closed && mayGain(before, after)) tell(client, tokenPushes.granted())
    return isHit
  }

  /** Cuts a session whose token could not log in again. */
  #cut(client: Client, cause: CodedCause): void {
    this.revocation.cut(client, cause, tokenPushes.revoked('', cause.text))
  }
}
