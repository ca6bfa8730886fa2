import { randomBytes } from 'node:crypto'
import { cutOff } from '../../../shared/protocol/texts.ts'
import type { Clock, Timer } from '../../foundation/base/clock.ts'
import type { Settings } from '../../foundation/config/settings.ts'
import type { Logger } from '../../foundation/base/log.ts'
import type { Scheduler } from '../../foundation/base/scheduler.ts'
import type { ControlLine, ControlUser } from '../upstream/control-line.ts'
import { Acknowledgements } from './acknowledgements.ts'
import { batchesOf } from './batches.ts'
import { Calls } from './calls/calls.ts'
import { isCallMessage } from './calls/message.ts'
import { Confirmations, type Awaited, type Confirmed } from './confirmations.ts'
import type { CommitOutcome, CommitRequest, Control, ControlFigures } from './control.ts'
import type { ControlEntry } from './entry.ts'
import { LogFollower } from './follower.ts'
import { Forgetting } from './ledger/forgetting.ts'
import { Crashes } from './membership/crashes.ts'
import { Joining, marksPart } from './membership/joining.ts'
import type { Journal } from './journal.ts'
import { Lease } from './membership/lease.ts'
import { LostPublishers } from './membership/lost-publishers.ts'
import { MismatchWatch } from './membership/mismatches.ts'
import { Ledger } from './ledger/ledger.ts'
import type { ControlNames } from './names.ts'
import type { KnownNode, NodeRecord } from './membership/node.ts'
import type { Namespace, SharedPart } from './part.ts'
import { Predecessors } from './membership/predecessors.ts'
import { Questions, type LocalSubscriptions } from './questions.ts'
import { nextVersion, seedUuid, splitKey, type Register } from './register.ts'
import { Rejoin } from './membership/rejoin.ts'
import { Roster } from './membership/roster.ts'
import type { SharedClock } from './shared-clock.ts'
import type { Signature } from './signature.ts'
import { SkewWatch } from './membership/skew-watch.ts'
import { VersionCheck } from './membership/versions.ts'
import type { CommitAnswer, ControlStore, Heartbeat, LoggedEntry, SeenNode } from './store.ts'

/** What a gateway says of itself in the registry, but for what the control plane knows. */
export type NodeFacts = Omit<NodeRecord, 'id' | 'number' | 'applied' | 'clockSkewMs' | 'isJoining'>

/** Everything that the control plane of a gateway with an upstream works with. */
interface SharedControlParts {
  readonly clock: Clock
  readonly scheduler: Scheduler
  readonly sharedClock: SharedClock
  readonly log: Logger
  readonly settings: Settings
  readonly line: ControlLine
  readonly store: ControlStore
  readonly journal: Journal
  readonly names: ControlNames
  readonly signature: Signature
  /** 16 hexadecimal digits: see {@link NodeRecord}. */
  readonly id: string
  readonly describe: () => NodeFacts
  /** What is subscribed to here. */
  readonly local: LocalSubscriptions
  /** 0 to 1. */
  readonly random: () => number
}

/** A heartbeat is sent so often, in ms. */
const BEAT_MS = 1_000

/** The lease is looked at so often, in ms, where nothing comes that would ask for it. */
const LOOK_MS = 200

/** Numbers of gateways that have not been given one. */
const FIRST_OWN_NUMBER = 2_048
const OWN_NUMBERS = 2_048

/** Registers that are looked at for each heartbeat. */
const SWEPT_REGISTERS = 200

/** Longest wait for entries that are known to be on their way, in ms. */
const CATCH_UP_MS = 1_000

/** The upstream is asked to wait for replicas, or for its disk, for so long at once, in ms. */
const DURABILITY_MS = 500

const CUT_OFF = cutOff('requests')

const NOT_YET = 'upstream: this gateway is still syncing users and revocations'

/** A commit that is under way, or an entry that is in force here and not in the log. */
interface Work {
  readonly confirmations: Confirmations
  /** Settles when the sessions that it hits here have lost what it takes. */
  readonly enforced: Promise<number> | undefined
  /** The entry is in force here by its place in the log. */
  readonly finish: (sessions: number) => void
}

