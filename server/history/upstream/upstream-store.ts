import { hostname } from 'node:os'
import { EVENT_PREFIX } from '../../../shared/protocol/event-channels.ts'
import type { Position } from '../../../shared/protocol/position.ts'
import type { RespValue } from '../../../shared/protocol/resp/types.ts'
import type { Clock, Timer } from '../../foundation/base/clock.ts'
import type { Eventually } from '../../foundation/base/eventually.ts'
import type { Logger, PeerLog } from '../../foundation/base/log.ts'
import type { Scheduler } from '../../foundation/base/scheduler.ts'
import type { PendingNames } from '../../fleet/broker/broker.ts'
import type { DataLine } from '../../fleet/upstream/data-line.ts'
import { namespaceOf } from '../../fleet/upstream/settings.ts'
import { type DataLink, runScript } from '../../fleet/upstream/data-link.ts'
import { textOf, itemsOf, numbersOf } from '../../fleet/upstream/replies.ts'
import type { Settings } from '../../foundation/config/settings.ts'
import type { Control } from '../../fleet/control/control.ts'
import { byteStringOf, payloadOf } from '../../core/delivery/segment.ts'
import type { Message, Registry } from '../../core/pubsub/registry.ts'
import type { ErrorLine } from '../../core/resp/reply-writer.ts'
import { expireEverySecond, type HistoryLog } from '../log.ts'
import { latestOutage, type Outage } from '../outage.ts'
import type { HistoryRules } from '../rules.ts'
import {
  UNAVAILABLE,
  type ChannelPage,
  type HistoryStore,
  type Need,
  type StoreListener,
} from '../store.ts'
import { HistoryCache } from './cache.ts'
import { isRemoval, senderNote } from './codec.ts'
import { endEpoch } from './end-epoch.ts'
import { DELETE, ROLL_CALL, SCAN } from './erase-scripts.ts'
import { Eraser } from './eraser.ts'
import { handOver } from './handover.ts'
import { LinkLag } from './link-lag.ts'
import {
  crashedRecorders,
  isWorking,
  readMembers,
  shouldRecord,
  writeMember,
  type Member,
  type SharedHistory,
} from './members.ts'
import { MemoryLimit } from './memory-limit.ts'
import { historyNames, type HistoryNames } from './names.ts'
import { CAN_WRITE, Pause, stuckMs } from './pause.ts'
import { Policy } from './policy.ts'
import { Recorder } from './recorder.ts'
import { RollCall } from './roll-call.ts'
import { CHECK_IN, READ, TRIM } from './scripts.ts'

const CHECK_IN_MS = 1_000
/** A gateway that has not checked in for so long is replaced as a recorder. */
const LEASE_MS = 3_000
/** No recorder has been alive and able to write for so long: the gateway is not ready. */
const UNRECORDED_MS = 3_000

/** The scripts that only commands cause. Without arguments, they do nothing. */
const ON_REQUEST = [READ, TRIM, DELETE, SCAN, ROLL_CALL]

export interface UpstreamStoreParts {
  readonly atEndOfTurn: (callback: () => void) => void
  readonly clock: Clock
  readonly config: Settings
  readonly control: Pick<Control, 'isAdmitted' | 'self' | 'nodes' | 'refusal' | 'onFence'>
  readonly line: DataLine
  readonly log: Logger
  readonly peerLog: PeerLog
  readonly registry: Registry
  readonly scheduler: Scheduler
  readonly sharedClock: Clock
}

