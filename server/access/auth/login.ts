import {
  cutOff,
  TOKEN_REVOKED,
  TOO_MANY_CONNECTIONS,
  TOO_MANY_GUESTS,
} from '../../../shared/protocol/texts.ts'
import { messageOf, purposeOf, type Purpose } from '../token/revoke/revocation.ts'
import type { Identity } from '../acl/authorize.ts'
import type { CommandCatalog } from '../acl/catalog.ts'
import type { AclLogEvent, AclLog } from '../acl/log.ts'
import { passwordLogsIn } from '../acl/password.ts'
import { isRoleName, isTokenUserName, type User } from '../acl/user.ts'
import { newUser } from '../acl/rules.ts'
import type { UserTable } from '../acl/users.ts'
import { fromByteString } from '../../foundation/base/byte-string.ts'
import type { Clock } from '../../foundation/base/clock.ts'
import type { Config } from '../../foundation/config/store.ts'
import type { Control } from '../../fleet/control/control.ts'
import { andThen, type Eventually } from '../../foundation/base/eventually.ts'
import { shown, type PeerFields, type PeerLog } from '../../foundation/base/log.ts'
import type { Startup } from '../../foundation/base/startup.ts'
import type { CompiledGrant } from '../token/grant/grants.ts'
import { hasNoGrants, unknownRoles } from '../token/grant/role-problems.ts'
import type { Authentication, TokenAuthenticator } from '../token/session/authenticator.ts'
import { tokenPushes } from '../token/session/pushes.ts'
import type { TokenSessions } from '../token/session/sessions.ts'
import type { TokenRefusal } from '../token/verify/refusal.ts'
import { comesByHttp, type Client } from '../client/client.ts'
import type { ClientTable } from '../client/clients.ts'
import { CLOSES, closeWith, type CodedCause } from '../client/close.ts'
import { describeClient } from '../client/describe.ts'
import { isPerAddress } from '../client/guests.ts'
import type { PublicLimits } from '../client/public-limits.ts'
import { LoginFailures, type LoginFailure } from './login-failures.ts'
import { RecentUsers } from './recent-users.ts'
import { signedUser } from './signed-user.ts'
import { Tickets } from './tickets.ts'
import { errorLine, type ErrorLine } from '../../core/resp/reply-writer.ts'

/** Credentials as AUTH and HELLO AUTH carry them. */
export type Credentials =
  | { readonly kind: 'password'; readonly user: string; readonly password: string }
  | { readonly kind: 'token'; readonly token: string }
  | { readonly kind: 'none'; readonly error: ErrorLine }

/** A refused login. */
interface LoginRefusal {
  /** The error line, without `-`. */
  readonly reply: ErrorLine
  /** Closes a WebSocket that is not logged in, after the reply. */
  readonly cause: CodedCause | undefined
  /** Of a failed login, which ACL LOG shows; the other refusals are only a matter of timing. */
  readonly reason: LoginFailure | undefined
  /** The time until a new token can log in, in ms. */
  readonly retryMs?: number | undefined
  readonly purpose?: Purpose | undefined
}

/** A failed login by password: its answer, when it is due, and the end of a WebSocket that fails too often. */
export interface FailedLogin {
  readonly error: ErrorLine
  readonly waitMs: number
  readonly cause: CodedCause | undefined
}

const INVALID_TOKEN = 'WRONGPASS invalid token'

