import { IDS_PER_NODE } from '../../../../shared/base/id.ts'
import type { Clock } from '../../../foundation/base/clock.ts'
import { PeriodicJob } from '../../../foundation/base/periodic-job.ts'
import type { Progress, Scheduler } from '../../../foundation/base/scheduler.ts'
import { MultiMap } from '../../../foundation/base/set-map.ts'
import { SortedList } from '../../../foundation/base/sorted-list.ts'
import type { Journal } from '../../../fleet/control/journal.ts'
import { idBase } from '../../../fleet/control/membership/node.ts'
import type { CompiledGrant } from '../grant/grants.ts'
import { beginningAfter, markBeginning } from './beginning.ts'
import { RevokedChannels } from './channels.ts'
import { RegisterJournal } from './journal.ts'
import { encodeEntry, RevocationLog, type LogEntry, type LogFiles, type LogHooks } from './log.ts'
import { EndedRevocations } from './ended.ts'
import type { IssuerTerms } from './order.ts'
import { QuotaWatch } from './quota.ts'
import { RecordTexts } from './record-text.ts'
import {
  byAge,
  coversIssueTime,
  isFrom,
  isOfKey,
  issuedBy,
  issuerLabel,
  MAX_REVOCATIONS,
  nameKey,
  nameKeys,
  namesOf,
  quotaOf,
} from './revocation.ts'
import type { ListPosition, Quota, Revocation, RevocationOrder } from './revocation.ts'
import { settles, Settling } from './settling.ts'
import { StoredRevocations } from './stored.ts'
import { SubjectIndex } from './subjects.ts'

/** Interval at which the table looks for records that have ended, in ms. */
const LOOK_MS = 1_000

/** The same while a record is about to end, so that a short TTL is accurate. */
const NEAR_LOOK_MS = 250

/** Ids of one block belong to one process. */
const ID_BLOCK = 1_000

interface Kept {
  readonly record: Revocation
  /** Wall clock, see {@link RevocationTable.endOf}; infinite for no end. */
  readonly endsAtMs: number
  /** Monotonic: the record is kept until then, even if the wall clock is set. */
  untilMs: number
  /** It did not come from gateways, which may have no register of it. */
  readonly isOwn: boolean
}

/**
 * The revocations of this server: in force in memory at once, in the log a moment later.
 *
 * A record ends when both clocks say so: a wall clock that is set forwards and back again must not let a token return. Its
 * end follows `jwt-max-lifetime` ({@link endOf}), so that a longer one does not let a token return either.
 */
