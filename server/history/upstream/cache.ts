import { comparePositions, type Position } from '../../../shared/protocol/position.ts'
import type { RespValue } from '../../../shared/protocol/resp/types.ts'
import type { Clock } from '../../foundation/base/clock.ts'
import type { Scheduler } from '../../foundation/base/scheduler.ts'
import type { PendingNames } from '../../fleet/broker/broker.ts'
import { type DataLink, runScript } from '../../fleet/upstream/data-link.ts'
import type { HistoryRule } from '../../foundation/config/history-rules.ts'
import type { Settings } from '../../foundation/config/settings.ts'
import type { Registry } from '../../core/pubsub/registry.ts'
import type { ErrorLine } from '../../core/resp/reply-writer.ts'
import { itemsOf, numbersOf } from '../../fleet/upstream/replies.ts'
import { HistoryLog } from '../log.ts'
import { UNAVAILABLE, type Extent, type Need, type Removal, type StoreListener } from '../store.ts'
import type { Recorded } from '../tail.ts'
import { readEntry, readRemoval } from './codec.ts'
import { demandOf, type Demand, type Page, type Suffix } from './demand.ts'
import type { HistoryNames } from './names.ts'
import type { Policy } from './policy.ts'
import { READ } from './scripts.ts'

const MAX_READS_IN_FLIGHT = 8
const PAGES_PER_READ = 64
/** The longest wait of a command for the upstream. */
const WAIT_MS = 2_000

const ALL_MESSAGES: Extent = { start: { last: Infinity }, isLatest: false }
const NO_MESSAGES: Extent = { start: { last: 0 }, isLatest: false }

export interface CacheParts {
  readonly clock: Clock
  readonly config: Settings
  readonly link: Pick<DataLink, 'run' | 'subscribe' | 'unsubscribe'>
  readonly names: HistoryNames
  readonly registry: Registry
  readonly scheduler: Scheduler
  readonly policy: () => Policy
}

interface Channel {
  readonly name: string
  isSubscribed: boolean
  /** The log has it, and its companion channel keeps it current. */
  isLoaded: boolean
  /** See {@link Suffix}. Undefined before the first read, and after the log has evicted the channel. */
  completeAfter: Position | undefined
  floor: number
  /** While a page that extends the suffix is in flight: the loads that it may satisfy too. */
  parked: Load[] | undefined
  /** Commands that wait for it. */
  pins: number
}

/** One extent of one channel, until the cache can serve it. */
interface Load {
  readonly channel: Channel
  readonly demand: Demand
  /** Undefined for a follower's load after a reset. */
  readonly waiter: Waiter | undefined
}

interface Waiter {
  readonly channels: readonly Channel[]
  readonly extents: Need['extents']
  /** One for each channel, while an epoch is running. */
  loads: readonly Load[]
  readonly unmet: Set<Load>
  /** The count of reads that must have been answered. */
  readonly read: number
  readonly finish: (failure: ErrorLine | undefined) => void
}

/**
 * A gateway's copy of the newest messages of the channels that its clients use, as far back as they have read. It subscribes to a channel's
 * companion and then reads the channel on the same connection, so a page is exactly the state before the next message. After a lost
 * connection or a new epoch it loads them anew.
 */
export class HistoryCache {
  log: HistoryLog
  head: Position = { epoch: 0, number: 0 }
  isAvailable = false
  listener: StoreListener | undefined
  readonly #parts: CacheParts
  readonly #channels = new Map<string, Channel>()
  /** Channels without a follower or a waiter, with the monotonic time since which. Oldest first. */
  readonly #idle = new Map<Channel, number>()
  readonly #unread = new Set<Load>()
  /** Loads that have to finish before any follower continues, so that the messages of its channels stay merged. */
  readonly #reloading = new Set<Load>()
  readonly #waiters = new Set<Waiter>()
  /** Waiters without an unmet load. */
  readonly #loaded = new Set<Waiter>()
  #isInEpoch = false
  #isOpen = false
  #isReadDue = false
  #isSettleDue = false
  #readsInFlight = 0
  #readsSent = 0
  #readsWanted = 0
  #readsAnswered = 0

