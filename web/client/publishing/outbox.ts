import { UNKNOWN_OUTCOME } from '../../../shared/protocol/error-cause.ts'
import { fullJitter } from '../../../shared/base/backoff.ts'
import type { CommandArgument } from '../../../shared/protocol/resp/command.ts'
import { RETRY_PING } from '../../../shared/protocol/retry-window.ts'
import { isUnknownOutcome } from '../../../shared/protocol/texts.ts'
import { SKIPPED } from '../../../shared/protocol/try.ts'
import type { CallOptions } from '../call-options.ts'
import type { Link } from '../connection/link.ts'
import { elapsedMs } from '../elapsed.ts'
import type { ClientTimer, Environment } from '../environment.ts'
import {
  ClosedError,
  ConnectionError,
  isTemporary,
  OverflowError,
  ReplyError,
  RespcastError,
} from '../errors.ts'
import { checksAfter } from './checks.ts'
import { Flights } from './flights.ts'
import type { Flight } from './flights.ts'
import { randomId } from './message.ts'
import type { Outgoing } from './message.ts'

const MAX_MESSAGES = 1000
const MAX_BYTES = 4 * 1024 * 1024
const DEFAULT_TIMEOUT_MS = 120_000

/** The part of the server's window in which a message is resent. The rest is for the last attempt to arrive and pass the hook. */
const USABLE_WINDOW = 0.8

/** Waits after a temporary error: the minimum, plus jitter. */
const MIN_WAIT_MS = 250
const BACKOFF = { baseMs: 500, maxMs: 10_000 }

/** The server needs several attempts to recognize a bad message, so the wait grows slowly. */
const FAILURES_PER_DOUBLING = 3

/** One token is requested for the channels of this many messages. */
const PREPARED_MESSAGES = 32

/** Timers stand still while the device sleeps, so deadlines are checked at least this often. */
const CHECK_MS = 5000

/** The settings of the client that an outbox reads. */
interface Settings {
  readonly replyTimeoutMs: number
}

/** Gets a token for a channel. Undefined if there is no need. Resolves to the error that prevents it, if any. */
type Prepare = (
  channel: Uint8Array,
  wasDenied?: boolean,
) => Promise<ReplyError | undefined> | undefined

/**
 * The messages that are published with `retry`. They are pipelined, and each names the previous one. The server skips the successors of a
 * message that fails, so a failure cannot reorder them.
 *
 * A message whose outcome is unknown is resent only with its id, and only while the server remembers ids.
 */
export class Outbox {
  readonly #environment: Environment
  readonly #settings: Settings
  readonly #online: () => Link | undefined
  readonly #prepare: Prepare | undefined
  readonly #messages = new Set<Outgoing>()
  #bytes = 0
  /** The link of the last command. */
  #used: Link | undefined
  readonly #flights: Flights
  /** Failures in a row, also of earlier messages. */
  #failures = 0
  #notBeforeMs = 0
  /** The checks that follow the last failure. */
  #checks: ReturnType<typeof checksAfter> | undefined
  #wasSkipped = false
  #timer: ClientTimer | undefined

  constructor(
    environment: Environment,
    settings: Settings,
    online: () => Link | undefined,
    prepare?: Prepare,
  ) {
    this.#prepare = prepare
    this.#environment = environment
    this.#settings = settings
    this.#online = online
    this.#flights = new Flights(() => this.#nowMs + settings.replyTimeoutMs)
  }

