import { namesOf } from '../acl/authorize.ts'
import type { CatalogEntry, ChannelUse } from '../acl/catalog.ts'
import type { PeerFields } from '../../foundation/base/log.ts'
import type { Request } from '../../core/resp/request.ts'
import type { PublicLimits } from './public-limits.ts'

/** Capacity of a bucket, in seconds of the rate. */
const BURST_SECONDS = 2

/** A token bucket: so many events a second, with a burst of twice as many by default. The rate may change from call to call. */
export class RateLimiter {
  #tokens: number
  #atMs: number
  readonly #burstSeconds: number

  /** @param nowMs Monotonic milliseconds. */
  constructor(perSecond: number, nowMs: number, burstSeconds = BURST_SECONDS) {
    this.#burstSeconds = burstSeconds
    this.#tokens = perSecond * burstSeconds
    this.#atMs = nowMs
  }

  /**
   * Takes tokens, which may be owed.
   *
   * @param perSecond 0 is no limit.
   * @param count How many; 0 asks only.
   * @returns Milliseconds until the next may be taken; 0 if at once.
   */
  take(perSecond: number, nowMs: number, count = 1): number {
    if (perSecond === 0) return 0
    const earned = ((nowMs - this.#atMs) / 1000) * perSecond
    this.#tokens = Math.min(perSecond * this.#burstSeconds, this.#tokens + earned) - count
    this.#atMs = nowMs
    return this.#tokens >= 0 ? 0 : (-this.#tokens / perSecond) * 1000
  }

  /** Forgets all that was taken. */
  refill(): void {
    this.#tokens = Infinity
  }
}

/** What one client may send in a second; 0 is no limit. */
export interface RateLimits {
  readonly commandsPerSecond: number
  readonly publishesPerSecond: number
  /** Names in commands that subscribe, and channels whose history a gateway has to load. */
  readonly subscriptionsPerSecond: number
  readonly inputBytesPerSecond: number
}

const EXCESSES = ['commands', 'messages', 'subscriptions', 'bytes'] as const

/** What a client sent too much of. */
type Excess = (typeof EXCESSES)[number]

/** The directive of each rate. */
export const RATE_DIRECTIVES = {
  commands: 'ws-command-rate',
  messages: 'ws-publish-rate',
  subscriptions: 'ws-subscription-rate',
  bytes: 'ws-input-rate',
} as const satisfies Record<Excess, string>

/** Production only paces a pipeline. On loopback, it may therefore exceed the rates for this long in each period without a warning. */
const PIPELINE_MS = 2_000
const PIPELINE_PERIOD_MS = 30_000

/** A command as the rates see it: its description says which of them it counts against. */
interface RatedCommand {
  readonly acl: CatalogEntry
  readonly channels: { readonly kind: ChannelUse['kind']; readonly holds?: string } | undefined
}

/** The rates of one client. */
export class ClientRates {
  /** Monotonic milliseconds since which it has been throttled without slowing down. */
  throttledSinceMs: number | undefined
  #pipelinedMs: number | undefined
  #excusedSinceMs: number | undefined
  /** A throttled client exceeds its rate with each command, and is logged once. */
  #reported: Set<Excess> | undefined
  readonly #limits: RateLimits
  readonly #publicLimits: PublicLimits | undefined
  readonly #peer: PeerFields | undefined
  readonly #commands: RateLimiter
  readonly #publishes: RateLimiter
  readonly #subscriptions: RateLimiter
  readonly #input: RateLimiter

  /**
   * @param limits May change.
   * @param publicLimits Without it, all rates are enforced and none is logged.
   */
  constructor(limits: RateLimits, nowMs: number, publicLimits?: PublicLimits, peer?: PeerFields) {
    this.#publicLimits = publicLimits
    this.#peer = peer
    this.#limits = limits
    this.#commands = new RateLimiter(limits.commandsPerSecond, nowMs)
    this.#publishes = new RateLimiter(limits.publishesPerSecond, nowMs)
    this.#subscriptions = new RateLimiter(limits.subscriptionsPerSecond, nowMs)
    this.#input = new RateLimiter(limits.inputBytesPerSecond, nowMs)
  }

  countInput(bytes: number, nowMs: number): void {
    this.#input.take(this.#limits.inputBytesPerSecond, nowMs, bytes)
  }

  /** Counts a command, whether it is executed, queued or rejected. */
  countCommand(command: RatedCommand | undefined, request: Request, nowMs: number): void {
    const limits = this.#limits
    this.#commands.take(limits.commandsPerSecond, nowMs)
    if (command?.channels?.kind === 'publish')
      this.#publishes.take(limits.publishesPerSecond, nowMs)
    if (command?.channels?.holds === undefined) return
    this.countSubscriptions(namesOf(command.acl, request).length, nowMs)
  }

  countSubscriptions(count: number, nowMs: number): void {
    this.#subscriptions.take(this.#limits.subscriptionsPerSecond, nowMs, count)
  }

  /** Notes a message that continues a pipeline. The replies pace its sender, so throttling is enough to slow it down. */
  notePipeline(nowMs: number): void {
    this.throttledSinceMs = undefined
    this.#pipelinedMs = nowMs
  }

  /** Milliseconds until no rate is exceeded; 0 if none is. */
  waitMs(nowMs: number): number {
    return Math.max(
      this.#waitMs('commands', nowMs),
      this.#waitMs('messages', nowMs),
      this.#waitMs('subscriptions', nowMs),
      this.#waitMs('bytes', nowMs),
    )
  }

  /** The rate that is exceeded longest. */
  worst(nowMs: number): Excess {
    return EXCESSES.reduce((worst, one) =>
      this.#waitMs(one, nowMs) > this.#waitMs(worst, nowMs) ? one : worst,
    )
  }

  #waitMs(of: Excess, nowMs: number): number {
    const limits = this.#limits
    if (of === 'commands') return this.#check(of, this.#commands, limits.commandsPerSecond, nowMs)
    if (of === 'messages') return this.#check(of, this.#publishes, limits.publishesPerSecond, nowMs)
    if (of === 'subscriptions') {
      return this.#check(of, this.#subscriptions, limits.subscriptionsPerSecond, nowMs)
    }
    return this.#check(of, this.#input, limits.inputBytesPerSecond, nowMs)
  }

  #check(of: Excess, bucket: RateLimiter, perSecond: number, nowMs: number): number {
    const waitMs = bucket.take(perSecond, nowMs, 0)
    const publicLimits = this.#publicLimits
    if (waitMs === 0 || publicLimits === undefined) return waitMs
    const name = RATE_DIRECTIVES[of]
    if (publicLimits.isEnforced(name)) {
      this.#reported ??= new Set()
      if (!this.#reported.has(of)) publicLimits.exceeded(name, this.#peer)
      this.#reported.add(of)
      return waitMs
    }
    if (of === 'subscriptions' || !this.#excusesPipeline(nowMs)) publicLimits.exceeded(name)
    bucket.refill()
    return 0
  }

  #excusesPipeline(nowMs: number): boolean {
    if (nowMs - (this.#pipelinedMs ?? -Infinity) > PIPELINE_MS) return false
    if (this.#excusedSinceMs === undefined || nowMs - this.#excusedSinceMs > PIPELINE_PERIOD_MS)
      this.#excusedSinceMs = nowMs
    return nowMs - this.#excusedSinceMs <= PIPELINE_MS
  }
}
