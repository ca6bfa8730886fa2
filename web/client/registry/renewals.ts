import { fullJitter } from '../../../shared/backoff.ts'
import { utf8Text } from '../../../shared/bytes.ts'
import type { Link } from '../connection/link.ts'
import type { TokenSource } from '../connection/token-source.ts'
import type { Emitter } from '../emitter.ts'
import type { ClientTimer, Environment } from '../environment.ts'
import { ConnectionError, ReplyError, SignedOutError } from '../errors.ts'
import { verdictOf } from '../verdict.ts'

/** Channels that need a token within this time share one request. Milliseconds. */
const WINDOW_MS = 20

/** Further new channels get a token unchecked, because the server limits the rate of commands. */
const MAX_CHECKS = 32

/** Waits before another request, for channels that are still without an answer. */
const RETRY = { baseMs: 500, maxMs: 10_000 }

/** A token also has this many of the channels that the page last published to. */
const MAX_PUBLISHED = 32

/** The code of a channel that did not fit into the token. */
export const TOO_MANY = 'TOOMANY'

/** Why there is no token for a channel. Undefined: there is one, which may or may not grant it. */
type Obstacle = ReplyError | undefined

interface RenewalsHost {
  isOnline(): boolean
  tokens(): TokenSource
  /** Logs in with a token for the current channels. */
  renew(): Promise<void>
}

/** The token requests of `askWhenDenied` and `authorize`. */
export class Renewals {
  readonly #environment: Environment
  readonly #events: Emitter
  readonly #host: RenewalsHost
  /** The newest request, until it has ended. */
  #current: Promise<Obstacle> | undefined
  /** The provider has not been called for it yet. */
  #isCollecting = false
  /** `TOKEN WHY` commands in flight. */
  #checks = 0
  /** Each reports whether its owner still needs another request. */
  readonly #waiting = new Map<object, () => boolean>()
  #retry: ClientTimer | undefined
  /** The channels that the page has published to, oldest first, with the request that such a message waits for. */
  readonly #published = new Map<string, Promise<Obstacle> | undefined>()

  constructor(environment: Environment, events: Emitter, host: RenewalsHost) {
    this.#environment = environment
    this.#events = events
    this.#host = host
  }

