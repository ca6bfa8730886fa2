import { compileGlob } from '../../../../shared/base/glob.ts'
import type { ChannelRule } from '../../acl/user.ts'
import type { Client } from '../../client/client.ts'
import { CLOSES, closeWith, type CodedCause } from '../../client/close.ts'
import {
  lostSubscriptions,
  ruleOfSession,
  type Subscription,
} from '../../client/lost-subscriptions.ts'
import { issuersOf } from '../../../foundation/config/issuers.ts'
import type { Change } from '../../../fleet/control/part.ts'
import type { HeldSpace } from '../../../core/pubsub/subscriber.ts'
import type { MessageKind } from '../../../core/resp/push.ts'
import type { CompiledGrant } from '../grant/grants.ts'
import { tell, tokenPushes, unsubscribePush, type LostSubscription } from '../session/pushes.ts'
import { ReturnSlots } from '../session/return-slots.ts'
import type { SessionHost } from '../session/host.ts'
import { auditEntryOf, type AuditEntry, type RevocationActor } from './audit.ts'
import { reachOf } from './channels.ts'
import { isSameOrder, withDerivedId } from './collision.ts'
import { isSummary, unmarked, type Summary } from './merge.ts'
import { readOrder, type ReadOrder } from './order.ts'
import {
  isFrom,
  isInScope,
  isNamed,
  isOfKey,
  messageOf,
  namesKey,
  purposeOf,
  quotaOf,
} from './revocation.ts'
import type { Revocation, RevocationOrder } from './revocation.ts'
import { concernOf, settles } from './settling.ts'
import type { RevocationTable } from './table.ts'
import {
  blockedTargets,
  findTargets,
  newestTokenMs,
  reachedOf,
  sessionsOfScope,
  type LiveSessions,
} from './targets.ts'
import { subjectNameOf } from './user-pair.ts'

/** A revocation that was just ordered, and is in force here. */
export interface BegunRevocation {
  readonly record: Revocation
  /** Settles when no session that it hits here gets anything any more, with their number. */
  readonly enforced: Promise<number>
  /** Settles when it is on disk as well, or cannot be. Never rejects. */
  readonly done: Promise<RevocationOutcome>
}

/** A revocation that was just taken back. */
interface BegunLift {
  readonly record: Revocation
  /** Settles with true when that is on disk, with false if it cannot be. Never rejects. */
  readonly done: Promise<boolean>
}

/** The result of a revocation. */
interface RevocationOutcome {
  /** Live sessions that it hit. */
  readonly sessions: number
  /** It is on disk. If not, it is still in force while this process lives. */
  readonly durable: boolean
}

const SPACES: Readonly<Record<MessageKind, HeldSpace>> = {
  message: 'channel',
  pmessage: 'pattern',
  smessage: 'shard',
  xmessage: 'follow',
  presence: 'watch',
}

/**
 * Carries out TOKEN REVOKE and TOKEN UNREVOKE (in force at once, then on disk, then answered), and takes from live
 * sessions the subscriptions, queued messages or connections that they lose.
 */
export class Enforcement {
  readonly #parts: SessionHost
  readonly #table: RevocationTable
  readonly #sessions: LiveSessions
  readonly #returns: ReturnSlots
  /** Cuts under way, by the id of their record. */
  readonly #cutting = new Map<number, Promise<void>>()
  readonly #inFlight = new Set<Promise<unknown>>()
  /** Called with a record in force here that gateways do not have so, and are to have. */
  onUncommitted: (record: Revocation) => void = () => {}

  constructor(parts: SessionHost, table: RevocationTable, sessions: LiveSessions) {
    this.#parts = parts
    this.#table = table
    this.#sessions = sessions
    this.#returns = new ReturnSlots(parts.clock)
    table.onExpired = (record) => {
      this.#closeOutliving(record)
      this.#relax(record)
    }
  }

  /** The problems that `/readyz` reports; empty if there are none. */
  get problems(): readonly string[] {
    const ofLocks = this.#parts.locks().map(({ problem }) => problem)
    return [...ofLocks, this.#table.problem, this.#auditProblem].filter((one) => one !== undefined)
  }

  /** The logs that cannot be written; a folder that another process has taken over holds neither. */
  get broken(): { readonly revocations: boolean; readonly audit: boolean } {
    const isLost = this.#parts.locks().some(({ problem }) => problem !== undefined)
    return {
      revocations: isLost || this.#table.problem !== undefined,
      audit: isLost || this.#auditProblem !== undefined,
    }
  }

  get #auditProblem(): string | undefined {
    return this.#parts.audit.problem ?? this.#parts.commandLog.problem
  }

