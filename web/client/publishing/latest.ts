import { byteString } from '../../../shared/base/bytes.ts'
import { PUBLIC_INPUT_MB, PUBLIC_PUBLISH_RATE } from '../../../shared/protocol/public-rates.ts'
import { RETRY_PING } from '../../../shared/protocol/retry-window.ts'
import { inTime, type CallOptions } from '../call-options.ts'
import type { Link } from '../connection/link.ts'
import { elapsedMs } from '../elapsed.ts'
import type { ClientClock, ClientTimer } from '../environment.ts'
import {
  ConnectionError,
  isTemporary,
  OverflowError,
  ReplyError,
  type RespcastError,
} from '../errors.ts'

/** The public limits for each second. They also apply where the server has none, so that development predicts production. */
const MAX_MESSAGES = PUBLIC_PUBLISH_RATE
const MAX_BYTES = PUBLIC_INPUT_MB * 1_000_000
const USED_SHARE = 0.8

/** Unused time that may be made up for, so that late timers and pairs of events cost nothing. */
const BURST_MS = 50

/** Other messages count against the rate, but delay these by at most this long. */
const MAX_DEBT_MS = 1000

const MAX_IN_FLIGHT = 8

/**
 * Once in each period, sending pauses until a queue has drained. That shows the true round trip, and ends the throttling of tabs that share
 * a connection before the server closes it. By the wall clock, all tabs pause together.
 */
const DRAIN_PERIOD_MS = 3000
const MAX_DRAIN_MS = 300

const RETRY_MS = 1000
const MAX_KEYS = 1000

interface Latest {
  readonly key: string
  readonly channel: Uint8Array
  readonly payload: Uint8Array
  isInFlight?: boolean
  /** An ordinary message follows it on its channel, so it does not wait for the rate. */
  isUrgent?: boolean
  resolve(receivers: number): void
  reject(error: unknown): void
}

type Send = (channel: Uint8Array, payload: Uint8Array) => Promise<number>

/** Paces the messages with `latest`. They have no ids, which would fill the upstream, so the last one may arrive twice. */
export class LatestQueue {
  readonly #clock: ClientClock
  readonly #online: () => Link | undefined
  readonly #send: Send
  /** The newest message of each channel and event until its reply, in the order of their turns. */
  readonly #newest = new Map<string, Latest>()
  #link: Link | undefined
  #inFlight = 0
  #dueMs = -Infinity
  /** The shortest of this period. */
  #roundTripMs = Infinity
  #period = 0
  #timer: ClientTimer | undefined

  constructor(clock: ClientClock, online: () => Link | undefined, send: Send) {
    this.#clock = clock
    this.#online = online
    this.#send = send
  }

  /** Queues a message for the next {@link LatestQueue.advance}. @returns The number of receivers, or 0 if it was replaced. */
  async add(
    channel: Uint8Array,
    event: string,
    payload: Uint8Array,
    { signal, timeoutMs = Infinity }: CallOptions,
  ): Promise<number> {
    if (signal?.aborted) throw signal.reason
    const key = JSON.stringify([byteString(channel), event])
    const older = this.#newest.get(key)
    if (!older && this.#newest.size >= MAX_KEYS)
      throw new OverflowError('ERR_OVERFLOW', `latest is limited to ${MAX_KEYS} waiting messages`)
    if (older?.isInFlight) this.#newest.delete(key)
    else older?.resolve(0)
    let message: Latest
    const result = new Promise<number>((resolve, reject) => {
      message = { key, channel, payload, resolve, reject }
      this.#newest.set(key, message)
    })
    return inTime(result, this.#clock, signal, timeoutMs).finally(() => {
      if (this.#newest.get(key) === message) this.#newest.delete(key)
    })
  }

  /** Sends a channel's waiting messages ahead of an ordinary one, so that the end of a drag follows its last position. */
  precede(channel: Uint8Array, payload: Uint8Array): void {
    const name = byteString(channel)
    if (this.#dueMs - this.#nowMs < MAX_DEBT_MS / 2)
      for (const each of this.#newest.values()) each.isUrgent ||= byteString(each.channel) === name
    this.advance()
    this.#charge(payload)
  }

  drop(errorOf: () => RespcastError): void {
    for (const message of this.#newest.values()) message.reject(errorOf())
    this.#newest.clear()
    this.#timer?.cancel()
  }

  /** Sends the messages that are due. */
  advance(): void {
    this.#timer?.cancel()
    const link = this.#online()
    if (!link || link.isEnded || this.#newest.size === 0) return
    if (link !== this.#link) {
      this.#link = link
      this.#roundTripMs = Infinity
      // The answer has the server's rate.
      if (!link.isProbed) link.call(['PING', RETRY_PING]).catch(() => undefined)
    }
    // A sent message cannot be replaced, so more than fill a round trip would only wait behind a slow network or hook.
    const filling = Math.ceil(this.#roundTripMs / this.#intervalMs) || 1
    const window = Math.min(filling, MAX_IN_FLIGHT, link.pipeline.messages)
    let waitMs = 0
    for (const message of this.#newest.values()) {
      if (message.isInFlight) continue
      const hasRoom = this.#inFlight < window
      // During a login, the message could run as another user.
      if (link.isLoggingIn) waitMs = BURST_MS
      else if (message.isUrgent || (hasRoom && this.#dueMs <= this.#nowMs)) void this.#run(message)
      else if (hasRoom) waitMs = Math.max(1, Math.ceil(this.#dueMs - this.#nowMs))
    }
    if (waitMs > 0) this.#timer = this.#clock.after(waitMs, () => this.advance())
  }

  get #nowMs(): number {
    return elapsedMs(this.#clock)
  }

  async #run(message: Latest): Promise<void> {
    const sentMs = this.#nowMs
    message.isInFlight = true
    this.#inFlight++
    this.#charge(message.payload)
    try {
      message.resolve(await this.#send(message.channel, message.payload))
      this.#measured(this.#nowMs - sentMs)
    } catch (error) {
      if (error instanceof ReplyError ? isTemporary(error) : error instanceof ConnectionError) {
        message.isInFlight = message.isUrgent = false
        if (this.#newest.get(message.key) !== message) message.resolve(0)
        this.#pause(error instanceof ReplyError ? RETRY_MS : BURST_MS)
      } else message.reject(error)
    }
    this.#inFlight--
    this.advance()
  }

  #measured(tookMs: number): void {
    const period = Math.floor(this.#clock.wallMs() / DRAIN_PERIOD_MS)
    this.#roundTripMs = Math.min(tookMs, this.#roundTripMs)
    if (period === this.#period) return
    this.#period = period
    this.#pause(Math.min(2 * (tookMs - this.#roundTripMs), MAX_DRAIN_MS))
    this.#roundTripMs = tookMs
  }

  /** A pipeline is half a second of the server's rate. One of a single message says nothing about it. */
  get #intervalMs(): number {
    const { messages = 1 } = this.#link?.pipeline ?? {}
    return 1000 / USED_SHARE / Math.min(messages > 1 ? 2 * messages : Infinity, MAX_MESSAGES)
  }

  #charge({ length }: Uint8Array): void {
    const costMs = Math.max(this.#intervalMs, (1000 * length) / MAX_BYTES / USED_SHARE)
    const nowMs = this.#nowMs
    this.#dueMs = Math.min(Math.max(this.#dueMs, nowMs - BURST_MS) + costMs, nowMs + MAX_DEBT_MS)
  }

  #pause(ms: number): void {
    this.#dueMs = Math.max(this.#dueMs, this.#nowMs + ms)
  }
}