/** Reasons why a login is refused. */
const REFUSALS = {
  token: {
    reply: INVALID_TOKEN,
    cause: CLOSES.invalidToken,
    reason: 'token-not-configured',
  },
  expired: {
    reply: 'WRONGPASS token expired',
    cause: CLOSES.tokenExpired,
    reason: 'token-expired',
  },
  revoked: {
    reply: TOKEN_REVOKED,
    cause: CLOSES.tokenRevoked,
    reason: 'token-revoked',
  },
  /** A ceiling of the token is off. */
  disabled: {
    reply: INVALID_TOKEN,
    cause: CLOSES.subjectDisabled,
    reason: 'token-subject-disabled',
  },
  /** `ws-max-connections-per-user`. */
  crowded: {
    reply: TOO_MANY_CONNECTIONS,
    cause: CLOSES.tooManyConnections,
    reason: 'too-many-connections',
  },
  /** The default of `ws-max-connections-per-ip`. */
  tooManyGuests: {
    reply: TOO_MANY_GUESTS,
    cause: CLOSES.tooManyGuests,
    reason: undefined,
    retryMs: 5_000,
  },
  /** No failure of the peer: nothing is counted against it. */
  keysUnavailable: {
    reply: 'TRYAGAIN issuer keys are temporarily unavailable',
    cause: CLOSES.keysUnavailable,
    reason: undefined,
  },
  /** This gateway does not know what was revoked. No failure of the peer either. */
  cutOff: {
    reply: cutOff('logins'),
    cause: closeWith(CLOSES.cutOff, { retryMs: 5_000 }),
    reason: undefined,
  },
  /** Another login, or RESET, came while the token was verified. */
  superseded: { reply: INVALID_TOKEN, cause: undefined, reason: undefined },
  otherSubject: {
    reply: 'ERR AUTH with a token for a different subject is not allowed while subscribed',
    cause: undefined,
    reason: undefined,
  },
  otherUser: {
    reply: 'ERR AUTH as another user is not allowed while a token session has subscriptions',
    cause: undefined,
    reason: undefined,
  },
} as const satisfies Record<string, LoginRefusal>

/** A gateway that has never served may be ready at any moment, and has no crowd of its own to spread. */
const STARTING = { ...REFUSALS.cutOff, cause: closeWith(CLOSES.cutOff, { retryMs: 500 }) }

/** No such user, off, a role, another password, or one that may not log in by password here. */
const WRONG_PASSWORD = 'WRONGPASS invalid username-password pair or user is disabled.'

/** Said of the name alone, whatever the password is. */
const NO_DEFAULT_USER = 'WRONGPASS the default user cannot log in over a WebSocket'
const NO_DEFAULT_BACKEND =
  'WRONGPASS the default user cannot use the backend API; create a user with a password'

/** EXEC cannot wait, so that nothing is verified there while failed logins have to, or after they have ended the client. */
const NO_AUTH_IN_EXEC =
  'ERR AUTH inside MULTI is not allowed after too many failed logins from this address'

/** Names that clients send when they have only a password: `default` in HELLO, and an empty one for `redis://:secret@host`. */
const IMPLIED_USERS = ['default', '']

const NO_PASSWORD_CONFIGURED = errorLine(
  'ERR',
  'AUTH <password> called without any password configured for the default user. ' +
    'Are you sure your configuration is correct?',
)

/** Outcome of a verification. Nothing has changed yet, see {@link Login.settle}. */
export type LoginVerdict = { readonly epoch: number } & (
  | { readonly grant: CompiledGrant }
  | {
      readonly refusal: LoginRefusal
      /** It is one too many for its WebSocket. */
      readonly isLast?: boolean
    }
)

/** Outcome of a verification, before failures are counted. */
type Judgement = { readonly grant: CompiledGrant } | { readonly refusal: LoginRefusal }

/** A token login that was rejected. */
interface RejectedToken extends Pick<LoginRefusal, 'retryMs'> {
  readonly error: ErrorLine
}

/** End of a login by token: the error line, or the pushes for the subscriptions that the client lost, which precede the reply. */
type LoginOutcome = RejectedToken | { readonly pushes: readonly Buffer[] }

/** The parts of the server that logins concern. */
interface LoginHost {
  readonly aclLog: AclLog
  readonly clients: ClientTable
  readonly clock: Clock
  readonly config: Config
  readonly control: Control
  readonly counters: {
    tokensAccepted: number
    tokensRefused: number
    countLoginFailure(reason: LoginFailure): void
    countRejection(reason: 'address'): void
  }
  readonly peerLog: PeerLog
  readonly publicLimits: PublicLimits
  readonly startup: Pick<Startup, 'pending'>
  readonly table: { readonly catalog: CommandCatalog }
  readonly tokens: TokenSessions
  readonly users: UserTable
  readonly authenticator: TokenAuthenticator
}