export class RevocationTable {
  readonly subjects = new SubjectIndex()
  /** Revocations of channels, for the overlays of sessions. */
  readonly channels = new RevokedChannels(this.subjects)
  readonly settling = new Settling(this.subjects, this.channels)
  readonly watch: QuotaWatch
  /** Called for each record that a summary has replaced. */
  onAbsorbed: (id: number) => void = () => {}
  /** Called once for each record that has ended, when it is no longer in force. */
  onExpired: (record: Revocation) => void = () => {}
  /** Called for each record that may reject a token or channel which was allowed before. */
  onAdded: (record: Revocation) => void = () => {}
  readonly #ended = new EndedRevocations(() => this.#takeId())
  /** Records by the text of their registers. */
  readonly texts = new RecordTexts()
  readonly #journal = new RegisterJournal(
    (id) => this.get(id),
    this.texts,
    (lines, count) => this.#write(lines, count),
  )
  readonly #nodeNumber: () => number
  readonly #idOffset: number
  readonly #isClockSet: () => boolean
  readonly #isStandalone: boolean
  readonly #clock: Clock
  readonly #terms: () => readonly IssuerTerms[]
  readonly #graceMs: () => number
  readonly #log: RevocationLog | undefined
  readonly #byId = new Map<number, Kept>()
  /** The records that reject tokens by another name than their subject. */
  readonly #byName = new MultiMap<string, Revocation>()
  readonly #byAge = new SortedList<Revocation>(byAge, ({ atMs }) => atMs)
  readonly #counts: Record<Quota, number> = { routine: 0, channels: 0, bans: 0, keys: 0 }
  /** Ids of the records of keys. */
  readonly #ofKeys = new Set<number>()
  /** The records that end, soonest first. */
  readonly #ends = new SortedList<Kept>(
    (one, other) => one.endsAtMs - other.endsAtMs || one.record.id - other.record.id,
    ({ endsAtMs }) => endsAtMs,
  )
  #ending: Progress | undefined
  readonly #scheduler: Scheduler
  readonly #expiry: PeriodicJob
  /** The counter of ids: beyond every id that was given standalone. A gateway adds its number and offset. */
  #nextId = 1
  #isReadOnly = false
  /** The quota `routine` has been full: see {@link shortenIfFull}. */
  #shortens = false

  /**
   * @param options `terms`: of the issuers as they are now. `graceMs`: `token-expiry-grace`.
   *   `path`: the log, an absolute path; without it records live as long as the process.
   *   `onDurable`, `onUnfinished`: see {@link LogHooks}. `confirm`: rejects where another process has taken the
   *   log over. `nodeNumber`: of this gateway as it is now, 0 alone. `idOffset`: where a gateway's id counter starts.
   *   `isClockSet`: false while `clock` may be wrong; no record ends until then, see {@link followClock}.
   */
  constructor(options: {
    readonly clock: Clock
    readonly scheduler: Scheduler
    readonly terms?: () => readonly IssuerTerms[]
    readonly graceMs?: () => number
    readonly path?: () => string
    readonly files?: LogFiles
    readonly onDurable?: LogHooks['onDurable']
    readonly onUnfinished?: LogHooks['onUnfinished']
    readonly confirm?: () => Promise<void>
    readonly nodeNumber?: () => number
    readonly idOffset?: number
    readonly isClockSet?: () => boolean
    /** No upstream has a copy of the records. */
    readonly isStandalone?: boolean
  }) {
    const { clock, terms = () => [], path, files, confirm, nodeNumber = () => 0 } = options
    const { onDurable = () => {}, onUnfinished = () => {} } = options
    this.#clock = clock
    this.#scheduler = options.scheduler
    this.#expiry = new PeriodicJob(
      clock,
      () => this.#look(),
      () => this.#nextLookMs(),
    )
    this.#terms = terms
    this.#graceMs = options.graceMs ?? (() => 0)
    this.watch = new QuotaWatch(clock, terms, (quota) => this.usageOf(quota))
    this.#nodeNumber = nodeNumber
    this.#isStandalone = options.isStandalone ?? false
    this.#idOffset = options.idOffset ?? 0
    this.#isClockSet = options.isClockSet ?? (() => true)
    if (path?.()) {
      const hooks = { onDurable, onUnfinished }
      const live = { entries: () => this.#live(), count: () => this.#liveCountNearly() }
      this.#log = new RevocationLog(path, clock, options.scheduler, live, hooks, files, confirm)
    }
  }

  get size(): number {
    return this.#byId.size
  }

  /** The used share of a quota; from 1 on it is full. */
  usageOf(quota: Quota): number {
    return this.#counts[quota] / MAX_REVOCATIONS
  }

  /** The problem that `/readyz` reports; undefined if there is none. */
  get problem(): string | undefined {
    return this.#log?.problem
  }

  /** What gateways share of this and other parts, in the same file. */
  get journal(): Journal {
    return this.#journal
  }

  /** The record of an id that is in force, or that has ended and is remembered. */
  get(id: number): Revocation | undefined {
    return this.#byId.get(id)?.record ?? this.#ended.get(id)
  }

  /** Reports whether gateways share this revocation, or its deletion. */
  isShared(id: number): boolean {
    return this.#journal.knows(id)
  }

  /** The records that have ended and are remembered. */
  ended(): IterableIterator<Revocation> {
    return this.#ended.list()
  }

  /** The records in force, oldest first. */
  *list(): IterableIterator<Revocation> {
    for (const { record } of this.#byId.values()) yield record
  }

  /** Those of them that did not come from gateways, though they may know them since. */
  *own(): IterableIterator<Revocation> {
    for (const { record, isOwn } of this.#byId.values()) if (isOwn) yield record
  }

  /** The active records beyond a position, by age. The table may change meanwhile. */
  walk(isReversed: boolean, from?: ListPosition): Iterable<Revocation> {
    return this.#byAge.walk(isReversed, from && ((record) => byAge(record, from)))
  }

  /** Reports whether a cutoff is further in the future than clock skew and rounding explain, and so also covers new tokens. */
  isAhead({ beforeMs = 0 }: RevocationOrder): boolean {
    const seconds = (beforeMs - this.#clock.wallMs()) / 1000 - 1
    return seconds > 0 && this.#terms().every(({ leewaySeconds }) => seconds > leewaySeconds)
  }

  /** The records of keys in force (KID, KEY). */
  ofKeys(): readonly Revocation[] {
    return [...this.#ofKeys].flatMap((id) => this.#byId.get(id)?.record ?? [])
  }

  /** The revocation that refuses a token, if there is one. */
  refusing(grant: CompiledGrant): Revocation | undefined {
    for (const record of this.subjects.of(grant.sub)) {
      if (record.kind === 'sub' && isFrom(record, grant) && this.#covers(record, grant))
        return record
    }
    if (this.#byName.size > 0) {
      for (const [kind, name] of namesOf(grant)) {
        for (const record of this.#byName.get(nameKey(kind, name))) {
          if (isFrom(record, grant) && this.#covers(record, grant)) return record
        }
      }
    }
    return this.#ended.refusing(grant)
  }

  /** The revocation that made a token provisional, if that token's time is over. Or the beginning of a log that is younger. */
  expiredBy(grant: CompiledGrant): Revocation | undefined {
    if (!grant.token.settles) return undefined
    const provisional = this.settling.provisional(grant)
    const nowMs = this.#clock.wallMs()
    if (provisional && provisional.expiresAtMs <= nowMs) return provisional.record
    return beginningAfter(this.#journal.local, grant, nowMs)
  }

  /** Reports whether a record covers the issue time of a token. Past its own end only tokens of before the order are left. */
  #covers(record: Revocation, { issuedAtMs }: CompiledGrant): boolean {
    if (!coversIssueTime(record, issuedAtMs)) return false
    const { expiresAtMs } = record
    if (expiresAtMs === undefined || issuedAtMs <= issuedBy(record)) return true
    return this.#clock.wallMs() < expiresAtMs
  }

  /**
   * The time at which a record ends, in ms since 1970: that of its TTL, but not before the tokens that it is about would end
   * under the `jwt-max-lifetime` of now. Undefined for PERSIST.
   */
  endOf(record: Revocation): number | undefined {
    const { kind, beforeMs, expiresAtMs } = record
    if (expiresAtMs === undefined) return undefined
    if (kind === 'channel' && beforeMs === undefined) return expiresAtMs
    const issuer = kind === 'issuer' ? record.target : record.issuer
    let [lifetimeMs, leewayMs] = [0, 0]
    for (const { alias, maxLifetimeSeconds, leewaySeconds } of this.#terms()) {
      if (issuer !== undefined && issuer !== issuerLabel(alias)) continue
      lifetimeMs = Math.max(lifetimeMs, maxLifetimeSeconds * 1000)
      leewayMs = Math.max(leewayMs, leewaySeconds * 1000)
    }
    const endMs = Math.max(expiresAtMs, issuedBy(record) + lifetimeMs)
    if (!this.#shortens || !settles(record)) return endMs
    // A lower setting rejects a token without `iat` only until its expiry is near.
    const tokenMs = Math.max(lifetimeMs, this.watch.longestUndatedMs) + leewayMs + this.#graceMs()
    return Math.min(endMs, Math.max(record.beforeMs, record.atMs) + Math.ceil(tokenMs))
  }

  /**
   * Once the quota `routine` has been full, sign-outs, rechecks and removals last only as long as the current settings require, whatever
   * their TTL. A lower `jwt-max-lifetime` then makes room at once.
   */
  shortenIfFull(): void {
    if (this.#shortens || this.usageOf('routine') < 1) return
    this.#shortens = true
    this.followTerms()
  }

  /**
   * Follows a change of `jwt-max-lifetime`: records in force end later or earlier, and ended ones are in force again where
   * their tokens could be valid now.
   */
  followTerms(): void {
    const nowMs = this.#clock.wallMs()
    this.#scheduler.forEach(this.#byId.keys(), (id) => this.#endIfOver(id))
    const isInForce = (record: Revocation): boolean => (this.endOf(record) ?? Infinity) > nowMs
    for (const record of this.#ended.take(isInForce)) {
      this.#insert(record, !this.#journal.knows(record.id))
    }
  }

  /** Moves the end of a record to that under the current terms. */
  #retime(id: number): Kept | undefined {
    const kept = this.#byId.get(id)
    const endsAtMs = kept && this.endOf(kept.record)
    if (!kept || endsAtMs === undefined || endsAtMs === kept.endsAtMs) return kept
    const moved = { ...kept, endsAtMs, untilMs: kept.untilMs + endsAtMs - kept.endsAtMs }
    this.#ends.delete(kept)
    this.#ends.add(moved)
    this.#byId.set(id, moved)
    return moved
  }

  /** Recomputes when records end after the clock has been set, and ends those that are over. */
  followClock(): void {
    const offsetMs = this.#untilMs(0)
    for (const kept of this.#byId.values()) kept.untilMs = kept.endsAtMs + offsetMs
    this.followTerms()
    this.#look()
  }

  /**
   * The time until a token that a record does not refuse can be issued, in ms: past BEFORE, in the whole seconds of `iat`.
   * Undefined if waiting does not help.
   */
  retryAfterMs({ beforeMs, hard }: Revocation): number | undefined {
    if (beforeMs === undefined || hard) return undefined
    const nextSecondMs = (Math.floor(beforeMs / 1000) + 1) * 1000
    return Math.max(0, Math.ceil(nextSecondMs - this.#clock.wallMs()))
  }

  /**
   * Reads the log; records that are in force already stay.
   *
   * @param mustBeWritable Tokens can log in, so a log that cannot be written keeps the server from starting.
   * @param readOnly The file may be that of a running server, and is never written.
   * @param tookOver The process that wrote the log last did not end in good order, and may even be suspended: ids go on in a
   *   block of their own, so that none is given twice.
   * @throws RespcastError `ERR_DATA_DIR`: the log cannot be used.
   */
  async open(mustBeWritable: boolean, readOnly = false, tookOver = false): Promise<void> {
    this.#isReadOnly = readOnly
    const read = this.#log && (await this.#replay(this.#log))
    const nowMs = this.#clock.wallMs()
    if (mustBeWritable && this.#isStandalone && !read?.entries)
      markBeginning(this.#journal.local, nowMs)
    if (!this.#log || !read) return
    const { inForce, entries } = read
    const isClockSet = readOnly || this.#isClockSet()
    for (const record of inForce.values()) {
      // The start needs more heap than any later moment.
      inForce.delete(record.id)
      if (this.#byId.has(record.id)) continue
      const endsAtMs = this.endOf(record)
      // An ended channel revocation is not remembered, so a fast clock would lose it for good.
      if ((endsAtMs ?? Infinity) > nowMs || (record.kind === 'channel' && !isClockSet)) {
        this.#insert(record, !this.#journal.knows(record.id), endsAtMs)
      } else this.#remember(record)
    }
    if (!mustBeWritable) return
    if (tookOver && entries > 0) {
      this.#nextId = (Math.floor((this.#nextId - 1) / ID_BLOCK) + 1) * ID_BLOCK + 1
    }
    await this.#log.prepare(tookOver || this.#liveCount() < entries)
  }

  async #replay(
    log: RevocationLog,
  ): Promise<{ inForce: Map<number, Revocation>; entries: number }> {
    const stored = new StoredRevocations((id, isAbsorbed) => {
      if (isAbsorbed) this.#journal.forget(id)
    })
    const entries = await log.read((entry) => {
      if (entry.op === 'lift') this.#journal.forget(entry.id)
      this.#journal.take(entry)
      stored.take(entry)
      this.#nextId = Math.max(this.#nextId, nextIdOf(entry))
    })
    return { inForce: stored.records, entries }
  }

  /** Puts a revocation in force. It survives a restart once {@link commit} has settled. */
  add(
    order: RevocationOrder,
    by: string,
    hit: number,
    atMs = Math.floor(this.#clock.wallMs()),
  ): Revocation {
    // In the form that a restart would load, which takes a third of the memory.
    const text = JSON.stringify({ ...order, id: this.#takeId(), by, atMs, hit })
    const record = JSON.parse(text) as Revocation
    this.#insert(record, true)
    return record
  }

  /**
   * Puts a revocation of other gateways in force, or remembers it if it has ended. One of the same id is replaced. They may be more
   * than {@link MAX_REVOCATIONS}: what holds elsewhere holds here.
   *
   * @param isKnown There is one of its id.
   */
  adopt(record: Revocation, isKnown = this.get(record.id) !== undefined): void {
    if (isKnown) this.lift(record.id)
    const endsAtMs = this.endOf(record)
    if ((endsAtMs ?? Infinity) > this.#clock.wallMs()) this.#insert(record, false, endsAtMs)
    else {
      this.#remember(record)
      this.onAdded(record)
    }
  }

  /**
   * Gives revocations ids of the number that this gateway has now. They survive a restart under their new ids once the promise has
   * settled; until then under the old ones.
   *
   * @returns The records as they are now, and a promise that settles once they are on disk.
   */
  renumber(ids: readonly number[]): {
    readonly records: readonly Revocation[]
    readonly written: Promise<boolean>
  } {
    const records: Revocation[] = []
    for (const id of ids) {
      const kept = this.#byId.get(id)
      const old = this.lift(id)
      if (!old) continue
      const record: Revocation = { ...old, id: this.#takeId() }
      records.push(record)
      if (!kept) {
        this.#ended.add(record, this.#clock.wallMs())
        continue
      }
      this.#file({ ...kept, record, isOwn: true })
    }
    const isWritten = records.length > 0 && !this.#isReadOnly
    return { records, written: (isWritten && this.#log?.rewrite()) || Promise.resolve(true) }
  }

  /** Takes a revocation out of force. @returns The record, if there was one. */
  lift(id: number): Revocation | undefined {
    const kept = this.#byId.get(id)
    if (!kept) return this.#ended.delete(id)
    const { record } = kept
    this.#byId.delete(id)
    this.#byAge.delete(record)
    this.#ends.delete(kept)
    this.#ofKeys.delete(id)
    this.#counts[quotaOf(record)]--
    this.subjects.delete(record)
    if (record.kind === 'channel') this.channels.delete(record)
    if (record.kind !== 'sub') for (const key of nameKeys(record)) this.#byName.delete(key, record)
    return record
  }

  /**
   * Lets a revocation of keys hold against further ones. They survive a restart once {@link commit} of the record has settled.
   *
   * @param keys Thumbprints.
   * @returns The record as it is now; undefined if it is not in force, or holds against all of them already.
   */
  addKeys({ id }: Revocation, keys: readonly string[]): Revocation | undefined {
    const kept = this.#byId.get(id)
    const known = kept?.record.keys ?? []
    const added = keys.filter((key) => !known.includes(key))
    if (!kept || added.length === 0) return undefined
    this.lift(id)
    const record: Revocation = { ...kept.record, keys: [...known, ...added] }
    this.#file({ ...kept, record })
    return record
  }

  /**
   * Waits until a change is on disk. Never rejects.
   *
   * @returns False where it could not be written.
   */
  async commit(change: Extract<LogEntry, { readonly op: 'revoke' | 'lift' }>): Promise<boolean> {
    // Gateways may have a register of it still: then it comes back when this one is with them again.
    if (change.op === 'lift') this.#journal.forget(change.id)
    return this.#write(encodeEntry(change), 1)
  }

  async #write(lines: Buffer, count: number): Promise<boolean> {
    if (this.#isReadOnly) return true
    return this.#log?.append(lines, count) ?? true
  }

  /** Stops the timer, and closes the log after the writes that are under way. */
  async close(): Promise<void> {
    this.#expiry.cancel()
    this.#journal.stop()
    await this.#log?.close()
  }

  #remember(ended: Revocation): void {
    this.#ended.add(ended, this.#clock.wallMs())
    this.settling.ended(ended, this.endOf(ended) ?? 0, this.#clock.wallMs())
    if (this.settling.endedCount > 0) this.#expiry.schedule()
  }

  #takeId(): number {
    const base = idBase(this.#nodeNumber(), this.#idOffset)
    let id = base + this.#nextId++
    while (this.get(id) !== undefined || this.#journal.knows(id)) id = base + this.#nextId++
    return id
  }

  #insert(record: Revocation, isOwn: boolean, endsAtMs = this.endOf(record) ?? Infinity): void {
    if (this.subjects.isAbsorbed(record)) return this.onAbsorbed(record.id)
    this.watch.noteRecord(record)
    let untilMs = this.#untilMs(endsAtMs)
    for (const { id } of this.subjects.absorbedBy(record)) {
      // The wall clock may have been set forward since that record was added.
      untilMs = Math.max(untilMs, this.#byId.get(id)?.untilMs ?? 0)
      this.lift(id)
      this.#journal.forget(id)
      this.onAbsorbed(id)
    }
    this.#file({ record, endsAtMs, untilMs, isOwn })
  }

  #untilMs(endsAtMs: number): number {
    return this.#clock.monotonicMs() + endsAtMs - this.#clock.wallMs()
  }

  #file(kept: Kept): void {
    const { record } = kept
    this.#byId.set(record.id, kept)
    this.onAdded(record)
    if (isOfKey(record.kind)) this.#ofKeys.add(record.id)
    if (record.kind === 'channel') this.channels.add(record)
    if (record.kind !== 'sub') for (const key of nameKeys(record)) this.#byName.add(key, record)
    this.subjects.add(record)
    this.#byAge.add(record)
    this.#counts[quotaOf(record)]++
    if (kept.endsAtMs === Infinity) return
    this.#ends.add(kept)
    this.#expiry.schedule()
  }

  #nextLookMs(): number | undefined {
    const { first } = this.#ends
    if (!first) return this.settling.endedCount > 0 ? LOOK_MS : undefined
    return first.endsAtMs - this.#clock.wallMs() < LOOK_MS ? NEAR_LOOK_MS : LOOK_MS
  }

  #look(): void {
    if (this.#ending?.isDone === false || !this.#isClockSet()) return
    this.settling.dropEnded(this.#clock.wallMs())
    this.shortenIfFull()
    this.#ending = this.#scheduler.forEach(this.#due(), (id) => this.#endIfOver(id))
    if (this.#nextLookMs() === undefined) this.#expiry.cancel()
  }

  #endIfOver(id: number): void {
    const kept = this.#retime(id)
    if (!kept || !this.#isClockSet()) return
    if (kept.untilMs > this.#clock.monotonicMs() || kept.endsAtMs > this.#clock.wallMs()) return
    this.lift(id)
    this.#remember(kept.record)
    this.onExpired(kept.record)
  }

  /** The ids of the records that have ended by the wall clock. */
  *#due(): IterableIterator<number> {
    const wallMs = this.#clock.wallMs()
    for (const { endsAtMs, record } of this.#ends.walk()) {
      if (endsAtMs > wallMs) return
      yield record.id
    }
  }

  /** A record that gateways share is counted once, if it is in force here. */
  #liveCountNearly(): number {
    return 2 + this.#journal.local.size + Math.max(this.#journal.size, this.size + this.#ended.size)
  }

  #liveCount(): number {
    let count = 1 + this.size + this.#ended.size
    for (const _ of this.#journal.entries(() => count--)) count++
    return count
  }

  /** Everything in force or remembered: the content of a log that is written anew. */
  *#live(): IterableIterator<LogEntry> {
    yield { op: 'next', id: this.#nextId }
    const held = new Set<Revocation>()
    yield* this.#journal.entries((record) => held.add(record))
    // After the registers: a record may know of more keys than its register.
    for (const records of [this.#ended.list(), this.list()]) {
      for (const record of records) {
        if (!held.has(record)) yield this.#journal.registerOf(record) ?? { op: 'revoke', record }
      }
    }
  }
}

/** The lowest value of the counter that an entry allows. Ids of gateways do not count: their counters start at random offsets. */
export function nextIdOf(entry: LogEntry): number {
  if (entry.op === 'next') return entry.id < IDS_PER_NODE / 2 ? entry.id : 1
  const id = entry.op === 'revoke' ? entry.record.id : entry.op === 'lift' ? entry.id : 0
  return id < IDS_PER_NODE ? id + 1 : 1
}