  constructor(parts: CacheParts) {
    this.#parts = parts
    this.log = this.#newLog()
    parts.registry.listen({
      joined: ({ space, name }) => space === 'follow' && this.#noteUse(this.#channels.get(name)),
      left: ({ space, name }) => space === 'follow' && this.#noteUse(this.#channels.get(name)),
    })
  }

  /** While it is closed it stays current, but serves nothing. */
  setOpen(isOpen: boolean): void {
    this.#isOpen = isOpen
    this.#update()
  }

  /** Takes the upstream's head at this point of the connection. The epoch 0 means that none is running. */
  see(head: Position): void {
    const isSameEpoch = head.epoch === this.head.epoch
    // A replica that was promoted without the newest messages. A new epoch will follow.
    const isUsable = head.epoch !== 0 && !(isSameEpoch && head.number < this.head.number)
    if (this.#isInEpoch && !(isUsable && isSameEpoch)) this.reset()
    if (!isUsable) return
    this.head = head
    if (this.#isInEpoch) return
    this.#isInEpoch = true
    for (const channel of this.#channels.values()) {
      if (this.#isFollowed(channel)) this.#reload(channel)
    }
    for (const waiter of this.#waiters) this.#load(waiter)
    this.#readSoon()
    this.#update()
  }

  /** Forgets all messages, because the epoch or the policy has changed. */
  reset(): void {
    this.#isInEpoch = false
    this.#update()
    this.log = this.#newLog()
    this.#unread.clear()
    this.#reloading.clear()
    this.#loaded.clear()
    for (const channel of this.#idle.keys()) this.#drop(channel)
    for (const channel of this.#channels.values()) {
      channel.isLoaded = false
      channel.completeAfter = channel.parked = undefined
    }
  }

  disconnected(): void {
    for (const channel of this.#channels.values()) channel.isSubscribed = false
    this.reset()
  }

  /** Stops loading older pages for followers. Those that need one get a gap. */
  abandonReload(): void {
    for (const load of this.#reloading) if (load.channel.isLoaded) this.#reloading.delete(load)
    this.#update()
  }

  /** See `HistoryStore.want`. */
  want(need: Need, done: Waiter['finish']): PendingNames | ErrorLine | undefined {
    const { clock, config } = this.#parts
    const added = need.channels.filter((name) => !this.#channels.has(name)).length
    if (this.#channels.size - this.#idle.size + added > config.integer('upstream-max-channels')) {
      return 'ERR this gateway follows too many channels: see upstream-max-channels'
    }
    const channels = need.channels.map((name) => this.#open(name))
    // The position may come from a gateway that is ahead of this one.
    const isAhead = comparePositions(need.upTo, this.head) > 0
    const read = isAhead ? (this.#readsWanted = this.#readsSent + 1) : 0
    const finish: Waiter['finish'] = (failure) => {
      end()
      done(failure)
    }
    const { extents } = need
    const waiter: Waiter = { channels, extents, loads: [], unmet: new Set(), read, finish }
    if (this.#isInEpoch) this.#load(waiter)
    if (this.#isReady(waiter)) {
      this.#loaded.delete(waiter)
      return undefined
    }
    const end = (): void => {
      if (!this.#waiters.delete(waiter)) return
      timer.cancel()
      this.#loaded.delete(waiter)
      for (const load of waiter.unmet) this.#unread.delete(load)
      waiter.unmet.clear()
      for (const channel of channels) this.#pin(channel, -1)
    }
    const timer = clock.every(WAIT_MS, () => {
      // In a mass resume, a ready command can wait longer than this for its turn.
      if (!this.#isReady(waiter)) finish(UNAVAILABLE)
    })
    this.#waiters.add(waiter)
    for (const channel of channels) this.#pin(channel, 1)
    this.#readSoon()
    return { cancel: end }
  }

  /** Reports whether a channel is cached or being loaded. */
  has(name: string): boolean {
    return this.#channels.has(name)
  }

  /** See `HistoryStore.retain`. */
  retain(names: readonly string[]): () => void {
    const channels = names.map((name) => this.#open(name))
    for (const channel of channels) this.#pin(channel, 1)
    return () => {
      for (const channel of channels) this.#pin(channel, -1)
    }
  }

  /** Takes a message of a companion channel: an entry, or the notice of a removal. It does not keep `bytes`. */
  message(name: string, bytes: Buffer): void {
    const rule = this.#parts.policy().rules.match(name)
    const channel = this.#channels.get(name)
    if (rule === undefined || channel?.isLoaded !== true) return
    const entry = readEntry(bytes, () => this.#parts.clock.monotonicMs())
    if (entry === undefined) return this.#remove(channel, rule, readRemoval(bytes))
    const listener = this.isAvailable ? this.listener : undefined
    if (entry.epoch === this.head.epoch && entry.number > this.head.number) {
      if ('payload' in entry) {
        listener?.recorded(name, entry)
        this.log.append(name, rule, entry)
      } else {
        listener?.skipped(name, entry)
        this.log.skip(name, rule, entry.number)
      }
    }
    this.see({ epoch: entry.epoch, number: entry.number })
  }

  /** Called once a second: drops channels that stayed unused, and retries failed reads. */
  tick(): void {
    const { clock, config } = this.#parts
    const untilMs = clock.monotonicMs() - config.seconds('upstream-linger') * 1000
    for (const [channel, sinceMs] of this.#idle) {
      if (sinceMs > untilMs && this.#idle.size <= config.integer('upstream-max-lingering')) break
      this.#drop(channel)
    }
    this.#readSoon()
    this.#update()
    this.#settleSoon()
  }

  #remove(channel: Channel, rule: HistoryRule, removal: Removal): void {
    const { name } = channel
    if (removal === 'all') this.log.trim(name, rule)
    else this.log.remove(name, removal)
    this.listener?.removed(name, removal)
    for (const waiter of channel.pins > 0 ? this.#waiters : []) {
      if (waiter.loads.some((load) => load.channel === channel && load.demand.holds?.(removal))) {
        this.#load(waiter)
      }
    }
    if (removal !== 'all' && this.#lacksNewest(channel, rule)) this.#reload(channel)
    this.#readSoon()
    this.#update()
  }

  /** Reports whether a `LATEST` follower is behind while the newest message is not cached. It would take that for a gap. */
  #lacksNewest({ name, completeAfter }: Channel, rule: HistoryRule): boolean {
    if (!completeAfter?.number || this.log.read(name, rule).length > 0) return false
    return [...(this.listener?.unsent(name) ?? [])].some(({ isLatest }) => isLatest)
  }

  #newLog(): HistoryLog {
    return new HistoryLog(this.#parts.clock, this.#parts.policy().maxMemory, (name) => {
      const channel = this.#channels.get(name)
      if (channel) channel.completeAfter = undefined
    })
  }

  #open(name: string): Channel {
    const channel = this.#channels.get(name) ?? {
      name,
      isSubscribed: false,
      isLoaded: false,
      completeAfter: undefined,
      floor: 0,
      parked: undefined,
      pins: 0,
    }
    this.#channels.set(name, channel)
    this.#noteUse(channel)
    return channel
  }

  #drop(channel: Channel): void {
    const { link, names } = this.#parts
    if (channel.isSubscribed) link.unsubscribe(names.companion + channel.name)
    this.#channels.delete(channel.name)
    this.#idle.delete(channel)
    this.log.delete(channel.name)
  }

  #pin(channel: Channel, change: 1 | -1): void {
    channel.pins += change
    this.#noteUse(channel)
  }

  #noteUse(channel: Channel | undefined): void {
    if (channel === undefined) return
    this.#idle.delete(channel)
    if (channel.pins > 0 || this.#isFollowed(channel)) return
    this.#idle.set(channel, this.#parts.clock.monotonicMs())
  }

  #isFollowed({ name }: Channel): boolean {
    return this.#parts.registry.countOf('follow', name) > 0
  }

  #load(waiter: Waiter): void {
    waiter.loads = waiter.channels.map((channel, at) => {
      return { channel, demand: demandOf(waiter.extents?.[at] ?? ALL_MESSAGES), waiter }
    })
    this.#verify(waiter)
  }

  /** Queues those of a waiter's loads that the cache cannot serve. */
  #verify(waiter: Waiter): void {
    waiter.unmet.clear()
    for (const load of waiter.loads) {
      if (this.#isMet(load)) continue
      waiter.unmet.add(load)
      this.#unread.add(load)
    }
    if (waiter.unmet.size === 0) this.#loaded.add(waiter)
    else this.#loaded.delete(waiter)
  }

  #reload(channel: Channel): void {
    const extents = [...(this.listener?.unsent(channel.name) ?? [])]
    const loads = (extents.length > 0 ? extents : [NO_MESSAGES]).map((extent) => {
      return { channel, demand: demandOf(extent), waiter: undefined }
    })
    for (const load of this.#deepestFirst(loads)) {
      this.#reloading.add(load)
      this.#unread.add(load)
    }
  }

  #deepestFirst(loads: readonly Load[]): Load[] {
    return loads.toSorted((a, b) => b.demand.depth(this.head) - a.demand.depth(this.head))
  }

  #isMet({ channel, demand, waiter }: Load): boolean {
    const rule = this.#ruleOf(channel)
    if (rule === undefined) return true
    const suffix = this.#suffixOf(channel, rule)
    // After an eviction its followers get a gap. Loading it again might never end, and all followers wait for this.
    if (waiter === undefined && channel.isLoaded && suffix === undefined) return true
    return demand.isMet(suffix, this.head)
  }

  /** Ends a load that is met or cancelled. @returns False if it needs another page. */
  #complete(load: Load): boolean {
    const { waiter } = load
    const unmet = waiter?.unmet ?? this.#reloading
    if (!unmet.has(load)) return true
    if (!this.#isMet(load)) return false
    unmet.delete(load)
    if (waiter && unmet.size === 0) this.#loaded.add(waiter)
    return true
  }

  /** Undefined if the channel has been dropped, or has lost its rule. */
  #ruleOf(channel: Channel): HistoryRule | undefined {
    const isOpen = this.#channels.get(channel.name) === channel
    return isOpen ? this.#parts.policy().rules.match(channel.name) : undefined
  }

  #suffixOf({ name, completeAfter, floor }: Channel, rule: HistoryRule): Suffix | undefined {
    return completeAfter && { tail: this.log.read(name, rule), completeAfter, floor }
  }

  /** Waits for the end of the iteration, so that commands share reads. */
  #readSoon(): void {
    if (this.#isReadDue) return
    this.#isReadDue = true
    this.#parts.scheduler.enqueue('history reads', () => {
      this.#isReadDue = false
      while (this.#isInEpoch && this.#readsInFlight < MAX_READS_IN_FLIGHT) {
        if (!this.#read()) break
      }
      this.#update()
      this.#settleSoon()
    })
  }

  /** @returns False if there is nothing to read. */
  #read(): boolean {
    const { log } = this
    /** Each load, and the loads that are parked behind it. */
    const batch: (readonly [Load, Load[] | undefined])[] = []
    const requests: (() => string[])[] = []
    for (const load of this.#unread) {
      if (batch.length === PAGES_PER_READ) break
      this.#unread.delete(load)
      const { channel, demand } = load
      const rule = this.#ruleOf(channel)
      if (this.#complete(load) || rule === undefined) continue
      const suffix = this.#suffixOf(channel, rule)
      const isExtension = suffix === undefined || demand.extends(suffix)
      if (isExtension && channel.parked) {
        channel.parked.push(load)
        continue
      }
      batch.push([load, isExtension ? (channel.parked = []) : undefined])
      requests.push(() => this.#request(load, rule, suffix))
    }
    if (batch.length === 0 && this.#readsWanted <= this.#readsSent) return false
    const serial = ++this.#readsSent
    this.#readsInFlight++
    const args = (): string[] => requests.flatMap((request) => request())
    runScript(this.#parts.link, READ, args, (reply) => {
      this.#readsInFlight--
      const [epoch = 0, number = 0, upstreamMs = 0] = numbersOf(reply)
      if (reply !== undefined) this.see({ epoch, number })
      const pages = itemsOf(reply).slice(3)
      // A reset ends the loads along with the log.
      const asked = log === this.log ? [...batch.entries()] : []
      // Loads that did not fit into the reply go first next time, or one deep channel would starve them.
      for (const [at, [load, parked]] of [
        ...asked.slice(pages.length),
        ...asked.slice(0, pages.length),
      ]) {
        const page = pages[at]
        if (parked) load.channel.parked = undefined
        if (page !== undefined) this.#takePage(load, this.#pageOf(page, upstreamMs))
        for (const one of this.#deepestFirst([load, ...(parked ?? [])])) {
          if (!this.#complete(one)) this.#unread.add(one)
        }
      }
      if (reply === undefined) {
        if (this.#readsWanted > this.#readsAnswered) this.#readsWanted = this.#readsSent + 1
        return
      }
      this.#readsAnswered = Math.max(this.#readsAnswered, serial)
      this.#readSoon()
      this.#update()
      this.#settleSoon()
    })
    return true
  }

  /** Subscribes to the channel's companion. @returns The script arguments of the load's next page. */
  #request({ channel, demand }: Load, rule: HistoryRule, suffix: Suffix | undefined): string[] {
    const { link, names, policy } = this.#parts
    if (!channel.isSubscribed) link.subscribe('shard', names.companion + channel.name)
    channel.isSubscribed = true
    const { start, end, count, isReversed, maxFloor } = demand.next(suffix, this.head)
    return [
      channel.name,
      policy().rules.indexOf(rule),
      rule.count,
      rule.ageMs,
      start.epoch ?? '',
      start.number,
      end.epoch ?? '',
      end.number,
      count,
      Number(isReversed),
      maxFloor,
    ].map(String)
  }

  #pageOf(page: RespValue, upstreamMs: number): Page {
    const [floor = 0, number = 0, isLast = 0, , epoch = 0, newerNumber = 0] = numbersOf(page)
    const shiftMs = this.#parts.clock.monotonicMs() - upstreamMs
    const messages: Recorded[] = []
    for (const bytes of itemsOf(itemsOf(page)[3]) as readonly Uint8Array[]) {
      const view = Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length)
      const entry = readEntry(view, (atMs) => atMs + shiftMs)
      if (entry && 'payload' in entry) messages.push(entry)
    }
    return { messages, floor, older: { epoch, number }, newerNumber, isLast: isLast === 1 }
  }

  /** Caches a page if it adjoins the suffix. A detached page could not be kept current: the cache would miss its removal. */
  #takePage(load: Load, page: Page): void {
    const { channel, demand, waiter } = load
    const rule = this.#ruleOf(channel)
    if (rule === undefined) return
    // A load that was replaced after a removal must not answer its query.
    if (waiter?.unmet.has(load)) demand.take?.(page)
    const tail = this.log.read(channel.name, rule)
    const first = tail.at(0)
    const before =
      channel.completeAfter ??
      (first ? { epoch: first.epoch, number: first.number - 1 } : this.head)
    const adjoins = page.newerNumber === 0 || page.newerNumber > before.number
    const isExtended = adjoins && page.older.number < before.number
    const added = isExtended ? page.messages.filter(({ number }) => number <= before.number) : []
    const completeAfter = isExtended ? page.older : before
    channel.isLoaded = true
    channel.completeAfter = completeAfter
    // Within the suffix, the tail has tracked the floor itself.
    channel.floor = tail.floor > before.number ? tail.floor : Math.min(page.floor, before.number)
    // A follower from before the suffix must get a gap rather than a silent loss.
    this.log.prepend(channel.name, rule, Math.max(channel.floor, completeAfter.number), added)
    // The rule's limits have removed the oldest of them, so older ones would leave a hole.
    if (added.length > 0 && this.log.read(channel.name, rule).at(0) !== added[0]) {
      channel.completeAfter &&= { epoch: 0, number: 0 }
    }
  }

  #isReady({ unmet, read }: Waiter): boolean {
    return this.isAvailable && read <= this.#readsAnswered && unmet.size === 0
  }

  #update(): void {
    const wasAvailable = this.isAvailable
    this.isAvailable = this.#isOpen && this.#isInEpoch && this.#reloading.size === 0
    if (wasAvailable && !this.isAvailable) this.listener?.interrupted()
    if (wasAvailable || !this.isAvailable) return
    this.#settleSoon()
    this.listener?.resumed()
  }

  /** A waiter's command must not be completed inside another command. */
  #settleSoon(): void {
    if (!this.isAvailable || this.#loaded.size === 0 || this.#isSettleDue) return
    this.#isSettleDue = true
    const { scheduler } = this.#parts
    scheduler.enqueue('history reads', () => {
      this.#isSettleDue = false
      scheduler.forEach(this.#loaded, (waiter) => {
        if (!this.#isReady(waiter)) return
        // The log may have evicted a channel since.
        this.#verify(waiter)
        if (this.#isReady(waiter)) waiter.finish(undefined)
        else this.#readSoon()
      })
    })
  }
}
