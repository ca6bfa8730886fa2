import { encodeUndeclared, eventFor, type EmitOptions } from '../../server/backend/emit.ts'
import type { NameHint, NameIn } from '../../shared/protocol/channel-types.ts'
import {
  isNamedEvent,
  type EmitArguments,
  type EventsIn,
} from '../../shared/protocol/named-events.ts'
import { parseJsonObject } from '../../shared/token/text.ts'
import { bytesIn, byteString, utf8Bytes, utf8Text, wellFormed } from '../../shared/base/bytes.ts'
import { closeReason } from '../../shared/protocol/close-codes.ts'
import { compileGlob, type Glob } from '../../shared/base/glob.ts'
import { formatPosition } from '../../shared/protocol/position.ts'
import type { PublishHook } from '../../shared/protocol/hook/publish-hook.ts'
import type { CommandArgument } from '../../shared/protocol/resp/command.ts'
// From the entry point, so that an application's declarations can name it.
import type { WebSocketConstructor } from '../client/index.ts'
import type { SubscriptionKind } from '../client/types.ts'
import { checkNumbers } from '../client/number-options.ts'
import { TestHistory, type TestHistoryRule } from './test-history.ts'
import { TestHooks } from './test-hooks.ts'
import { TestIds } from './test-ids.ts'
import { TestPresence } from './test-presence.ts'
import { TestSocket } from './test-socket.ts'
import { TestSession } from './test-session.ts'

/** A message that a client has published. */
export interface PublishedMessage {
  readonly channel: string
  readonly payload: Uint8Array
  /** The payload read as UTF-8. */
  text(): string
}

/** A named event that a client has sent. */
export interface EmittedEvent {
  readonly channel: string
  readonly event: string
  readonly data: unknown
}

type TestEmitOptions = Pick<EmitOptions, 'except'> & { readonly sender?: string }

/** Options of a {@link TestServer}. */
export interface TestServerOptions {
  /**
   * Judges a login. Default: users are who they say, everybody else is `jwt:test`.
   *
   * @param secret The token, or the password; undefined where a cookie would log in.
   * @param user Undefined with a token or a cookie.
   * @returns The ACL user, or undefined: the login is refused.
   */
  readonly login?: (secret: string | undefined, user: string | undefined) => string | undefined
  /** Life of a token, in milliseconds. Default: one hour. */
  readonly tokenMs?: number
  /** History rules by glob; the first match applies. Messages never expire and are never conflated. */
  readonly history?: Readonly<Record<string, TestHistoryRule>>
  /** Globs of the channels that have presence. There is no grace period, and no room is too large to list. */
  readonly presence?: readonly string[]
  /** Returns the `info` of a member or a publisher, as the claim `respcast.info` would give it. */
  readonly info?: (user: string) => unknown
}

/**
 * A Respcast server in memory, for tests of what uses the client: no network, no process, and no timer but for `ttlMs` and hooks. It knows subscriptions,
 * publishing, hooks, history, presence, logins, denials, closes and gaps, as RESP3 in WebSocket messages; it has no permissions but {@link deny}.
 *
 * Whatever it sends arrives in a microtask: `await client.publish(...)` or `await subscription.ready` is all the waiting there is.
 *
 * @example
 * const server = new TestServer()
 * const client = connect('ws://test/ws', { token: 'any', WebSocket: server.WebSocket })
 * const subscription = client.subscribe('news', show)
 * await subscription.ready
 * server.publish('news', 'hello')
 */
export class TestServer<Channels extends object = Record<string, unknown>> {
  /** The messages that clients have published, the oldest first. */
  readonly published: PublishedMessage[] = []
  /** Pass it to `connect`. */
  readonly WebSocket: WebSocketConstructor
  readonly #options: TestServerOptions
  readonly #sessions = new Set<TestSession>()
  readonly #denied = new Map<string, { readonly glob: Glob; readonly message: string }>()
  readonly #history: TestHistory
  readonly #presence: TestPresence
  readonly #hooks = new TestHooks((user) => this.#options.info?.(user))
  readonly #ids = new TestIds()
  #repliesToLose = 0
  #events = 0
  #isUp = true