  get published(): string[] {
    return [...this.#published.keys()]
  }

  /** The number of token requests so far. */
  get requests(): number {
    return this.#host.tokens().requests
  }

  /** Reports whether the connection's token may predate a channel. */
  isDoubtful(channel: Uint8Array): boolean {
    return this.#current !== undefined || !this.#host.tokens().wasAskedFor(utf8Text(channel))
  }

  /** Reports whether the token in use was requested for a channel, and later than so many {@link requests}. */
  isAnswered(channel: Uint8Array, after = 0): boolean {
    const { number, channels } = this.#host.tokens().answer
    return number > after && channels.has(utf8Text(channel))
  }

  /** Reports whether a channel is declared without history. */
  isPlain(channel: Uint8Array): boolean {
    const segments = utf8Text(channel).split(':')
    const matches = (family: readonly string[]): boolean =>
      family.length === segments.length &&
      family.every((part, at) => part === '*' || part === segments[at])
    return this.#host.tokens().answer.plain?.some(matches) ?? false
  }

  /** The reason that the token in use gives for lacking a channel. */
  obstacleOf(channel: Uint8Array): Obstacle {
    const name = utf8Text(channel)
    const { retry, limit } = this.#host.tokens().answer
    if (this.#isOverLimit(name))
      return replyError(
        TOO_MANY,
        `the page wants more than the ${limit} channels that fit into its token`,
      )
    return retry?.has(name)
      ? replyError('TRYAGAIN', 'the token route could not check this channel')
      : undefined
  }

  /**
   * Gets a token for a channel unless the current one grants it. The server logs and counts a denied subscription, but not `TOKEN WHY`.
   *
   * @returns True if a token was requested for the channel.
   */
  async prepare(link: Link, command: string, channel: Uint8Array): Promise<boolean | ReplyError> {
    try {
      if (++this.#checks <= MAX_CHECKS) {
        if (verdictOf(await link.call(['TOKEN', 'WHY', command, channel])) === 'ok') return false
      }
    } catch (error) {
      if (error instanceof ConnectionError) return false
    } finally {
      this.#checks--
    }
    const obstacle = this.isDoubtful(channel) ? await this.request(channel) : undefined
    return obstacle ?? true
  }

  /** Has the token requested for a channel that the page publishes to. @returns Undefined if the message need not wait. */
  preparePublish(channel: Uint8Array): Promise<Obstacle> | undefined {
    const name = utf8Text(channel)
    const published = this.#published
    let request = published.get(name)
    published.delete(name)
    for (const [oldest, isWaiting] of published)
      if (published.size >= MAX_PUBLISHED && !isWaiting) published.delete(oldest)
    const isKnown = this.isAnswered(channel) && !this.#host.tokens().answer.retry?.has(name)
    if (!request && !isKnown && this.#host.isOnline()) {
      request = this.request(channel).then((obstacle) => {
        if (published.has(name)) published.set(name, undefined)
        return obstacle ?? this.obstacleOf(channel)
      })
    }
    published.set(name, request)
    return request
  }

  /** Logs in with a token that was requested for a channel. */
  request(channel: Uint8Array): Promise<Obstacle> {
    const isIncluded = this.#isCollecting || this.#host.tokens().wasAskedFor(utf8Text(channel))
    return (isIncluded && this.#current) || this.#start()
  }

  /** Repeats the request with backoff while `isWaiting` holds, or until the connection ends. */
  retryWhile(owner: object, isWaiting: () => boolean): void {
    this.#waiting.set(owner, isWaiting)
    if (!this.#retry) this.#retryLater(0)
  }

  /** A channel is no longer wanted, which may make room for one that did not fit. */
  released(): void {
    const tokens = this.#host.tokens()
    if (tokens.answer.limit === undefined || !this.#host.isOnline()) return
    this.retryWhile(this, () =>
      tokens
        .wanted()
        .slice(0, tokens.answer.limit)
        .some((name) => this.#isOverLimit(name)),
    )
  }

  /** The connection has ended. The next one asks for all channels again. */
  stop(): void {
    this.#retry?.cancel()
    this.#retry = undefined
    this.#waiting.clear()
  }

  #isOverLimit(name: string): boolean {
    const { channels, limit = Infinity } = this.#host.tokens().answer
    return (channels.get(name) ?? -1) >= limit
  }

  get #isNeeded(): boolean {
    for (const [owner, isWaiting] of this.#waiting) if (!isWaiting()) this.#waiting.delete(owner)
    return this.#waiting.size > 0
  }

  #retryLater(attempt: number): void {
    const environment = this.#environment
    const waitMs = fullJitter(attempt, RETRY, () => environment.random())
    const retry = async (): Promise<void> => {
      if (this.#isNeeded) await (this.#current ?? this.#start())
      if (this.#retry !== timer) return
      this.#retry = undefined
      if (this.#isNeeded) this.#retryLater(attempt + 1)
    }
    const timer = environment.clock.after(waitMs, () => void retry())
    this.#retry = timer
  }

  #start(): Promise<Obstacle> {
    const request: Promise<Obstacle> = this.#run().finally(() => {
      if (this.#current === request) this.#current = undefined
    })
    return (this.#current = request)
  }

  async #run(): Promise<Obstacle> {
    const before = this.#current
    this.#isCollecting = true
    await new Promise<void>((resolve) => this.#environment.clock.after(WINDOW_MS, resolve))
    await before
    this.#isCollecting = false
    try {
      if (this.#host.isOnline()) await this.#host.renew()
      return undefined
    } catch (error) {
      if (this.#host.isOnline()) this.#events.failed(error)
      if (error instanceof ReplyError) return error
      if (error instanceof SignedOutError) return replyError('NOPERM', 'the user is signed out')
      return replyError('TRYAGAIN', 'the token request failed')
    }
  }
}

function replyError(code: string, text: string): ReplyError {
  return new ReplyError('ERR_REPLY', `${code} ${text}`, code)
}