  /** Parses the words after `TOKEN REVOKE`. */
  read(words: readonly string[]): ReadOrder {
    const { clock, config, registry } = this.#parts
    const sessions = this.#sessions
    const read = readOrder(words, {
      nowMs: clock.wallMs(),
      issuers: issuersOf(config),
      graceSeconds: config.seconds('token-expiry-grace'),
      newestTokenMs: (sub) => newestTokenMs(sessions.index.find('sub', sub), sessions),
      newestSubscriberMs: (pattern) =>
        newestTokenMs(
          reachedOf(registry, pattern, () => true),
          sessions,
        ),
    })
    if ('error' in read || !isOfKey(read.order.kind)) return read
    return { ...read, order: { ...read.order, keys: this.#keysOf(read.order) } }
  }

  /**
   * The revocation that refuses a token.
   *
   * A key of a secret or a PEM file has no `kid` but what tokens call it. Where a token is refused by its header, the
   * revocation holds against its key from now on: whoever stole that key leaves the `kid` out. A record without `issuedByMs`
   * was written when KID matched only the header, and keeps that meaning: it must not lock out every token of a shared secret.
   */
  refusing(grant: CompiledGrant): Revocation | undefined {
    const record = this.#table.refusing(grant)
    if (record?.kind === 'kid' && record.issuedByMs !== undefined && grant.key.kid === undefined) {
      this.#addKeys(record, [grant.key.thumbprint])
    }
    return record
  }

  /**
   * Lets the revocations of keys hold against the keys that they name in the key sets of now. Call it whenever those have
   * changed: a key that is renamed later stays revoked.
   */
  followKeys(): void {
    for (const record of this.#table.ofKeys()) this.#addKeys(record, this.#keysOf(record))
  }

  /** The live sessions that an order would hit (DRYRUN). */
  targets(order: RevocationOrder): readonly Client[] {
    const { clients, registry } = this.#parts
    const targets = findTargets(order, this.#sessions, registry)
    const readers = blockedTargets(order, this.#sessions, clients.blocked)
    return readers.length === 0 ? targets : [...new Set([...targets, ...readers])]
  }

  /** Counts the sessions in the scope of a channel revocation whose tokens grant its very name, if that name has glob characters. */
  literalHolders(order: RevocationOrder): number {
    if (order.kind !== 'channel' || !order.target.includes('\\')) return 0
    const { isLiteral, literalHead } = compileGlob(order.target)
    const isName = ({ glob }: ChannelRule): boolean =>
      glob.isLiteral && glob.literalHead === literalHead
    return sessionsOfScope(order, this.#sessions).filter(
      ({ identity }) =>
        isLiteral && identity.user.selectors.some(({ channels }) => channels.some(isName)),
    ).length
  }

  /**
   * Carries an order out. From the call on, no token that it names logs in, and no session subscribes to or publishes on a
   * channel that it takes away. After the promise has settled, no session that it hits receives another message.
   *
   * Never rejects.
   */
  revoke(order: RevocationOrder, actor: RevocationActor): Promise<RevocationOutcome> {
    return this.begin(order, actor).done
  }

  /** As {@link revoke}, with the record at once, so that others can be told of it meanwhile. */
  begin(order: RevocationOrder, actor: RevocationActor, atMs?: number): BegunRevocation {
    const targets = this.targets(order)
    const record = this.#table.add(unmarked(order, actor.user), actor.user, targets.length, atMs)
    this.#table.watch.warn(this.#parts.log, quotaOf(record))
    const enforced = this.#enforce(record, targets).then(() => targets.length)
    this.#settle(record)
    const written = this.#table.commit({ op: 'revoke', record })
    const finish = async (): Promise<RevocationOutcome> => {
      const [sessions, durable] = await Promise.all([enforced, written])
      await this.#note('revoke', record, actor, sessions, durable)
      return { sessions, durable }
    }
    return { record, enforced, done: this.#track(finish()) }
  }

  /** Replaces records with their summary. The audit log has the calls that made them, and gets no entry. */
  merge(summary: Summary): BegunRevocation {
    const record = this.#table.add(summary, '', summary.hit, summary.atMs)
    this.#enforceSummary(record)
    const written = this.#table.commit({ op: 'revoke', record })
    const done = written.then((durable) => ({ sessions: 0, durable }))
    return { record, enforced: Promise.resolve(0), done }
  }

  /** Spares the sessions with later tokens. It does not yield, since the removals that restricted the others may be gone. */
  #enforceSummary(record: Revocation): void {
    if (record.kind === 'channel') return void this.#enforce(record, this.targets(record))
    for (const client of this.targets(record)) {
      const grant = this.#sessions.grantOf(client)
      if (!grant || !isInScope(record, grant)) continue
      this.#cutter(record)(client, grant)
      client.forget()
    }
  }

  /** Settles when every in-flight TOKEN REVOKE and UNREVOKE has written both logs. */
  async settled(): Promise<void> {
    await Promise.allSettled(this.#inFlight)
  }

  #track<T>(work: Promise<T>): Promise<T> {
    this.#inFlight.add(work)
    return work.finally(() => this.#inFlight.delete(work))
  }

  /**
   * Puts records of other gateways in force, and takes others out of it, within the call.
   *
   * @param lifted Ids.
   * @returns When no session gets anything any more that the records take from it: the number of sessions that they hit here.
   */
  async adopt(
    records: readonly Revocation[],
    lifted: readonly number[],
    change: Change,
  ): Promise<number> {
    const cuts: Promise<void>[] = []
    const adopted = records.map((record) => this.#adoptOne(record))
    for (const id of lifted) this.#drop(id, change)
    // All are in force before the first session is cut: cutting leaves time to others.
    const hit = new Set<Client>()
    for (const record of adopted) {
      if (isSummary(record)) {
        this.#enforceSummary(record)
        continue
      }
      const targets = this.targets(record)
      for (const client of targets) hit.add(client)
      if (targets.length > 0) cuts.push(this.#enforce(record, targets))
      this.#noteShared('revoke', record, change, targets.length)
    }
    for (const record of adopted) this.#settle(record)
    await Promise.all(cuts)
    return hit.size
  }

  /** Keeps a record of other gateways that is about to be overwritten, if a different record has its id here. */
  keepIfColliding(record: Revocation): void {
    const known = this.#table.get(record.id)
    if (known && !isSameOrder(known, record)) this.#keepUnderDerivedId(record)
  }

  #keepUnderDerivedId(record: Revocation): void {
    const moved = withDerivedId(record)
    if (this.#table.get(moved.id) !== undefined || this.#table.isShared(moved.id)) return
    this.#parts.log.warn(
      { revocation: record.id, movedTo: moved.id },
      'revocation id collision: keeping both revocations, one under a new id',
    )
    this.#table.adopt(moved, false)
    void this.#enforce(moved, this.targets(moved))
    this.#settle(moved)
    this.onUncommitted(moved)
  }

  /** The cut of the sessions of a revocation, if it is under way. */
  cutOf(id: number): Promise<void> | undefined {
    return this.#cutting.get(id)
  }

  /** @returns The record as it is in force now. */
  #adoptOne(record: Revocation): Revocation {
    const known = this.#table.get(record.id)
    if (known && isSameOrder(known, record)) {
      // Keys that each of two gateways has found are revoked at both.
      const keys = [...new Set([...(record.keys ?? []), ...(known.keys ?? [])])]
      const grown = keys.length > (record.keys?.length ?? 0)
      const joined = grown ? { ...record, keys } : record
      this.#table.adopt(joined)
      if (grown) this.onUncommitted(joined)
      return joined
    }
    if (known) this.#keepUnderDerivedId(known)
    this.#table.adopt(record, known !== undefined)
    return record
  }

  #drop(id: number, change: Change): void {
    const record = this.#table.lift(id)
    if (!record) return
    this.#relax(record)
    this.#noteShared('unrevoke', record, change, 0)
  }

  /**
   * Takes a revocation back. Sessions that it ended stay ended.
   *
   * @returns Undefined if there is no such revocation.
   */
  unrevoke(id: number, actor: RevocationActor): BegunLift | undefined {
    const record = this.#table.lift(id)
    if (!record) return undefined
    this.#relax(record)
    const written = this.#table.commit({ op: 'lift', id })
    const finish = async (): Promise<boolean> => {
      const durable = await written
      await this.#note('unrevoke', record, actor, 0, durable)
      return durable
    }
    return { record, done: this.#track(finish()) }
  }

  /** Cuts a session, which the caller has to forget: see {@link Client.cut}. */
  cut(client: Client, cause: CodedCause, push?: Buffer): void {
    client.cut(this.#withReturn(client, cause), push)
  }

  /**
   * Where many are closed at once, each is told a time of its own at which to return.
   *
   * @param retryMs It need not return before so many milliseconds.
   */
  #withReturn(client: Client, cause: CodedCause, retryMs?: number): CodedCause {
    const slotMs = client.isWeb ? this.#returns.next() : undefined
    return closeWith(cause, { retryMs: slotMs === undefined ? retryMs : slotMs + (retryMs ?? 0) })
  }

  /**
   * Ends subscriptions that a session may not hold under the current rules. TCP is closed without a line, as Redis does; a
   * WebSocket is told, and closed or unsubscribed. The caller has to forget a session that was {@link cut}.
   *
   * @param staysOpen A WebSocket is only unsubscribed, whatever `ws-revocation` says.
   * @returns False if it had lost nothing.
   */
  dropLost(client: Client, message: string, staysOpen = false): boolean {
    const { catalog, config } = this.#parts
    const lost = lostSubscriptions(client, ruleOfSession(client, catalog))
    if (lost.length === 0) return false
    // A page often both subscribes to a room and watches it.
    const first = lost[0]?.name ?? ''
    const push = tokenPushes.revoked(lost.every(({ name }) => name === first) ? first : '', message)
    if (!client.isWeb || (!staysOpen && config.choice('ws-revocation') === 'close')) {
      this.cut(client, closeWith(CLOSES.permissionsChanged, { text: message }), push)
      return true
    }
    const names = new Set(lost.map(({ space, name }) => `${space}\n${name}`))
    client.output.dropQueued((kind, name) => names.has(`${SPACES[kind]}\n${name}`))
    for (const one of lost)
      client.output.push(unsubscribePush(client, this.unsubscribe(client, one)))
    tell(client, push)
    return true
  }

  /** Ends one subscription, without a push. */
  unsubscribe(client: Client, { space, name }: Subscription): LostSubscription {
    this.#parts.broker.unsubscribe(space, client, name)
    return { space, name, left: client.subscriptions.confirmedCount(space) }
  }

  /** Thumbprints of the keys that an order of KID or KEY names: those of key sets, and those that live sessions call so. */
  #keysOf(order: RevocationOrder): readonly string[] {
    const { issuers } = this.#parts.authenticator
    const held = issuers.keyNames((issuerAlias) => isFrom(order, { issuerAlias }))
    const keys = held.filter((key) => namesKey(order, key))
    if (order.kind === 'kid') {
      for (const client of this.#sessions.index.find('kid', order.target)) {
        const grant = this.#sessions.grantOf(client)
        if (grant && grant.key.kid === undefined && isFrom(order, grant)) keys.push(grant.key)
      }
    }
    return [...new Set(keys.map(({ thumbprint }) => thumbprint))]
  }

  #addKeys(record: Revocation, keys: readonly string[]): void {
    const grown = this.#table.addKeys(record, keys)
    if (!grown) return
    const { log } = this.#parts
    log.warn({ revocation: grown.id, keys: grown.keys }, 'revocation extended to additional keys')
    void this.#enforce(grown, this.targets(grown))
    void this.#table.commit({ op: 'revoke', record: grown })
    this.onUncommitted(grown)
  }

  /** Cuts or restricts the sessions that a record hits. The first slice is done within the call. */
  async #enforce(record: Revocation, targets: readonly Client[]): Promise<void> {
    if (targets.length === 0) return
    const { id } = record
    const act =
      record.kind === 'channel'
        ? (client: Client, grant: CompiledGrant) => this.#restrict(client, grant, record)
        : this.#cutter(record)
    // All are cut before any is forgotten, so that the last one does not receive messages during the slow part.
    const cut = new Promise<void>((resolve) => {
      this.#sweep(targets, act, () => this.#sweep(targets, (client) => client.forget(), resolve))
    })
    this.#cutting.set(id, cut)
    await cut
    if (this.#cutting.get(id) === cut) this.#cutting.delete(id)
  }

  /** Reaches the sessions that a record does not hit: those with a later token, and those that only publish. */
  #settle(record: Revocation): void {
    if (!settles(record)) return
    const sessions = this.#sessions
    const subject = subjectNameOf(record)
    const { index } = sessions
    const clients =
      subject === undefined ? index.holdersOf(record.target) : index.find('sub', subject)
    this.#sweep([...clients], (client, grant) => {
      if (concernOf(grant)(record)) sessions.settle(client)
    })
  }

  /** The function that cuts a session which a record names. */
  #cutter(record: Revocation): (client: Client, grant: CompiledGrant) => void {
    const cause = closeWith(CLOSES.sessionRevoked, { text: messageOf(record) })
    // A recheck is routine, so its pages do not wait for the next whole second. A token that comes too early gets that hint.
    const isRecheck = purposeOf(record) === 'recheck'
    const revoked = tokenPushes.revoked('', cause.text)
    const push = isRecheck ? Buffer.concat([revoked, tokenPushes.recheck()]) : revoked
    return (client, grant) => {
      if (client.closed || !isNamed(record, grant)) return
      const retryMs = isRecheck ? undefined : this.#table.retryAfterMs(record)
      client.cut(this.#withReturn(client, cause, retryMs), push)
    }
  }

  /** Calls `act` for each client that has a session still; one may have logged in as another subject meanwhile. */
  #sweep(
    clients: readonly Client[],
    act: (client: Client, grant: CompiledGrant) => void,
    done?: () => void,
  ): void {
    const visit = (client: Client): void => {
      const grant = this.#sessions.grantOf(client)
      if (grant) act(client, grant)
    }
    this.#parts.scheduler.forEach(clients, visit, done)
  }