/**
 * Login state machine of every connection, whether it logs in at the WebSocket upgrade, by AUTH or by HELLO AUTH.
 *
 * A connection is in one of these states:
 *
 * - **nobody**: not logged in. A WebSocket starts here, and TCP where the default user is off or has a password. It may
 *   only log in, and is closed at its deadline (`auth-timeout`, `tcp-auth-timeout`).
 * - **open**: TCP as the default user, which needs no password.
 * - **logged in**: as a user by password, or as the user of a token, which is a session of its own.
 *
 * A token is verified (`verify`), at once or in the background, while the connection keeps its state and executes nothing;
 * its outcome is put in force in one turn (`settle`), unless another login came in between. A login that is refused changes
 * nothing, but closes a WebSocket that is nobody; see {@link LoginFailures} for those that fail again and again. RESET leads
 * back to the first state (`reset`). No way leads a WebSocket to the default user.
 */
export class Login {
  readonly tickets: Tickets
  readonly recentUsers: RecentUsers
  readonly #parts: LoginHost
  #cutOff: LoginRefusal
  readonly #nobody: Identity
  /** Whoever comes over TCP, one object for all of them. */
  #stranger: Identity
  readonly #failures: LoginFailures

  constructor(parts: LoginHost) {
    this.#parts = parts
    this.#cutOff = this.#isCutOff() ? STARTING : REFUSALS.cutOff
    parts.control.onFence((isFenced) => {
      if (!isFenced) this.#cutOff = REFUSALS.cutOff
    })
    this.#failures = new LoginFailures(parts)
    this.tickets = new Tickets(parts)
    this.recentUsers = new RecentUsers(parts.clock)
    parts.tokens.onChange(({ client, before, after }) => {
      if (after) this.recentUsers.noteLogin(after)
      else if (before) this.recentUsers.noteLogout(before, client.closeCause)
    })
    const user = newUser(parts.table.catalog, '', { pubsubDefault: 'resetchannels' })
    this.#nobody = { user, ceilings: [], token: undefined }
    this.#stranger = this.#nobody
  }

  get hasDefaultRoles(): boolean {
    return this.#parts.authenticator.issuers.hasDefaultRoles
  }

  /** The identity before any login. */
  initialIdentity(transport: Client['origin']['transport']): Identity {
    if (isOverHttp(transport)) return this.#nobody
    const user = this.#parts.users.default
    if (this.#stranger.user !== user) this.#stranger = { user, ceilings: [], token: undefined }
    return this.#stranger
  }

  /**
   * Begins the first state of a connection that was just made.
   *
   * @param token The token of a WebSocket's upgrade. A refused one closes the connection.
   * @returns A promise unless the token is accepted at once: nothing may be executed before it settles.
   */
  start(client: Client, token?: string): Promise<void> | undefined {
    const { config, users } = this.#parts
    const verdict = token === undefined ? undefined : this.verify(client, token)
    if (verdict !== undefined && !(verdict instanceof Promise)) {
      this.settle(client, verdict, 'upgrade')
      if (client.authenticated || client.closed) return undefined
    }
    if (!client.isWeb && users.defaultIsOpen) client.authenticate()
    else client.requireLogin()
    if (client.isWeb) this.#armDeadline(client, config.seconds('auth-timeout'))
    else if (!client.authenticated) this.#armDeadline(client, config.seconds('tcp-auth-timeout'))
    return verdict instanceof Promise ? this.#loginAtUpgrade(client, verdict) : undefined
  }

  async #loginAtUpgrade(client: Client, pending: Promise<LoginVerdict>): Promise<void> {
    const verdict = await pending
    if (!client.closed) this.settle(client, verdict, 'upgrade')
  }

  /**
   * Logs in by a token that came with a request. One that is refused closes the client.
   *
   * @param object For ACL LOG.
   * @returns Undefined if the client is logged in, or was closed while its token was verified.
   */
  async byToken(client: Client, token: string, object: string): Promise<RejectedToken | undefined> {
    const verdict = await this.verify(client, token)
    if (client.closed) return undefined
    const outcome = this.settle(client, verdict, object)
    return 'error' in outcome ? outcome : undefined
  }

  /** RESET: leads back to the first state. Only a WebSocket gets a new deadline. */
  reset(client: Client): void {
    const { clients, config, tokens, users } = this.#parts
    tokens.end(client)
    this.tickets.noteLogout(client)
    client.authEpoch++
    clients.setIdentity(client, this.initialIdentity(client.origin.transport))
    if (!client.isWeb && users.defaultIsOpen) client.authenticate()
    else client.requireLogin()
    if (client.isWeb) this.#armDeadline(client, config.seconds('auth-timeout'))
  }