  constructor(options: TestServerOptions = {}) {
    checkNumbers(options, 'tokenMs')
    this.#options = options
    this.#history = new TestHistory(options.history)
    this.#presence = new TestPresence(
      options.presence ?? [],
      (channel) => [...this.#sessions].flatMap((session) => session.memberOf(channel) ?? []),
      (user) => options.info?.(user),
    )
    const open = (socket: TestSocket): void => this.#open(socket)
    this.WebSocket = class extends TestSocket {
      constructor(url: string, protocols: string[]) {
        super(url, protocols)
        queueMicrotask(() => open(this))
      }
    }
  }

  /** The users that are logged in, one for each connection. */
  get users(): string[] {
    return [...this.#sessions].flatMap(({ user }) => (user === undefined ? [] : [user]))
  }

  /** The named events that clients have sent, the oldest first. */
  get emitted(): EmittedEvent[] {
    return this.published.flatMap(({ channel, payload }) => {
      const message = parseJsonObject(utf8Text(payload))
      return isNamedEvent(message) ? { channel, event: message.event, data: message.data } : []
    })
  }

  /** The newest position of the history. */
  get position(): string {
    return formatPosition(this.#history.head)
  }

  /** Erases the history of a channel, as `XTRIM` does: a client that resumes across it gets a gap. */
  trim(channel: string): void {
    this.#history.trim(byteString(bytesOf(channel, 'channel')), 0)
  }

  /** The users that are members of a channel with a presence rule. */
  members(channel: string): string[] {
    return this.#presence.members(byteString(bytesOf(channel, 'channel')))
  }

  /** The number of subscriptions that would get a message of a channel. */
  subscribers(channel: string): number {
    const key = byteString(bytesOf(channel, 'channel'))
    return [...this.#sessions].reduce((sum, session) => sum + session.countOf(key), 0)
  }

  /**
   * Publishes.
   *
   * @param options `sender`: the user that it comes from, under a history rule with `sender`.
   * @returns The number of subscriptions that got it.
   */
  publish(
    channel: CommandArgument,
    payload: CommandArgument,
    options?: { readonly sender?: string },
  ): number {
    return this.#deliver(
      'channel',
      bytesOf(channel, 'channel'),
      bytesOf(payload, 'payload'),
      options?.sender,
    )
  }

  /** Sends a named event, as a backend's `emit` does, but runs no schema. @returns The number of subscriptions that got it. */
  emit<Name extends NameIn<Channels>, Event extends keyof EventsIn<Channels, Name> & string>(
    channels: Name | readonly Name[] | NameHint<Channels>,
    event: Event,
    ...args: EmitArguments<EventsIn<Channels, Name>, Event, TestEmitOptions>
  ): number
  emit(names: unknown, event: string, data?: unknown, options: TestEmitOptions = {}): number {
    const { channels, message } = eventFor(names, event, data, {
      except: options.except,
      id: String(++this.#events),
    })
    const [payload = ''] = encodeUndeclared(channels, message)
    return channels.reduce((sum, channel) => sum + this.publish(channel, payload, options), 0)
  }

  /** Publishes to a shard channel. @returns The number of subscriptions that got it. */
  spublish(channel: CommandArgument, payload: CommandArgument): number {
    return this.#deliver('shard', bytesOf(channel, 'channel'), bytesOf(payload, 'payload'))
  }

  /**
   * Has a hook decide about the messages of token sessions, as `app.respcast.onPublish` does. The first matching glob or
   * template, such as `room:{id}`, applies. A parameter does not match another hash tag, such as `{eu}`.
   *
   * A hook that throws, gives a malformed answer or takes two seconds fails with `TRYAGAIN`. In its message, `sub` is the user without `jwt:`,
   * `issuer` is `test`, and `info` is what the option `info` returns.
   */
  onPublish(pattern: string, hook: PublishHook): void {
    this.#hooks.add(pattern, hook)
  }

  /** Carries out the next publish of a client, and breaks its connection before the reply. Each call loses one reply. */
  loseReply(): void {
    this.#repliesToLose++
  }

  /**
   * Denies the channels of a glob, to subscribe and to publish. Clients that hold a subscription to one are closed with 4403
   * `permissions-changed`, as after an `ACL SETUSER`.
   */
  deny(pattern: string): void {
    this.revokeChannel(pattern, '')
  }

  /** As {@link deny}, with the `MESSAGE` of `TOKEN REVOKE CHANNEL`, which becomes the `reason` of the denials. */
  revokeChannel(pattern: string, message: string): void {
    const glob = compileGlob(byteString(bytesOf(pattern, 'pattern')))
    this.#denied.set(pattern, { glob, message })
    for (const session of this.#sessions) {
      if (!session.holdsDenied()) continue
      if (message) session.push('token', 'revoked', '', message)
      session.close(4403, closeReason('permissions-changed', undefined, message))
    }
  }

  /** Takes back what {@link deny} did, and tells the clients, who subscribe again. */
  allow(pattern: string): void {
    this.#denied.delete(pattern)
    for (const session of this.#sessions) session.push('token', 'granted')
  }

  /** Ends every session with 4403 `revoked`: clients ask for another token. */
  revoke(): void {
    this.closeAll(4403, 'revoked||')
  }

  /** Tells the clients that the server itself has missed messages of the last `spanMs`: of a channel, or of all. */
  gap(spanMs: number, channel = ''): void {
    for (const session of this.#sessions) session.gap(spanMs, channel)
  }

  /** Closes every connection; by default it breaks, without a word. */
  closeAll(code = 1006, reason = ''): void {
    for (const session of [...this.#sessions]) session.close(code, reason)
  }

  /** Breaks every connection, and refuses others until {@link start}. */
  stop(): void {
    this.#isUp = false
    this.closeAll()
  }

  /** Takes connections again. */
  start(): void {
    this.#isUp = true
  }

  #open(socket: TestSocket): void {
    if (!this.#isUp) {
      socket.end(1006, '')
      return
    }
    const { login = (_secret, user) => user ?? 'jwt:test', tokenMs = 3_600_000 } = this.#options
    const session = new TestSession(socket, {
      login: login.bind(this.#options),
      tokenMs,
      history: this.#history,
      presence: this.#presence,
      hooks: this.#hooks,
      ids: this.#ids,
      losesReply: () => this.#repliesToLose > 0 && this.#repliesToLose-- > 0,
      changed: () => this.#updateWatchers(),
      denialOf: (name) =>
        [...this.#denied.values()].find(({ glob }) => glob.matches(name))?.message,
      published: (kind, channel, payload, sender) => {
        this.published.push({
          channel: utf8Text(channel),
          payload,
          text: () => utf8Text(payload),
        })
        return this.#deliver(kind, channel, payload, sender)
      },
      closed: () => {
        this.#sessions.delete(session)
        this.#updateWatchers()
      },
    })
    this.#sessions.add(session)
    session.open()
  }

  #updateWatchers(): void {
    this.#presence.prune()
    for (const session of this.#sessions) session.updateWatches()
  }

  #deliver(
    kind: SubscriptionKind,
    channel: Uint8Array,
    payload: Uint8Array,
    sender?: string,
  ): number {
    const record =
      kind === 'channel' ? this.#history.record(byteString(channel), payload, sender) : undefined
    let count = 0
    for (const session of this.#sessions) count += session.deliver(kind, channel, payload, record)
    return count
  }
}

function bytesOf(value: CommandArgument, name: string): Uint8Array {
  return typeof value === 'string' ? utf8Bytes(wellFormed(value, name)) : (bytesIn(value) ?? value)
}