/** The history of a gateway. The upstream keeps it, two gateways record it, and each gateway caches what its clients use. */
export class UpstreamHistoryStore implements HistoryStore {
  recordedCount = 0
  receivedCount = 0
  outage: Outage | undefined
  #shared: Omit<SharedHistory, 'isPaused' | 'readLagMs'>
  readonly #parts: UpstreamStoreParts
  readonly #names: HistoryNames
  readonly #ownPolicy: Policy
  readonly #cache: HistoryCache
  readonly #lag: LinkLag
  readonly #limit: MemoryLimit
  readonly #rollCall: RollCall
  readonly #eraser: Eraser
  readonly #pause = new Pause()
  readonly #timers: Timer[] = []
  readonly #startedMs: number
  #policy: Policy
  /** The policy's rank and the dissent at the last check-in. The next one restores them and the policy, if the upstream has lost data. */
  #lastSeen: readonly string[] = ['']
  #link: DataLink | undefined
  #recorder: Recorder | undefined
  #checkIn: 'idle' | 'sent' | 'again' = 'idle'
  #policyProblem: string | undefined
  /** The upstream's own count at the last check-in. It falls when the upstream loses data. */
  #storedEvictions = Infinity
  /** A gateway that has to record serves nobody before it has joined: the epoch that it finds may be about to end. */
  #hasJoined = false
  /** Until this monotonic time, the chosen recorders may be gateways that crashed before this one started. */
  #spareUntilMs = -Infinity
  #isWritable = true
  /** Barriers in flight since the end of a fence. */
  #catchUps = 0
  /** The head at the last check-in, and the monotonic time at which it was seen to move. */
  #progress: { readonly number: number; readonly atMs: number } | undefined