  /** Reports whether a client that is not authenticated may do nothing but log in. */
  isRequired(client: Client): boolean {
    return client.isWeb || !this.#parts.users.defaultIsOpen
  }

  /**
   * Reads `user password`, `jwt token`, or a secret without a user, which is the default user's password or else a token.
   *
   * @param user Undefined for one argument.
   */
  read(user: string | undefined, secret: string): Credentials {
    const { authenticator, users } = this.#parts
    if (user === 'jwt' && authenticator.enabled) return { kind: 'token', token: secret }
    const name = user ?? 'default'
    if (IMPLIED_USERS.includes(name) && authenticator.looksLikeToken(secret)) {
      const named = users.get(name)
      // `nopass` accepts any password, and would give the token's holder that user's permissions.
      const isPassword = !named?.noPassword && passwordLogsIn(named, secret)
      if (!isPassword) return { kind: 'token', token: secret }
    }
    if (user === undefined && users.default.noPassword)
      return { kind: 'none', error: NO_PASSWORD_CONFIGURED }
    return { kind: 'password', user: name, password: secret }
  }

  /**
   * Logs in by password, or by a session ticket in its place. A failure changes nothing.
   *
   * @param object The command as typed, for ACL LOG.
   * @returns Undefined if the client is logged in.
   */
  byPassword(
    client: Client,
    { user: name, password }: { readonly user: string; readonly password: string },
    object: string,
    context: AclLogEvent['context'],
  ): FailedLogin | undefined {
    const { clients, counters, tokens, users } = this.#parts
    if (this.#isCutOff() && !this.#logsInAlways(client, name)) {
      return { error: REFUSALS.cutOff.reply, waitMs: 0, cause: undefined }
    }
    if (context === 'multi' && (client.closed || this.#failures.mustWait(client))) {
      counters.countLoginFailure('throttled')
      return { error: NO_AUTH_IN_EXEC, waitMs: 0, cause: undefined }
    }
    const user = users.get(name)
    // Always compared, so that timing does not reveal which users exist.
    const isPassword = passwordLogsIn(user, password)
    const matches = isPassword || this.tickets.accepts(client, name, password)
    const isEligible = this.#mayUsePassword(client, name, user?.noPassword ?? false)
    const mayUse = isEligible && this.#takesPasswords(client, name)
    if (!user || !matches || !mayUse) {
      // The reply stays the same as for a wrong password, so that the public listener cannot be used to test passwords.
      if (matches && isEligible) this.#logPasswordAuthOff(client, name)
      const reason = matches ? 'not-allowed' : reasonOf(user)
      this.#logFailure(client, reason, name, object, context)
      const { waitMs, isLast } = this.#failures.note(client, reason)
      return {
        error: this.#defaultUserError(client, name) ?? WRONG_PASSWORD,
        waitMs,
        cause: isLast ? CLOSES.tooManyFailedLogins : undefined,
      }
    }
    if (tokens.grantOf(client) && client.subscriptions.any) {
      return { error: REFUSALS.otherUser.reply, waitMs: 0, cause: undefined }
    }
    tokens.end(client)
    clients.setIdentity(client, { user, ceilings: [], token: undefined })
    this.tickets.noteLogin(client, name, isPassword ? undefined : password)
    client.authenticate()
    client.authEpoch++
    return undefined
  }

  #isCutOff(): boolean {
    return this.#parts.control.refusal !== undefined
  }