/**
 * The control plane of a gateway with an upstream: commits what is ordered here, applies what is ordered anywhere, and serves only while
 * it knows what is in force.
 */
export class SharedControl implements Control, ControlUser {
  readonly isAlone = false
  readonly channels: readonly string[]
  readonly questions: Questions
  readonly calls: Calls
  readonly #parts: SharedControlParts
  readonly #id: string
  readonly #shared = new Map<string, SharedPart>()
  readonly #ledger = new Ledger()
  readonly #marks = new Map<string, string>()
  readonly #follower: LogFollower
  readonly #forgetting: Forgetting
  readonly #lease: Lease
  readonly #joining: Joining
  readonly #rejoin: Rejoin
  readonly #skew: SkewWatch
  readonly #roster: Roster
  readonly #crashes: Crashes
  readonly #lostPublishers: LostPublishers
  readonly #predecessors = new Predecessors()
  /** Asked at each publish and each read. */
  readonly #loss: { readonly isClosed: boolean }
  readonly #acknowledgements: Acknowledgements
  /** By uuid of the entry. */
  readonly #works = new Map<string, Work>()
  /** Entries that are in force here and may not be in the log, in their order. */
  readonly #pending = new Map<string, ControlEntry>()
  readonly #listeners: ((isFenced: boolean) => void)[] = []
  #number: number
  readonly #mismatches: MismatchWatch
  readonly #versions: VersionCheck
  #isStarted = false
  #isJoining = true
  #isBeating = false
  #isFlushing = false
  #hasNewKeys = false
  #isFenced = true
  #wasServing = false
  #fencedMs = 0
  #fences = 0
  #fencedSeconds = 0
  /** What the store says is wrong: a sentence. */
  #problem: string | undefined
  #lag = 0
  #acks = 0
  #ackSeconds = Number.NaN
  #ackSecondsTotal = 0
  #beatTimer: Timer | undefined
  #lookTimer: Timer | undefined