  constructor(parts: UpstreamStoreParts) {
    const { config, control, line } = parts
    this.#parts = parts
    this.#startedMs = parts.clock.monotonicMs()
    const names = historyNames(namespaceOf(config))
    this.#names = names
    this.#policy = this.#ownPolicy = Policy.of(config)
    this.#shared = {
      recorders: [],
      memoryBytes: 0,
      maxMemoryBytes: this.#policy.maxMemory,
      channels: 0,
      evictions: 0,
      recordedMs: -Infinity,
      hasOtherRules: false,
    }
    this.#cache = new HistoryCache({
      ...parts,
      names,
      policy: () => this.#policy,
      link: {
        run: (script, args, done) => this.#link?.run(script, args, done),
        subscribe: (space, name) => this.#link?.subscribe(space, name),
        unsubscribe: (name) => this.#link?.unsubscribe(name),
      },
    })
    this.#limit = new MemoryLimit(line, () => this.#policy)
    this.#lag = new LinkLag({ ...parts, cache: this.#cache })
    const link: Pick<DataLink, 'run' | 'publish'> = {
      run: (script, args, done) =>
        this.#link ? this.#link.run(script, args, done) : done(undefined),
      publish: (name, payload) => this.#link?.publish(name, payload),
    }
    const rollCall = new RollCall({ ...parts, link, names, recorder: () => this.#recorder })
    this.#rollCall = rollCall
    this.#eraser = new Eraser({ ...parts, link, rollCall, store: this, policy: () => this.#policy })
    control.onFence((isFenced) => this.#fenceChanged(isFenced))
    line.route({
      key: names.state,
      isRouted: (channel) => this.rules.match(channel) !== undefined,
      wouldMiss: (message, hasId) => this.#wouldMiss(message, hasId),
      noteFor: (message) => this.#noteFor(message),
    })
  }

  get shared(): SharedHistory {
    return { ...this.#shared, isPaused: this.#pause.isPaused, readLagMs: this.#lag.ms }
  }

  get rules(): HistoryRules {
    return this.#policy.rules
  }

  get log(): HistoryLog {
    return this.#cache.log
  }

  get head(): Position {
    return this.#cache.head
  }

  get isAvailable(): boolean {
    return this.#cache.isAvailable
  }

  get hasStarted(): boolean {
    return this.#hasJoined && this.#policyProblem === undefined
  }

  get isInterrupted(): boolean {
    return this.isBlocked || (this.#hasJoined && !this.isAvailable)
  }

  get isBlocked(): boolean {
    return this.#hasJoined && !(this.#isWritable && this.#isRecorded())
  }

  get problems(): readonly string[] {
    const problem = this.#link?.problem ?? this.#policyProblem
    if (problem !== undefined) return [problem]
    // The control plane reports why.
    if (!this.#parts.control.isAdmitted) return []
    const isRecorded = this.#isRecorded()
    if (isRecorded && this.#hasJoined) {
      return this.isAvailable ? [] : ['history: loading from the upstream']
    }
    const state = isRecorded ? 'this gateway is joining the recorders' : 'no gateway is recording'
    const cause = [this.#recorder, ...this.#shared.recorders].find((one) => one?.problem)?.problem
    return [`history: ${state}`, cause].filter((one) => one !== undefined)
  }

  start(): void {
    const { clock, control, line, scheduler } = this.#parts
    const { state, wake, companion } = this.#names
    const inbox = this.#names.inbox + control.self.id
    const link = line.connect(state, {
      up: () => {
        link.subscribe('shard', wake)
        link.subscribe('shard', inbox)
        this.#sendCheckIn()
      },
      down: () => this.#cache.disconnected(),
      missed: () => {
        if (control.isAdmitted) endEpoch(link, clock)
      },
      message: (channel, payload) => {
        if (channel === wake) return this.#sendCheckIn()
        if (channel === inbox) return this.#rollCall.message(byteStringOf(payload))
        const bytes = payload.view()
        if (!isRemoval(bytes)) this.receivedCount++
        this.#cache.message(channel.slice(companion.length), bytes)
        this.#lag.noteMessage(link)
      },
    })
    this.#link = link
    this.#timers.push(
      expireEverySecond(clock, scheduler, () => this.log),
      clock.every(CHECK_IN_MS, () => this.#sendCheckIn()),
      clock.every(CHECK_IN_MS, () => this.#cache.tick()),
      clock.every(CHECK_IN_MS, () => this.#lag.tick()),
      clock.every(CHECK_IN_MS, () => this.#checkPause()),
    )
  }

  async stop(): Promise<void> {
    const link = this.#link
    for (const timer of this.#timers) timer.cancel()
    this.#link = undefined
    this.#rollCall.stop()
    if (link && this.#parts.control.isAdmitted)
      await handOver({ ...this.#parts, link, recorder: this.#recorder })
    this.#recorder?.stop()
    link?.stop()
  }

  listen(listener: StoreListener): void {
    this.#cache.listener = listener
  }

  want(
    need: Need,
    done: (failure: ErrorLine | undefined) => void,
  ): PendingNames | ErrorLine | undefined {
    const isFollow = need.extents?.some((extent) => 'isLatest' in extent) === true
    // A new follower would wait for messages without knowing of the pause.
    const paused = (): ErrorLine | undefined =>
      isFollow && this.#pause.isPaused ? UNAVAILABLE : undefined
    const refusal = this.#parts.control.refusal ?? paused()
    return refusal ?? this.#cache.want(need, (failure) => done(failure ?? paused()))
  }

  wouldSubscribe(channel: string): boolean {
    return !this.#cache.has(channel) && this.rules.match(channel) !== undefined
  }

  retain(channels: readonly string[]): () => void {
    return this.#cache.retain(channels)
  }

  trim(channel: string): Eventually<number | ErrorLine> {
    return this.#whenAvailable(() => this.#eraser.trim(channel))
  }

  delete(channel: string, positions: readonly Position[]): Eventually<number | ErrorLine> {
    return this.#whenAvailable(() => this.#eraser.delete(channel, positions))
  }

  scan(cursor: string, count: number): Eventually<ChannelPage | ErrorLine> {
    return this.#whenAvailable(() => this.#eraser.scan(cursor, count))
  }

  /** Waits as a read does, because a deletion can make the cache reload, and the next one must not fail for that. */
  #whenAvailable<T>(run: () => Promise<T>): Promise<T | ErrorLine> {
    return new Promise((resolve) => {
      const done = (failure: ErrorLine | undefined): void => resolve(failure ?? run())
      const pending = this.want({ channels: [], upTo: this.head }, done)
      if (typeof pending !== 'object') done(pending)
    })
  }

  /** A removal does not wait for a fenced gateway, so its cache has to catch up before it serves again. */
  #fenceChanged(isFenced: boolean): void {
    if (isFenced) return this.#cache.setOpen(false)
    if (this.#link === undefined) return
    if (!this.#hasJoined) this.#sendCheckIn()
    this.#catchUps++
    this.#link.run(READ, [], () => {
      this.#catchUps--
      this.#openCache()
    })
  }

  #openCache(): void {
    const isFenced = this.#parts.control.refusal !== undefined
    this.#cache.setOpen(this.#hasJoined && !isFenced && this.#catchUps === 0)
  }

  #isRecorded(): boolean {
    return this.#parts.clock.monotonicMs() - this.#shared.recordedMs < UNRECORDED_MS
  }

  #checkPause(): void {
    // Before its first join it has no followers, and has seen no heartbeat that could be overdue.
    if (!this.#hasJoined || !this.#pause.check(this.#isRecorded(), this.#link?.isRejected === true))
      return
    this.#parts.log.warn({ problems: this.problems }, 'history: paused; followers get a gap')
    this.#cache.listener?.paused()
  }

  #wouldMiss({ space, key }: Message, hasId = false): boolean {
    if (this.#hasJoined && this.#link !== undefined) return false
    // These last until an operator acts. As in a pause, plain subscribers must still get their messages.
    const isBlocked =
      this.#link?.isRejected || this.#recorder?.isRejected || this.#policyProblem !== undefined
    if (isBlocked && !hasId) return false
    // The gateway's own events are not retried, so rejecting them would lose them for certain.
    return (
      space === 'channel' && !key.startsWith(EVENT_PREFIX) && this.rules.match(key) !== undefined
    )
  }

  #noteFor(message: Message): Message | undefined {
    const { space, key, sender } = message
    if (sender === undefined || space !== 'channel' || !this.rules.match(key)?.hasSender) {
      return undefined
    }
    const note = Buffer.from(senderNote(message, sender), 'latin1')
    return { space: 'shard', key: this.#names.marks, payload: payloadOf(note) }
  }

  #sendCheckIn(): void {
    const link = this.#link
    if (link?.isUp !== true || !this.#parts.control.isAdmitted) return
    if (this.#checkIn !== 'idle') {
      this.#checkIn = 'again'
      return
    }
    this.#checkIn = 'sent'
    runScript(
      link,
      CHECK_IN,
      () => this.#checkInArguments(),
      (reply) => {
        const isDue = this.#checkIn === 'again'
        this.#checkIn = 'idle'
        if (link !== this.#link) return
        link.run(CAN_WRITE, [], (result) => (this.#isWritable = result !== 0))
        if (reply === undefined) return
        this.#checkedIn(this.#parts.control.self.id, reply)
        // The link reports a rejection until the same script succeeds, and no client may need these again.
        if (link.problem) for (const script of ON_REQUEST) link.run(script, [], () => {})
        if (isDue) this.#sendCheckIn()
      },
    )
  }

  #checkInArguments(): string[] {
    const { id, name, startedAtMs, isDraining } = this.#parts.control.self
    const { state, lagMs = 0, problem, rejectedMs } = this.#recorder ?? {}
    const { outage } = this
    const record = { id, name, host: hostname(), startedAtMs, isDraining, state, lagMs, outage }
    const { text, globs } = this.#ownPolicy
    const uptimeMs = Math.ceil(this.#parts.clock.monotonicMs() - this.#startedMs)
    const member = writeMember({ ...record, problem, rejectedMs })
    const own = [id, `${LEASE_MS}`, member, text, globs]
    return [...own, `${uptimeMs}`, this.#policy.text, this.#policy.globs, ...this.#lastSeen]
  }

  #checkedIn(id: string, reply: RespValue): void {
    const { clock } = this.#parts
    const [epoch = 0, number = 0, , memoryBytes = 0, channels = 0, evicted = 0, idleMs = 0] =
      numbersOf(reply)
    const items = itemsOf(reply)
    if (!this.#adopt(textOf(items[2]))) return this.#pause.answered(false)
    this.#lastSeen = [items[8], ...itemsOf(items[9])].map(textOf)
    const members = readMembers(items[7])
    const evictions = this.#shared.evictions + Math.max(0, evicted - this.#storedEvictions)
    this.#storedEvictions = evicted
    this.#limit.note(memoryBytes, evictions > this.#shared.evictions)
    const nowMs = clock.monotonicMs()
    this.#progress ??= { number, atMs: -Infinity }
    if (number !== this.#progress.number) this.#progress = { number, atMs: nowMs }
    // The heartbeat continues above `maxmemory`, where messages are rejected.
    const stalledMs = Math.min(stuckMs(members), nowMs - this.#progress.atMs)
    this.#shared = {
      memoryBytes,
      maxMemoryBytes: this.#parts.line.budget.historyBytes(this.#policy.maxMemory),
      channels,
      evictions,
      recorders: members.filter(({ state }) => state !== undefined),
      recordedMs: epoch === 0 ? -Infinity : nowMs - Math.max(idleMs, stalledMs),
      hasOtherRules: this.#policy.text !== this.#ownPolicy.text,
    }
    this.#pause.answered(this.#isRecorded())
    const connected = items[10]
    if (typeof connected === 'number' && crashedRecorders(members, connected) > 0) {
      this.#spareUntilMs = nowMs + LEASE_MS + CHECK_IN_MS
    }
    this.#record(shouldRecord(id, members) || this.#isSpare(members, nowMs))
    this.#cache.see({ epoch, number })
    this.#learnOutage(members.filter((member) => member.id !== id))
    this.#hasJoined ||= this.#recorder?.state !== 'joining'
    this.#openCache()
  }

  #learnOutage(others: readonly Member[]): void {
    // A draining gateway keeps the epoch alive, but rejects new connections.
    const isLate = !this.#hasJoined && others.length > 0 && others.every((one) => one.isDraining)
    this.outage = isLate
      ? { endMs: Math.floor(this.#parts.sharedClock.wallMs()), head: this.head }
      : latestOutage([this.outage, ...others.map(({ outage }) => outage)])
  }

  /** A starting gateway records although it is not chosen, unless it can rely on another to record what it acknowledges. */
  #isSpare(members: readonly Member[], nowMs: number): boolean {
    return nowMs < this.#spareUntilMs || !(this.#hasJoined || members.some(isWorking))
  }

  /** Switches to the policy that the upstream has. @returns False if it cannot be read. */
  #adopt(text: string): boolean {
    this.#policyProblem = undefined
    if (text === this.#policy.text) return true
    const policy = Policy.parse(text)
    if (policy?.globs !== this.#policy.globs) this.#record(false)
    if (policy === undefined) {
      this.#policyProblem =
        'history: this version cannot read the rules in the upstream: upgrade it'
    } else if (text === this.#ownPolicy.text) {
      this.#parts.log.info("history: this gateway's rules are in effect")
    } else {
      this.#parts.log.warn(
        'history: using the rules of the other gateways until all of them have the same rules',
      )
    }
    this.#policy = policy ?? this.#policy
    this.#cache.reset()
    return policy !== undefined
  }

  #record(isWanted: boolean): void {
    if (isWanted === (this.#recorder !== undefined)) return
    this.#parts.log.info(`history: this gateway ${isWanted ? 'starts' : 'stops'} recording`)
    this.#recorder?.stop()
    this.#recorder = undefined
    // A recorder that stops must not take this gateway for its successor.
    if (!isWanted) return this.#parts.atEndOfTurn(() => this.#sendCheckIn())
    this.#recorder = new Recorder({
      ...this.#parts,
      names: this.#names,
      policy: () => this.#policy,
      limits: () => this.#limit.scriptLimits,
      written: (count) => {
        this.recordedCount += count
        if (count > 0) this.#limit.noteWrite()
      },
      joined: () => this.#sendCheckIn(),
    })
  }
}