  /** Administrators come in when a gateway is cut off: on their own listener, and as users whom it does not share. */
  #logsInAlways({ origin }: Client, name: string): boolean {
    return (
      origin.listener === 'admin' || this.#parts.config.list('upstream-local-users').includes(name)
    )
  }

  /** Settles when a failed login may be answered. */
  waited(waitMs: number): Promise<void> {
    return new Promise((resolve) => this.#parts.clock.after(waitMs, resolve))
  }

  /** Reserved names are those of tokens and roles, while tokens can log in. */
  #mayUsePassword(client: Client, name: string, noPassword: boolean): boolean {
    const { authenticator } = this.#parts
    const isReserved = name === 'jwt' || isTokenUserName(name) || isRoleName(name)
    if (isReserved && authenticator.enabled) return false
    return !(isOverHttp(client.origin.transport) && (noPassword || name === 'default'))
  }

  #takesPasswords({ origin }: Client, name: string): boolean {
    const { config } = this.#parts
    if (origin.isExposed) return config.list('http-admin-users').includes(name)
    if (origin.listener !== 'public') return true
    if (origin.transport !== 'api') return config.boolean('ws-password-auth')
    const allowed = config.list('http-api-users')
    return allowed.length === 0 || allowed.includes(name)
  }

  /** The error of a login that fails for its name alone: it asks for the default user where others may log in by password. */
  #defaultUserError(client: Client, name: string): ErrorLine | undefined {
    if (name !== 'default') return undefined
    if (client.origin.transport === 'api') return NO_DEFAULT_BACKEND
    return client.isWeb && this.#takesPasswords(client, name) ? NO_DEFAULT_USER : undefined
  }

  /**
   * Verifies a token. Never rejects. Only a token that is accepted may be so within the call.
   *
   * @param token Byte string, as it came.
   */
  verify(client: Client, token: string): Eventually<LoginVerdict> {
    const epoch = ++client.authEpoch
    return andThen(this.#judge(client, token), (result) =>
      'grant' in result
        ? { epoch, grant: result.grant }
        : this.#failed(client, epoch, result.refusal),
    )
  }

  async #failed(client: Client, epoch: number, refusal: LoginRefusal): Promise<LoginVerdict> {
    if (refusal.reason === undefined) return { epoch, refusal }
    const { waitMs, isLast } = this.#failures.note(client, refusal.reason)
    if (waitMs > 0) await this.waited(waitMs)
    return { epoch, refusal, isLast }
  }

  #judge(client: Client, token: string): Eventually<Judgement> {
    const { authenticator, startup } = this.#parts
    if (!authenticator.enabled || client.origin.isExposed) return { refusal: REFUSALS.token }
    if (startup.pending) return startup.pending.then(() => this.#judge(client, token))
    if (this.#isCutOff()) return { refusal: this.#cutOff }
    return andThen(authenticator.authenticate(token), (result) =>
      this.#judgement(client, token, result),
    )
  }

  #judgement(client: Client, token: string, result: Authentication): Judgement {
    if ('refused' in result) {
      this.#logRefused(client, result.refused)
      const { code, reply, exceededLimit, visibleMistake } = result.refused
      if (code === 'keys-unavailable') {
        this.#parts.counters.countLoginFailure(`token-${code}`)
        return { refusal: REFUSALS.keysUnavailable }
      }
      const user = signedUser(this.#parts.authenticator, token, result.refused)
      if (user !== undefined) this.recentUsers.noteRejection(user, `token-${code}`)
      const mistake = exceededLimit ?? visibleMistake
      if (mistake !== undefined) {
        const text = `${CLOSES.invalidToken.text}: ${mistake}`
        const cause = closeWith(CLOSES.invalidToken, { text })
        return { refusal: { reply, cause, reason: `token-${code}` } }
      }
      const refusal = code === 'expired' ? REFUSALS.expired : REFUSALS.token
      return { refusal: { ...refusal, reason: `token-${code}` } }
    }
    const grant = result.ok
    const refusal = this.#refusalOfRevoked(client, grant) ?? this.#refusalOfSubject(client, grant)
    if (refusal?.reason) this.recentUsers.noteRejection(grant.userName, refusal.reason, grant)
    return refusal ? { refusal } : { grant }
  }

  /**
   * Puts the outcome of a verification in force, in the turn in which the reply is written. A token that was revoked
   * meanwhile is refused too.
   *
   * @param object The command as typed, or `upgrade`, for ACL LOG.
   */
  settle(client: Client, verdict: LoginVerdict, object: string): LoginOutcome {
    if (client.authEpoch !== verdict.epoch) return { error: REFUSALS.superseded.reply }
    if ('refusal' in verdict) {
      const rejected = this.#refuse(client, verdict.refusal, object)
      if (verdict.isLast) client.close(CLOSES.tooManyFailedLogins)
      return rejected
    }
    const { grant } = verdict
    const refusal = this.#isCutOff()
      ? this.#cutOff
      : (this.#refusalOfRevoked(client, grant) ?? this.#refusalOfChange(client, grant))
    if (refusal) return this.#refuse(client, refusal, object)
    // Logins that waited together were all verified before any of them counted.
    if (this.#isCrowded(client, grant)) return this.#refuse(client, REFUSALS.crowded, object)
    if (grant.isGuest && this.#hasTooManyGuests(client)) {
      this.#parts.counters.countRejection('address')
      return this.#refuse(client, REFUSALS.tooManyGuests, object)
    }
    this.tickets.noteLogout(client)
    const pushes = this.#parts.tokens.begin(client, grant)
    if (!client.closed) {
      client.authenticate()
      this.#logAccepted(client, grant)
      this.#logRoleProblems(client, grant)
    }
    return { pushes }
  }

  /** The permissions that a token would get by a login now, whatever its age. Undefined if it would be denied. */
  identityNow(earlier: CompiledGrant): Identity | undefined {
    const { authenticator, tokens } = this.#parts
    const grant = authenticator.recompile(earlier)
    if (this.#isCutOff() || !authenticator.trusts(grant) || tokens.revocation.refusing(grant))
      return undefined
    const identity = authenticator.grants.identityOf(grant)
    return identity.ceilings.every(({ enabled }) => enabled) ? identity : undefined
  }

  #refusalOfRevoked(client: Client, grant: CompiledGrant): LoginRefusal | undefined {
    const { revocation, revocations } = this.#parts.tokens
    const record = revocation.refusing(grant)
    if (!record) return revocations.expiredBy(grant) && REFUSALS.expired
    this.#logRevoked(client, grant, record.id)
    const retryMs = revocations.retryAfterMs(record)
    return {
      ...REFUSALS.revoked,
      retryMs,
      purpose: purposeOf(record),
      cause: closeWith(CLOSES.tokenRevoked, { retryMs, text: messageOf(record) }),
    }
  }

  #refusalOfSubject(client: Client, grant: CompiledGrant): LoginRefusal | undefined {
    const { ceilings } = this.#parts.authenticator.grants.identityOf(grant)
    if (ceilings.some(({ enabled }) => !enabled)) return REFUSALS.disabled
    return this.#isCrowded(client, grant) ? REFUSALS.crowded : undefined
  }

  /** With subscriptions a connection can only be given another token of its own subject. */
  #refusalOfChange(client: Client, grant: CompiledGrant): LoginRefusal | undefined {
    if (!client.subscriptions.any) return undefined
    const current = this.#parts.tokens.grantOf(client)
    return current?.userName === grant.userName ? undefined : REFUSALS.otherSubject
  }

  #isCrowded(client: Client, { userName }: CompiledGrant): boolean {
    const { clients, config, publicLimits } = this.#parts
    const most = publicLimits.threshold('ws-max-connections-per-user')
    // Publishers over HTTP have rates instead.
    const counts = ({ isWeb, origin }: Client): boolean =>
      isWeb ? origin.transport !== 'http' : config.boolean('tcp-token-limits')
    if (most === 0 || !counts(client) || client.identity.user.name === userName) return false
    let count = 0
    for (const other of clients.ofUser(userName)) if (counts(other)) count++
    const { address } = client.origin
    return count >= most && publicLimits.exceeded('ws-max-connections-per-user', { address })
  }

  /** Only the login shows who is a guest. `Admission` applies a value that counts all clients. */
  #hasTooManyGuests(client: Client): boolean {
    const { clients, publicLimits } = this.#parts
    const name = 'ws-max-connections-per-ip'
    const most = publicLimits.sparesUsers(name) ? publicLimits.threshold(name) : 0
    if (most === 0 || client.isGuest || !isPerAddress(client)) return false
    const { address } = client.origin
    return (
      clients.guests.connectionsBeside(client) >= most && publicLimits.exceeded(name, { address })
    )
  }

  /** Refuses a token, and closes a WebSocket that is nobody. */
  #refuse(
    client: Client,
    { reply, cause, reason, retryMs, purpose }: LoginRefusal,
    object: string,
  ): RejectedToken {
    if (reason) this.#logFailure(client, reason, 'jwt', object, 'toplevel')
    if (cause && client.isWeb && !client.authenticated)
      client.close(cause, purpose && client.isWebSocket ? tokenPushes[purpose]() : undefined)
    return { error: reply, retryMs }
  }

  /** Counts a failed login, and shows it in ACL LOG. */
  #logFailure(
    client: Client,
    reason: LoginFailure,
    username: string,
    object: string,
    context: AclLogEvent['context'],
  ): void {
    const { aclLog, clock, counters } = this.#parts
    counters.countLoginFailure(reason)
    const clientInfo = describeClient(client, clock.monotonicMs())
    aclLog.add(
      { reason: 'auth', context, object, username, clientInfo, failure: reason },
      clock.wallMs(),
    )
  }

  /** Closes a client that has not logged in by then. A later deadline makes this one void. */
  #armDeadline(client: Client, seconds: number): void {
    if (seconds === 0) return
    client.deadline?.cancel()
    // Its login may be held, so only a period that begins after the start counts.
    const isStarting = this.#parts.startup.pending !== undefined
    client.deadline = this.#parts.clock.after(seconds * 1000, () => {
      if (client.authenticated) return
      if (isStarting) return this.#armDeadline(client, seconds)
      client.close(closeWith(CLOSES.authTimeout, { text: `no login within ${seconds} s` }))
    })
  }

  #logPasswordAuthOff(
    { origin: { id, address, transport, isExposed } }: Client,
    name: string,
  ): void {
    const user = this.#shown(fromByteString(name))
    const line = transport === 'api' ? 'notApiUser' : 'passwordAuthOff'
    this.#parts.peerLog.write(isExposed ? 'notAdminUser' : line, () => ({
      id,
      address,
      user,
    }))
  }

  #logAccepted(client: Client, { userName, kid, key }: CompiledGrant): void {
    const { counters, peerLog } = this.#parts
    counters.tokensAccepted++
    peerLog.write('tokenAccepted', () => ({
      id: client.id,
      user: this.#shown(userName),
      kid,
      key: key.thumbprint,
    }))
  }

  #logRoleProblems({ id }: Client, grant: CompiledGrant): void {
    const { peerLog, users } = this.#parts
    const fields = (): PeerFields => ({ id, user: this.#shown(fromByteString(grant.userName)) })
    if (hasNoGrants(grant)) peerLog.write('noGrants', fields)
    const unknown = unknownRoles(grant, (name) => users.get(name))
    if (unknown.length === 0) return
    peerLog.write('unknownRole', () => ({
      ...fields(),
      role: this.#shown(fromByteString(unknown.join(' '))),
    }))
  }

  #logRefused(client: Client, { code, detail, kid, jti, key, tokenHash }: TokenRefusal): void {
    const { counters, peerLog } = this.#parts
    const { id, address } = client.origin
    counters.tokensRefused++
    if (code === 'issued-in-future') peerLog.write('issuerClock', () => ({ id, detail }))
    peerLog.write('tokenRefused', () => ({
      id,
      address,
      fault: code,
      detail,
      kid,
      jti,
      key,
      tokenHash,
    }))
  }

  #logRevoked(client: Client, grant: CompiledGrant, revocation: number): void {
    const { userName, kid, jti, key } = grant
    const { counters, peerLog } = this.#parts
    const { id, address } = client.origin
    counters.tokensRefused++
    peerLog.write('tokenRefused', () => ({
      id,
      address,
      detail: 'revoked',
      user: this.#shown(userName),
      kid,
      jti,
      key: key.thumbprint,
      revocation,
    }))
  }

  #shown(userName: string): string {
    return shown(userName, this.#parts.config.boolean('hide-user-data-from-log'))
  }
}

/** Such a client is never the default user, or one without a password. */
function isOverHttp(transport: Client['origin']['transport']): boolean {
  return comesByHttp(transport) || transport === 'api'
}

/** The reason of a login whose password did not match. */
function reasonOf(user: User | undefined): LoginFailure {
  if (user === undefined) return 'unknown-user'
  if (isRoleName(user.name)) return 'not-allowed'
  return user.enabled ? 'wrong-password' : 'user-disabled'
}