  constructor(parts: SharedControlParts) {
    const { clock, log, settings, line, store, journal, names, id, random } = parts
    this.#parts = parts
    this.#id = id
    this.#number = FIRST_OWN_NUMBER + Math.floor(random() * OWN_NUMBERS)
    this.#loss = settings.cached((now) => ({
      isClosed: now.choice('upstream-control-loss') === 'closed',
    }))
    this.#lease = new Lease(settings.seconds('upstream-lease') * 1_000)
    this.#crashes = new Crashes(settings.seconds('upstream-lease') * 1_000)
    this.#lostPublishers = new LostPublishers(settings.seconds('upstream-lease') * 1_000)
    this.channels = [names.entries, names.acknowledgementsOf(id), names.questions]
    this.#roster = new Roster(clock, id)
    this.questions = new Questions({
      clock,
      line,
      names,
      id,
      local: parts.local,
      others: () => this.#roster.live.map((node) => node.id),
      leaseMs: settings.seconds('upstream-lease') * 1_000,
      onUnknownPeer: () => this.#tick(),
    })
    this.calls = new Calls({ clock, log, line, names, signature: parts.signature, id, fleet: this })
    this.#acknowledgements = new Acknowledgements({ line, names, id })
    this.#rejoin = new Rejoin({ clock, log, settings, state: journal.local, id })
    this.#skew = new SkewWatch(parts.sharedClock, journal.local, log)
    this.#mismatches = new MismatchWatch(clock, log)
    this.#versions = new VersionCheck(log)
    this.#joining = new Joining({
      clock: parts.sharedClock,
      scheduler: parts.scheduler,
      log,
      settings,
      parts: this.#shared,
      ledger: this.#ledger,
      seedUuid: () => seedUuid(this.upstreamMs, newId()),
      supply: (registers, mode) => this.#supply(registers, mode),
    })
    this.#follower = new LogFollower({
      clock,
      scheduler: parts.scheduler,
      log,
      store,
      parts: this.#shared,
      ledger: this.#ledger,
      journal,
      pause: () => line.pause(),
      resume: () => line.resume(),
      beat: () => this.#beat(),
      begun: (uuid) => this.#works.get(uuid)?.enforced,
      applied: (logged, sessions, isDurable) => void this.#applied(logged, sessions, isDurable),
      moved: (position) => {
        this.#rejoin.moved(position)
        this.#lease.applied(position)
        this.#judge()
      },
      caughtUp: () => this.#caughtUp(),
      supply: (registers, mode) => this.#supply(registers, mode),
      join: () => this.#joining.run(),
    })
    this.#forgetting = new Forgetting({
      ledger: this.#ledger,
      parts: this.#shared,
      unsettled: () => new Set([...this.#pending.keys(), ...this.#works.keys()]),
      isCurrent: () => this.#follower.isCurrent && line.isUp,
      isFirst: () => this.#roster.live.every(({ number }) => number > this.#number),
      hasJoiningPeer: () => this.#roster.live.some(({ isJoining }) => isJoining),
      forget: (keys) => store.forget(keys),
    })
    this.share(marksPart(this.#marks))
    line.attach(this)
  }

  get number(): number {
    return this.#number
  }

  get isAdmitted(): boolean {
    return this.#versions.isAdmitted
  }

  get mayCreateNamespace(): boolean {
    return this.#joining.mayCreate
  }

  share(part: SharedPart): void {
    this.#shared.set(part.prefix, part)
  }

  /** Puts in force what the journal has, and begins to send heartbeats. The upstream is started after it. */
  start(): void {
    const { clock, journal } = this.#parts
    this.#skew.start()
    const namespace: Namespace = {
      marks: this.#marks,
      versionOf: (key) => this.#versionOf(key),
      peers: () => {
        const { self } = this
        return this.#roster.remaining.filter(({ id }) => !this.#crashes.isGone(id, self))
      },
      nowMs: () => this.upstreamMs,
    }
    for (const part of this.#shared.values()) part.start?.(journal.local, namespace)
    const byPart = new Map<SharedPart, Register[]>()
    journal.useStamps?.(this.#ledger)
    for (const kept of journal.kept.registers) {
      if (!this.#ledger.take(kept)) continue
      const { key, version, uuid, value } = kept
      const [prefix, name] = splitKey(key)
      const part = this.#shared.get(prefix)
      if (part === undefined || part.restoresItself === true) continue
      if (value !== undefined && !part.accepts(name, value)) continue
      const group = byPart.get(part)
      if (group) group.push({ key, version, uuid, value })
      else byPart.set(part, [{ key, version, uuid, value }])
    }
    const change = { origin: undefined, atMs: clock.wallMs(), isLate: true, isRestored: true }
    for (const [part, registers] of byPart) void part.apply(newestOf(registers), change)
    this.#isStarted = true
    this.#beatTimer = clock.every(BEAT_MS, () => this.#tick())
    this.#lookTimer = clock.every(LOOK_MS, () => this.checkLease())
  }

  async stop(lapses = false): Promise<void> {
    this.#beatTimer?.cancel()
    this.#lookTimer?.cancel()
    this.#isStarted = false
    if (this.#parts.line.isUp && !lapses) await this.#parts.store.leave(this.#id)
  }

  get self(): NodeRecord {
    return {
      ...this.#parts.describe(),
      id: this.#id,
      number: this.#number,
      applied: this.#follower.position.id,
      clockSkewMs: this.#parts.sharedClock.skewMs,
      isJoining: this.#isJoining || undefined,
    }
  }

  get nodes(): readonly KnownNode[] {
    return this.#roster.all
  }

  get lostPublisherMs(): number {
    return this.#lostPublishers.lostMs
  }

  get upstreamMs(): number {
    return this.#parts.sharedClock.wallMs()
  }

  get refusal(): typeof CUT_OFF | undefined {
    this.checkLease()
    return this.#isFenced ? CUT_OFF : undefined
  }

  get problems(): readonly string[] {
    const problems = [this.#problem, this.#versions.problem, this.#follower.problem].filter(
      (one) => one !== undefined,
    )
    if (problems.length === 0 && this.#isFenced) problems.push(this.#rejoin.problem ?? NOT_YET)
    return problems
  }

  get figures(): ControlFigures {
    const nowMs = this.#parts.clock.monotonicMs()
    const fencedNowMs = this.#isFenced && this.#wasServing ? nowMs - this.#fencedMs : 0
    return {
      lag: this.#lag,
      ackSeconds: this.#ackSeconds,
      ackSecondsTotal: this.#ackSecondsTotal,
      acks: this.#acks,
      rejected: new Map<string, number>([
        ...this.#parts.store.rejected,
        ...this.#follower.rejected,
      ]),
      leaseSeconds: Math.max(0, this.#lease.endsMs - nowMs) / 1_000,
      isFenced: this.#isFenced,
      fences: this.#fences,
      fencedSeconds: this.#fencedSeconds + fencedNowMs / 1_000,
      pending: this.#pending.size,
      namespacesCreated: Number(this.#joining.hasCreated),
      clockSkewSeconds: (this.#parts.sharedClock.skewMs ?? Number.NaN) / 1_000,
      questions: this.questions.outcomes,
    }
  }

  onFence(listener: (isFenced: boolean) => void): void {
    this.#listeners.push(listener)
  }

  checkLease(): void {
    if (this.#isFenced || !this.#loss.isClosed) return
    if (this.#parts.clock.monotonicMs() >= this.#lease.servesUntilMs) this.#fence()
  }

  async commit(request: CommitRequest): Promise<CommitOutcome> {
    const { clock, journal, line } = this.#parts
    const { changes, actor, enforced, wait } = request
    const uuid = newId()
    const atMs = this.upstreamMs
    const replaces = new Map(changes.map(({ key }) => [key, this.#versionOf(key)]))
    const registers = changes.map(({ key, value }) => {
      return { key, value, uuid, version: nextVersion(this.#ledger.stampOf(key), atMs) }
    })
    const entry: ControlEntry = {
      uuid,
      origin: { node: this.#id, user: actor.user, address: actor.address },
      atMs,
      registers,
    }
    const isLocalFirst = enforced !== undefined
    let isKept = Promise.resolve(true)
    if (isLocalFirst) {
      for (const register of registers) this.#ledger.take(register)
      isKept = journal.append(registers, this.#follower.position)
      this.#pending.set(uuid, entry)
    }
    const sentMs = clock.monotonicMs()
    const { applied, confirmations } = this.#begin(uuid, enforced)
    try {
      const mode = isLocalFirst ? 'merge' : 'edit'
      const maySend = line.isUp && this.#versions.problem === undefined
      // Until the first heartbeat a version is local time. One from a fast clock would beat later edits after a loss of the upstream.
      const isSent = maySend && (isLocalFirst || this.#parts.sharedClock.isSet)
      const answer: CommitAnswer = isSent
        ? await this.#parts.store.commit({ entry, mode, replaces })
        : { state: 'unknown' }
      switch (answer.state) {
        case 'unknown':
          return { state: 'unreachable', isDurable: await isKept, isSent }
        case 'refused':
          this.#noteProblem(answer.problem)
          return { state: 'refused', problem: answer.problem }
        case 'conflict':
          // The edit can be made again once the one that came first is applied here.
          await this.#until(() =>
            answer.keys.every((key) => this.#versionOf(key) !== replaces.get(key)),
          )
          return { state: 'conflict' }
        case 'committed':
      }
      this.#pending.delete(uuid)
      const [hit, confirmed, isDurable] = await Promise.all([
        within(clock, applied, wait.ms),
        confirmations.wait(this.#awaited(answer.nodes), wait.count, wait.ms),
        this.#isDurable(isKept, wait.ms),
      ])
      this.#countAck(confirmed, sentMs)
      return {
        ...confirmed,
        state: 'committed',
        sessions: confirmed.sessions + ((await enforced) ?? hit ?? 0),
        isDurable,
        isHere: isLocalFirst || hit !== undefined,
      }
    } finally {
      this.#works.delete(uuid)
    }
  }

  async sync(): Promise<boolean> {
    const sinceMs = this.#parts.clock.monotonicMs()
    if ((await this.#beat()) === undefined) return false
    return this.#until(() => this.#lease.isRenewedSince(sinceMs))
  }

  get epoch(): string {
    return this.#follower.position.epoch
  }

  /** Rereads the shared state after the next heartbeat, as a restart would: the old signing keys may have rejected some of it. */
  keysRotated(): void {
    this.#hasNewKeys = true
  }

  up(isOther: boolean): void {
    if (isOther) {
      this.#rejoin.nodeChanged()
      this.#lease.dropWaiting()
      this.#follower.suspect()
    } else this.#follower.hurry()
    this.#tick()
  }

  down(): void {
    // What the follower waits for is lost; the subscriber link says when it has to begin anew.
  }

  listening(): void {
    this.#follower.listening()
  }

  deaf(): void {
    this.#rejoin.disconnected()
    this.#lease.dropWaiting()
    this.#follower.deaf()
  }

  message(channel: string, payload: Buffer): void {
    const { names, store } = this.#parts
    if (channel === names.entries) {
      const logged = store.readMessage(payload)
      if (logged !== undefined) this.#follower.message(logged)
      return
    }
    if (isCallMessage(payload)) {
      this.calls.message(channel, payload)
      return
    }
    if (channel === names.questions) {
      const stopped = store.readTombstone(payload)
      if (stopped === undefined) this.questions.asked(payload)
      else {
        const isPeer = this.#roster.live.some(({ id }) => id === stopped)
        this.#noteStopped(stopped)
        // Shows in the registry that this gateway has outlived that one: see Crashes.
        if (isPeer) this.#tick()
      }
      return
    }
    if (this.questions.answered(payload)) return
    for (const { node, uuid, sessions, isStored } of this.#acknowledgements.read(payload)) {
      this.#works.get(uuid)?.confirmations.came(node, sessions, isStored)
    }
  }

  beforeRead(): void {
    this.checkLease()
  }

  #begin(
    uuid: string,
    enforced: Promise<number> | undefined,
  ): { readonly applied: Promise<number>; readonly confirmations: Confirmations } {
    const confirmations = new Confirmations(this.#parts.clock)
    const applied = new Promise<number>((resolve) => {
      this.#works.set(uuid, { confirmations, enforced, finish: resolve })
    })
    return { applied, confirmations }
  }

  /** An entry is in force here, by its place in the log. */
  async #applied(
    { id, entry }: LoggedEntry,
    sessions: number,
    isDurable: Promise<boolean>,
  ): Promise<void> {
    const { uuid, origin } = entry
    this.#pending.delete(uuid)
    if (origin.node === this.#id) {
      this.#works.get(uuid)?.finish(sessions)
      return
    }
    this.#acknowledgements.send(origin.node, { id, uuid, sessions, isStored: await isDurable })
  }

  /** The gateways that may serve without the entry. One that is still joining reads it before it serves. */
  #awaited(seen: readonly SeenNode[]): Awaited[] {
    this.#noteNodes(seen)
    return this.#roster.live.filter(({ isJoining }) => !isJoining)
  }

  #noteNodes(seen: readonly SeenNode[]): void {
    this.#roster.note(seen)
    this.#mismatches.check(this.#parts.describe().digests, this.#roster.live)
  }

  /** A gateway has left a tombstone: nothing waits for it any longer. */
  #noteStopped(id: string): void {
    this.#roster.remove(id)
    for (const { confirmations } of this.#works.values()) confirmations.stopped(id)
    this.questions.stopped(id)
    this.calls.stopped(id)
  }

  async #isDurable(isKept: Promise<boolean>, waitMs: number): Promise<boolean> {
    const wanted = this.#parts.settings.text('upstream-durability')
    const atUpstream = wanted === '' || (await this.#isDurableUpstream(wanted, waitMs))
    return (await isKept) && atUpstream
  }

  async #isDurableUpstream(wanted: string, waitMs: number): Promise<boolean> {
    const { clock, store } = this.#parts
    const kind = wanted === 'aof' ? 'aof' : { replicas: Number(wanted.slice('replicas '.length)) }
    const endMs = clock.monotonicMs() + waitMs
    // The upstream answers no heartbeat meanwhile.
    while (true) {
      const askedMs = clock.monotonicMs()
      if (await store.makeDurable(kind, Math.min(endMs - askedMs, DURABILITY_MS))) return true
      const nowMs = clock.monotonicMs()
      // It was refused, or its answer was lost, if it comes early.
      if (nowMs >= endMs || nowMs - askedMs < DURABILITY_MS / 2) return false
    }
  }

  #countAck({ missing }: Confirmed, sentMs: number): void {
    if (missing.length > 0) return
    this.#acks++
    this.#ackSeconds = (this.#parts.clock.monotonicMs() - sentMs) / 1_000
    this.#ackSecondsTotal += this.#ackSeconds
  }

  #versionOf(key: string): number {
    return this.#ledger.stampOf(key)?.version ?? 0
  }

  /** Waits for log entries to make a condition true. @returns False after {@link CATCH_UP_MS}. */
  async #until(isTrue: () => boolean): Promise<boolean> {
    const { clock } = this.#parts
    const endMs = clock.monotonicMs() + CATCH_UP_MS
    while (!isTrue() && clock.monotonicMs() < endMs) {
      await new Promise<void>((resolve) => void clock.after(2, resolve))
    }
    return isTrue()
  }

  #noteProblem(problem: string | undefined): void {
    if (problem !== undefined && problem !== this.#problem) this.#parts.log.error(problem)
    this.#problem = problem
  }

  /** Commits registers that the upstream lacks, in as many entries as they need. Those without a uuid are new. */
  async #supply(registers: readonly Register[], mode: 'edit' | 'merge'): Promise<boolean> {
    for (const batch of batchesOf(registers)) {
      const uuid = newId()
      const entry: ControlEntry = {
        uuid,
        origin: { node: this.#id, user: '', address: '' },
        atMs: this.upstreamMs,
        registers: batch.map((each) => (each.uuid === '' ? { ...each, uuid } : each)),
      }
      const answer = await this.#parts.store.commit({ entry, mode })
      if (answer.state === 'refused') this.#noteProblem(answer.problem)
      if (answer.state !== 'committed') return false
      this.#takeSupplied(entry)
    }
    return true
  }

  /** The parts learn of new registers here, because the ledger already knows them when their entry comes back. */
  #takeSupplied({ registers, atMs }: ControlEntry): void {
    const taken = registers.filter((register) => this.#ledger.take(register))
    for (const [prefix, part] of this.#shared) {
      const own = taken.filter(({ key }) => splitKey(key)[0] === prefix)
      if (own.length === 0 || part.restoresItself === true) continue
      void part.apply(own, { origin: undefined, atMs, isLate: true })
    }
  }

  #tick(): void {
    this.#renewAndMaintain().catch((error: unknown) => {
      this.#parts.log.error({ err: error }, 'heartbeat failed, retrying')
    })
  }

  async #renewAndMaintain(): Promise<void> {
    if (!this.#isStarted || this.#isBeating) return
    const wasWaiting = this.#lease.isWaiting
    const beat = await this.#beat()
    if (beat === undefined) return
    const { epoch } = this.#follower.position
    if (!this.#follower.isCurrent) return
    if (this.#hasNewKeys) {
      this.#hasNewKeys = false
      this.#follower.suspect()
      return
    }
    // Keys that are gone, or an entry whose message did not come.
    if (beat.epoch !== epoch || (wasWaiting && this.#lease.isWaiting)) this.#follower.catchUp()
    else {
      await this.#commitPending()
      if (this.#lag === 0 && !this.#isFenced && !this.self.isDraining)
        await this.#joining.commitDue()
      await this.#forgetting.run()
      await this.#repairSome()
    }
  }

  /** Commits anew what somebody without the key has overwritten: a gateway that starts would not learn of it. */
  async #repairSome(): Promise<void> {
    const { log, store } = this.#parts
    const registers = (await store.findForged(SWEPT_REGISTERS)).flatMap(
      (key) =>
        this.#ledger.registerOf(key, (prefix, name) => this.#shared.get(prefix)?.valueOf(name)) ??
        [],
    )
    if (registers.length === 0) return
    log.warn(
      { registers: registers.length },
      'shared state was overwritten without a valid signature and is being restored: check who has write access to the upstream',
    )
    await this.#supply(registers, 'merge')
  }

  async #beat(): Promise<Heartbeat | undefined> {
    const { clock, line, store, settings } = this.#parts
    // After the stop, a heartbeat would register this gateway again.
    if (!this.#isStarted || !line.isUp) return undefined
    this.#isBeating = true
    const sentMs = clock.monotonicMs()
    const isRejected = this.#versions.problem !== undefined
    const leaseMs = isRejected ? 0 : settings.seconds('upstream-lease') * 1_000
    const { self } = this
    let answer
    try {
      answer = await store.heartbeat(self, leaseMs, this.#predecessors.idsFor(self))
    } finally {
      this.#isBeating = false
    }
    if ('state' in answer) {
      this.#noteProblem(answer.problem)
      return undefined
    }
    const nowMs = clock.monotonicMs()
    this.#problem = undefined
    if (!this.#versions.allows(self, answer.nodes, leaseMs)) return undefined
    this.#number = answer.number
    this.#parts.sharedClock.observe(answer.timeMs, sentMs, nowMs)
    this.#skew.check()
    for (const id of answer.stopped) this.#noteStopped(id)
    this.#noteNodes(answer.nodes)
    this.#predecessors.note(answer)
    this.#crashes.note(answer)
    this.#lostPublishers.note(answer)
    this.checkLease()
    const state = { isFenced: this.#isFenced, isCurrent: this.#follower.isCurrent }
    const isReplaced = (id: string): boolean => this.#predecessors.isReplaced(id, self)
    // The others do not wait for a joining gateway, so such a heartbeat grants no lease.
    if (this.#rejoin.allows(answer, state, isReplaced) && !self.isJoining) {
      this.#lease.accepted(sentMs, answer.last, this.#follower.position.id)
    }
    this.#lag = answer.last === this.#follower.position.id ? 0 : 1
    this.#judge()
    return answer
  }

  #caughtUp(): void {
    this.#lag = 0
    this.#isJoining = false
    const nowMs = this.#parts.clock.monotonicMs()
    const needsLease = this.#loss.isClosed || !this.#wasServing
    if (!this.#isFenced) this.#parts.line.admit()
    else if (nowMs < this.#lease.servesUntilMs || !needsLease) this.#serve()
    else void this.#beat()
    void this.#commitPending()
  }

  /** Looks whether this gateway may serve now. */
  #judge(): void {
    if (!this.#isFenced || !this.#follower.isCurrent) return
    if (this.#parts.clock.monotonicMs() < this.#lease.servesUntilMs) this.#serve()
  }

  #serve(): void {
    const { clock, line, log } = this.#parts
    this.#isFenced = false
    if (this.#wasServing) {
      this.#fencedSeconds += (clock.monotonicMs() - this.#fencedMs) / 1_000
      log.info('users and revocations are synced: serving clients again')
    }
    this.#wasServing = true
    this.questions.announce()
    line.admit()
    for (const listener of this.#listeners) listener(false)
  }

  #fence(): void {
    const { clock, line, log } = this.#parts
    this.#isFenced = true
    this.#fences++
    this.#fencedMs = clock.monotonicMs()
    log.error(
      { problem: this.#problem },
      'gateway lease expired: not serving clients until revocations are synced',
    )
    line.cutOff('upstream: gateway lease expired')
    for (const listener of this.#listeners) listener(true)
  }

  /** Commits what was ordered while the upstream was away. */
  async #commitPending(): Promise<void> {
    if (this.#isFlushing) return
    this.#isFlushing = true
    try {
      for (const [uuid, entry] of [...this.#pending]) {
        // A commit that is in flight answers by itself.
        if (this.#works.has(uuid)) continue
        const answer = await this.#parts.store.commit({ entry, mode: 'merge' })
        if (answer.state !== 'committed') break
        this.#pending.delete(uuid)
      }
    } finally {
      this.#isFlushing = false
    }
  }
}

/** The last of each key: what came later in a journal is newer. */
function newestOf(registers: readonly Register[]): Register[] {
  return [...new Map(registers.map((register) => [register.key, register])).values()]
}

/** 16 hexadecimal digits, random: the id of a gateway or of an entry. */
export function newId(): string {
  return randomBytes(8).toString('hex')
}

/** The value of a promise; undefined if it takes longer. */
async function within<T>(clock: Clock, promise: Promise<T>, ms: number): Promise<T | undefined> {
  return new Promise((resolve) => {
    const timer = clock.after(ms, () => resolve(undefined))
    void promise.then((value) => {
      timer.cancel()
      resolve(value)
    })
  })
}
