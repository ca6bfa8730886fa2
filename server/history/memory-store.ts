import type { Position } from '../../shared/protocol/position.ts'
import type { Clock, Timer } from '../foundation/base/clock.ts'
import type { PeerLog } from '../foundation/base/log.ts'
import type { Scheduler } from '../foundation/base/scheduler.ts'
import { addTo, deleteFrom } from '../foundation/base/set-map.ts'
import type { Broker } from '../fleet/broker/broker.ts'
import type { HistoryRule } from '../foundation/config/history-rules.ts'
import type { Settings } from '../foundation/config/settings.ts'
import { byteStringOf } from '../core/delivery/segment.ts'
import type { Message } from '../core/pubsub/registry.ts'
import { expireEverySecond, HistoryLog } from './log.ts'
import { HistoryRules, logEvicted, logTooLarge } from './rules.ts'
import type { ChannelPage, HistoryStore, StoreListener } from './store.ts'
import type { Recorded } from './tail.ts'

interface MemoryStoreParts {
  readonly broker: Pick<Broker, 'record'>
  readonly clock: Clock
  readonly config: Settings
  readonly peerLog: PeerLog
  readonly scheduler: Scheduler
}

/** The history of a standalone server. Each start begins a new epoch, unless a snapshot replaces the head and the log. */
export class MemoryHistoryStore implements HistoryStore {
  readonly rules: HistoryRules
  log: HistoryLog
  recordedCount = 0
  readonly isAvailable = true
  readonly problems = []
  readonly receivedCount = 0
  readonly shared = undefined
  head: Position
  readonly #parts: MemoryStoreParts
  readonly #retained = new Map<string, Set<symbol>>()
  #listener: StoreListener | undefined
  #timer: Timer | undefined

  constructor(parts: MemoryStoreParts) {
    const { broker, clock, config } = parts
    this.#parts = parts
    this.rules = HistoryRules.of(config)
    this.log = new HistoryLog(clock, config.memory('history-max-memory'))
    this.head = { epoch: Math.floor(clock.wallMs()), number: 0 }
    if (this.rules.all.length > 0) broker.record((message) => this.#record(message))
  }

  start(): void {
    if (this.rules.all.length === 0) return
    const { clock, peerLog, scheduler } = this.#parts
    // A follower's position advances with the head, but that of a blocked XREAD does not.
    this.log.isInUse = (channel) => this.#retained.has(channel)
    this.log.onEviction = ({ newest, rule }) => {
      if (newest) logEvicted(peerLog, rule, clock.monotonicMs() - newest.atMs)
    }
    this.#timer = expireEverySecond(clock, scheduler, () => this.log)
  }

  stop(): Promise<void> {
    this.#timer?.cancel()
    return Promise.resolve()
  }

  listen(listener: StoreListener): void {
    this.#listener = listener
  }

  want(): undefined {
    return undefined
  }

  wouldSubscribe(): boolean {
    return false
  }

  retain(channels: readonly string[]): () => void {
    const holder = Symbol()
    for (const channel of channels) addTo(this.#retained, channel, holder)
    return () => {
      for (const channel of channels) deleteFrom(this.#retained, channel, holder)
    }
  }

  trim(channel: string, rule: HistoryRule): number {
    const count = this.log.trim(channel, rule)
    this.#listener?.removed(channel, 'all')
    return count
  }

  delete(channel: string, positions: readonly Position[], rule: HistoryRule): number {
    const tail = this.log.read(channel, rule)
    const numbers = new Set<number>()
    for (const { epoch, number } of positions) {
      const message = tail.find(number)
      if (message && (epoch === message.epoch || epoch === this.head.epoch)) numbers.add(number)
    }
    this.log.remove(channel, numbers)
    this.#listener?.removed(channel, numbers)
    return numbers.size
  }

  scan(cursor: string, count: number): ChannelPage {
    const { next, channels } = this.log.scan(Number(cursor), count)
    return { cursor: `${next}`, channels }
  }

  #record({ space, key, payload, sender }: Message): number {
    const rule = space === 'channel' ? this.rules.match(key) : undefined
    if (rule === undefined) return 0
    const position = { epoch: this.head.epoch, number: this.head.number + 1 }
    let followers = 0
    if (payload.length > rule.bytes) {
      logTooLarge(this.#parts.peerLog, rule, payload.length)
      this.#listener?.skipped(key, position)
      this.log.skip(key, rule, position.number)
    } else {
      const message: Recorded = {
        epoch: position.epoch,
        number: position.number,
        payload: byteStringOf(payload),
        sender: rule.hasSender ? sender : undefined,
        atMs: this.#parts.clock.monotonicMs(),
        timeMs: Math.floor(this.#parts.clock.wallMs()),
      }
      followers = this.#listener?.recorded(key, message) ?? 0
      this.log.append(key, rule, message)
    }
    this.head = position
    this.recordedCount++
    return followers
  }
}