  /**
   * Takes a channel from a session: lost subscriptions end, patterns that reach the channel are filtered from now on, and its
   * queued messages are dropped.
   */
  #restrict(client: Client, grant: CompiledGrant, record: Revocation): void {
    const { overlay } = client
    const text = messageOf(record)
    // The session may have logged in with a later token since it was found.
    if (!overlay || client.closed || !isInScope(record, grant)) return
    const isRecheck = purposeOf(record) === 'recheck'
    const staysOpen = isRecheck && client.followsRechecks
    // First, so that the client does not take the loss for a denial. A large room reaches the token route no faster than if it were closed.
    if (isRecheck) this.#sessions.settle(client, staysOpen ? this.#returns.next() : undefined)
    client.blocked?.wake()
    const hasLost = this.dropLost(client, text, staysOpen)
    if (client.closed) return
    // Also closes an open share, which would let a pattern's messages through in this turn.
    client.output.dropQueued((_kind, _name, channel) => !overlay.mayReceive(channel))
    this.#parts.registry.regroup(client, () => {})
    if (!hasLost) tell(client, tokenPushes.revoked(record.target, text))
  }

  /**
   * Closes the sessions whose token outlives a channel revocation with BEFORE, because it would regain the channel. This
   * happens if the session has a longer `token-expiry-grace` than the record allowed for.
   */
  #closeOutliving(record: Revocation): void {
    if (record.kind !== 'channel' || record.beforeMs === undefined) return
    for (const client of sessionsOfScope(record, this.#sessions)) client.close(CLOSES.tokenExpired)
  }

  /** Lets patterns of sessions receive a channel again after its revocation has ended, and tells those that it concerned. */
  #relax(record: Revocation): void {
    if (record.kind !== 'channel') return
    // They receive it at once: until they are regrouped, their overlay is asked for each message.
    this.#sweep(this.targets(record), (client) => this.#parts.registry.regroup(client, () => {}))
    const reaches = reachOf(record.target)
    this.#sweep(sessionsOfScope(record, this.#sessions), (client, { user }) => {
      if (reaches(user.selectors)) tell(client, tokenPushes.granted())
    })
  }

  /** Notes an entry of the log of gateways, which is durable there. */
  #noteShared(
    action: AuditEntry['action'],
    record: Revocation,
    { origin, atMs }: Change,
    hit: number,
  ): void {
    if (origin) void this.#note(action, record, origin, hit, true, atMs)
  }

  async #note(
    action: AuditEntry['action'],
    record: Revocation,
    actor: RevocationActor,
    hit: number,
    durable: boolean,
    atMs = Math.floor(this.#parts.clock.wallMs()),
  ): Promise<void> {
    const { audit, config, log } = this.#parts
    const entry = auditEntryOf(action, record, actor, { atMs, hit, durable })
    if (config.boolean('token-audit-to-log')) {
      const { target, options, reason, message, ...rest } = entry
      const userData = config.boolean('hide-user-data-from-log')
        ? {}
        : { target, options, reason, clientMessage: message }
      log.info({ ...rest, ...userData }, 'audit record')
    }
    try {
      await audit.append(entry)
    } catch (error) {
      log.error(
        { err: error, directives: ['token-audit-file'] },
        'token-audit-file cannot be written',
      )
    }
  }
}