  get messages(): Outgoing[] {
    return [...this.#messages]
  }

  /**
   * Queues a message for the next {@link Outbox.advance}.
   *
   * @returns The number of receivers.
   * @throws {RespcastError} With `mayBePublished`.
   */
  add(
    channel: Uint8Array,
    payload: Uint8Array,
    { signal, timeoutMs = DEFAULT_TIMEOUT_MS }: CallOptions = {},
  ): Promise<number> {
    return new Promise((resolve, reject) => {
      const bytes = channel.length + payload.length
      const abort = (): void => {
        const error = new ClosedError('ERR_CLOSED', 'The publish was aborted')
        message.settle(Object.assign(error, { cause: signal?.reason as unknown }))
        this.advance()
      }
      const limitMs = this.#nowMs + timeoutMs
      const message: Outgoing = {
        id: randomId(() => this.#environment.random()),
        channel,
        payload,
        limitMs,
        deadlineMs: limitMs,
        mayBePublished: false,
        settle: (result) => {
          if (!this.#messages.delete(message)) return
          this.#bytes -= bytes
          signal?.removeEventListener('abort', abort)
          if (typeof result === 'number') return resolve(result)
          const mayBePublished = message.mayBePublished || message.isInFlight === true
          reject(Object.assign(result, { mayBePublished }, mayBePublished && UNKNOWN_OUTCOME))
        },
      }
      this.#messages.add(message)
      this.#bytes += bytes
      signal?.addEventListener('abort', abort)
      if (signal?.aborted) abort()
      else if (this.#messages.size > MAX_MESSAGES || this.#bytes > MAX_BYTES) {
        const text = `The send queue is limited to ${MAX_MESSAGES} messages and ${MAX_BYTES} bytes`
        message.settle(new OverflowError('ERR_OVERFLOW', text))
      }
    })
  }

  /** Rejects every message. */
  drop(errorOf: () => RespcastError): void {
    for (const message of this.#messages) message.settle(errorOf())
    this.#failures = this.#notBeforeMs = 0
    this.#timer?.cancel()
  }

  /** Does whatever is due. Call it when the connection or its user may have changed. */
  advance(): void {
    const link = this.#online()
    const flights = this.#flights
    if (this.#messages.size === 0 || link !== this.#used) flights.reset()
    if (this.#messages.size === 0) return this.#timer?.cancel()
    // The wait was for a server that may be gone, and the reconnect had its own.
    if (link && link !== this.#used) this.#failures = this.#notBeforeMs = 0
    const nowMs = this.#nowMs
    for (const flight of flights.overdue(nowMs)) {
      const text = `No reply within ${this.#settings.replyTimeoutMs} ms`
      this.#failed(flight, new ConnectionError('ERR_TIMEOUT', text))
    }
    for (const message of this.#messages) {
      if (message.deadlineMs > nowMs) continue
      const why = message.failure ? `: ${message.failure.message}` : ''
      message.settle(new ConnectionError('ERR_TIMEOUT', `The publish timed out${why}`))
    }
    if (link?.isEnded === false) this.#fill(link, nowMs)
    this.#arm(nowMs)
  }

  get #nowMs(): number {
    return elapsedMs(this.#environment.clock)
  }

  #arm(nowMs: number): void {
    this.#timer?.cancel()
    if (this.#messages.size === 0) return
    const dueMs = Math.min(
      nowMs + CHECK_MS,
      this.#flights.deadlineMs,
      this.#notBeforeMs > nowMs ? this.#notBeforeMs : Infinity,
      ...Array.from(this.#messages, ({ deadlineMs }) => deadlineMs),
    )
    this.#timer = this.#environment.clock.after(Math.ceil(dueMs - nowMs), () => this.advance())
  }

  /** Sends the next messages while there is room in the pipeline. */
  #fill(link: Link, nowMs: number): void {
    const flights = this.#flights
    if (!flights.last) this.#check(link)
    for (const message of this.#messages) {
      if (message.isInFlight) continue
      if (nowMs < this.#notBeforeMs || !flights.hasRoomFor(message, link.pipeline)) break
      this.#attempt(link, message)
      // Nothing overtakes a message that has to wait.
      if (!message.isInFlight && this.#messages.has(message)) break
    }
    if (!flights.last?.isToken) return
    const waiting = [...this.#messages].filter(({ isInFlight }) => !isInFlight)
    for (const next of waiting.slice(0, PREPARED_MESSAGES))
      next.token ??= this.#prepare?.(next.channel)
  }

  /** Checks follow a failure at once. After the wait, a hook that has recovered would store the later message first. */
  #check(link: Link): void {
    if (link !== this.#used || link.isLoggingIn) this.#checks = undefined
    const next = this.#checks?.next(this.#wasSkipped).value
    if (next) this.#send(link, ['XCHECK', next.id, next.channel, next.payload], { checked: next })
  }

  #checked(message: Outgoing, result: number | RespcastError): void {
    this.#wasSkipped = result === 0
    if (result === 1) {
      message.isChecked = true
      this.#checks = undefined
      this.#failures = this.#notBeforeMs = 0
    } else if (result instanceof ReplyError && result.prefix === 'REJECTED') message.settle(result)
  }

  /** Sends a message or the commands that must precede it, or rejects the message. */
  #attempt(link: Link, message: Outgoing): void {
    const { isProbed } = link
    if (!isProbed) this.#send(link, ['PING', RETRY_PING])
    // The reply follows that of AUTH, and so the name of the user.
    else if (link.isLoggingIn) return this.#send(link, ['PING'])
    const { id, channel, payload } = message
    message.token ??= this.#prepare?.(channel)
    if (message.token) return void this.#awaitToken(message)
    if (!isProbed) return
    const previous = this.#flights.last?.message
    const nowMs = this.#nowMs
    const endMs = (message.firstSentMs ?? nowMs) + link.retryWindowMs * USABLE_WINDOW
    if (endMs > nowMs) {
      message.firstSentMs ??= nowMs
      message.deadlineMs = Math.min(message.deadlineMs, endMs)
      const after = previous ? ['AFTER', previous.id] : []
      this.#send(link, ['XPUBLISH', id, ...after, channel, payload], { message, hasId: true })
    } else if (message.mayBePublished) {
      const text = 'The outcome is unknown, and this server would not recognize a repeat'
      message.settle(new ConnectionError('ERR_LOST', text))
    } else if (!previous) {
      this.#send(link, ['PUBLISH', channel, payload], { message })
    }
  }

  async #awaitToken(message: Outgoing): Promise<void> {
    const flight = { isToken: true }
    this.#flights.add(flight)
    const error = await message.token
    message.token = undefined
    if (error && isTemporary(error)) {
      for (const one of this.#messages) one.token = undefined
      message.failure = error
      this.#failed(flight, error)
    } else {
      this.#flights.delete(flight)
      if (error) message.settle(error)
    }
    this.advance()
  }

  #send(link: Link, args: readonly CommandArgument[], flight: Flight = {}): void {
    this.#flights.add(flight)
    this.#used = link
    try {
      // Not `call`: a reply must take effect before a notice of another user that follows it.
      link.request(args, (result) => {
        if (result instanceof RespcastError) this.#failed(flight, result, link)
        else this.#succeeded(flight, Number(result), link)
        this.advance()
      })
    } catch (error) {
      // Nothing was sent.
      const failure =
        error instanceof RespcastError ? error : new ConnectionError('ERR_LOST', String(error))
      this.#flights.delete(flight)
      const [first] = this.#messages
      const message = flight.message ?? flight.checked ?? first
      message?.settle(failure)
    }
  }

  /** Also takes a reply that comes after its timeout. */
  #succeeded(flight: Flight, receivers: number, link: Link): void {
    this.#flights.answered(flight, true)
    if (flight.checked) return this.#checked(flight.checked, receivers)
    if (!flight.message) link.isProbed = true
    else this.#failures = this.#notBeforeMs = 0
    flight.message?.settle(receivers)
  }

  /** @param link Undefined after a timeout. */
  #failed(flight: Flight, error: RespcastError, link?: Link): void {
    if (!this.#flights.answered(flight, false)) return
    const { message, checked } = flight
    if (checked) return this.#checked(checked, error)
    if (message && error.prefix === SKIPPED) return skipped(message)
    const isReply = error instanceof ReplyError
    const isUnknown = !isReply || isUnknownOutcome(error.message)
    const isPermanent = isReply && !isUnknown && !isTemporary(error)
    if (message) {
      message.failure = error
      // The next attempt waits for that token.
      if (error.prefix === 'NOPERM' && this.#prepare?.(message.channel, true)) return
      message.mayBePublished ||= isUnknown
      // Over HTTP, each response may come from another gateway and report another window.
      const isRemembered = flight.hasId && link?.retryWindowMs !== 0
      if (isPermanent || (isUnknown && !isRemembered)) message.settle(error)
      if (isPermanent) this.#failures = 0
      if (isRemembered && !isUnknown && error.prefix === 'TRYAGAIN' && this.#messages.has(message))
        this.#checks = checksAfter(this.#messages, this.#failures + 1)
      // XPUBLISH may have been disabled since the probe.
      if (link && flight.hasId && error.prefix === 'ERR') link.isProbed = false
    } else if (link && isPermanent) {
      // The user may not PING, so the window stays 0.
      link.isProbed = true
    }
    // A reconnect has its own backoff.
    if (isPermanent || error.code === 'ERR_LOST') return
    // A pipeline that times out is one failure.
    if (this.#nowMs < this.#notBeforeMs) return
    const doublings = Math.floor(this.#failures++ / FAILURES_PER_DOUBLING)
    const jitterMs = fullJitter(doublings, BACKOFF, () => this.#environment.random())
    this.#notBeforeMs = this.#nowMs + MIN_WAIT_MS + jitterMs
  }
}

/** Being skipped is not an attempt, so it does not start the time in which a message may be resent. */
function skipped(message: Outgoing): void {
  if (message.failure) return
  message.firstSentMs = undefined
  message.deadlineMs = message.limitMs
}
