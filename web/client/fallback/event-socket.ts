import { byteString } from '../../../shared/base/bytes.ts'
import { closeReason, type CloseName, closeNamed } from '../../../shared/protocol/close-codes.ts'
import { RELOAD_PING } from '../../../shared/protocol/outage-pushes.ts'
import { REJECTION_REASONS } from '../../../shared/protocol/rejection-reason.ts'
import { RespReader } from '../../../shared/protocol/resp/reader.ts'
import type { RespValue } from '../../../shared/protocol/resp/types.ts'
import { encodeValue } from '../../../shared/protocol/resp/writer.ts'
import { readSubprotocols } from '../../../shared/protocol/subprotocol.ts'
import { isTemporaryError } from '../../../shared/protocol/temporary-error.ts'
import { elapsedMs } from '../elapsed.ts'
import type { ClientClock, ClientSocket, OpenSocket, SocketListener } from '../environment.ts'
import { commandOf, dispatch, type Command, type Handlers } from '../imitation/commands.ts'
import { pushOf, type Item } from '../imitation/replies.ts'
import { blocksOf, linesOf } from './event-blocks.ts'
import { Follows } from './follows.ts'
import { historyReply, historyTarget } from './history.ts'
import {
  field,
  has,
  percentEncoded,
  refusalOf,
  type EventData,
  type Refusal,
} from './http-format.ts'
import { presencePush, stateReply, stateTarget, watchQuery, type Watch } from './presence.ts'
import { Publisher } from './publishing.ts'

/** The code of a connection that broke (RFC 6455 section 7.4.1). */
const LOST = 1006

/** A stream is silent for less than that: the server sends comments. Milliseconds. */
const LONGEST_SILENCE_MS = 60_000

/** A stream cannot ask the server for a time to reload, so it takes a random one up to this. Milliseconds. */
const RELOAD_SPREAD_MS = 2000

/** Why this transport closed, where the close code does not say. A proxy may have removed the credentials. */
export type StreamFault = 'timeout' | 'no-credentials'

interface StreamListener extends SocketListener {
  closed(code: number, reason: string, fault?: StreamFault): void
}

const NO_CREDENTIALS = closeReason('unauthorized', undefined, 'Authentication required.')

/** Servers and proxies should accept a URL of this length (RFC 9110 section 4.1). */
const SAFE_URL_LENGTH = 8000

/** The longest header that nginx accepts by default. */
const SAFE_HEADER_LENGTH = 8192

/** For every GET. Firefox's cache holds a request back while another for the same URL is open, whatever that response's headers say. */
const UNCACHED = { cache: 'no-store' } as const

const URL_TOO_LONG: Refusal = {
  status: 414,
  code: 'ERR',
  message: 'the URL of the event stream is too long: use fewer or shorter names',
  retryMs: undefined,
  isForeign: false,
}

/** Each is a query parameter, and a member of the events that confirm it. */
const SPACES = ['channel', 'pattern', 'follow', 'presence'] as const

const UNSUBSCRIBES = {
  channel: 'UNSUBSCRIBE',
  pattern: 'PUNSUBSCRIBE',
  follow: 'XUNSUBSCRIBE',
  presence: 'UNWATCH',
}

/** The comment by which a stream confirms each kind of query parameter. */
const CONFIRMATIONS = { following: /[?&]follow=/, watching: /[?&]presence(-count)?=/ }

/** The close that an answer of HTTP stands for, where it refuses a stream. */
const CLOSES: Readonly<Record<number, CloseName>> = {
  401: 'unauthorized',
  403: 'forbidden',
  413: 'too-large',
  429: 'rate-limited',
  431: 'too-large',
  503: 'unavailable',
}

/** Workers have no `document`, and Node.js has none of these. */
const surroundings = globalThis as {
  readonly document?: { readonly baseURI: string }
  readonly location?: { readonly href: string }
  addEventListener?(type: string, listener: () => void, options: { signal: AbortSignal }): void
}

type Space = (typeof SPACES)[number]

/** A command that needs another stream. */
type Addition = Command<'subscribe' | 'follow' | 'watch'>

/** A limit that a request has run into. Requests that are no smaller need not be sent. */
interface Limit {
  readonly refusal: Refusal
  isReachedBy(url: string): boolean
}

/** Opens sockets that behave like WebSockets to this server, by server-sent events and requests that publish. */
export function opener(clock: ClientClock): OpenSocket {
  return (url, protocols, listener) =>
    new EventSocket(clock, url, readSubprotocols(protocols).token, listener)
}

/**
 * Speaks RESP3 to the client as the server would. A stream has the subscriptions that it was asked for: others are had by another
 * stream, and messages that come between the two are reported as a gap. Followed channels resume from their positions instead.
 */
class EventSocket implements ClientSocket {
  readonly #clock: ClientClock
  readonly #url: URL
  readonly #listener: StreamListener
  readonly #reader = new RespReader()
  readonly #commands: Command[] = []
  #authorization: string | undefined
  /** It was opened with a token. Otherwise it reports `opened` at once, for an `AUTH`. */
  readonly #hasBearer: boolean
  /** Byte strings. */
  readonly #names = { channel: new Set<string>(), pattern: new Set<string>() }
  readonly #follows = new Follows((push) => this.#reply(push))
  readonly #publisher = new Publisher({
    at: (name) => this.#at(name),
    login: () => ({ headers: this.#headers, credentials: this.#credentials }),
    reply: (value) => this.#reply(value),
    lose: () => this.#closed(LOST, ''),
  })
  /** Ends the wait of an AUTH for its `accepted` notice. */
  #accepted: (() => void) | undefined
  /** Watched channels, and whether each is for counts only. */
  readonly #watches = new Map<string, boolean>()
  /** The channels that the stream in use makes its user a member of. */
  #rooms = new Set<string>()
  /** Ends the stream in use. */
  #stream: AbortController | undefined
  /** The stream in use has reported a pause. */
  #hasPaused = false
  #isRunning = false
  #isOver = false
  #heardMs = 0
  /** When the stream in use was requested, by `elapsedMs`. `progress` comments count from here. */
  #requestedMs = 0
  /** Every message published before this time has arrived, on the same clock. */
  #deliveredMs = 0
  readonly #handlers: Handlers<Promise<unknown> | void> = {
    subscribe: (command) => this.#subscribe(command),
    follow: (command) => this.#subscribe(command),
    watch: (command) => this.#subscribe(command),
    unsubscribe: (command) =>
      command.space === 'shard'
        ? this.#unavailable(command)
        : this.#unsubscribe(command, command.space),
    unwatch: (command) => this.#unsubscribe(command, 'presence'),
    setState: (command) => this.#setState(command),
    range: (command) => this.#history(command),
    position: (command) => this.#history(command),
    publish: (command) =>
      command.space === 'shard' ? this.#unavailable(command) : this.#publisher.publish(command),
    retryWindow: ({ echo }) => this.#publisher.probe(echo),
    auth: (command) => this.#authenticate(command),
    ping: (command) => this.#ping(command),
    other: (command) => this.#unavailable(command),
    invalid: ({ error }) => this.#error(error),
  }

  constructor(
    clock: ClientClock,
    url: string,
    token: string | undefined,
    listener: SocketListener,
  ) {
    this.#clock = clock
    this.#url = new URL(url, surroundings.document?.baseURI ?? surroundings.location?.href)
    this.#url.protocol = this.#url.protocol.replace(/^ws/, 'http')
    this.#listener = listener
    this.#authorization = token === undefined ? undefined : `Bearer ${token}`
    this.#hasBearer = token !== undefined
    void this.#start()
  }

  send(bytes: Uint8Array): void {
    this.#reader.push(bytes)
    for (let value = this.#reader.next(); value !== undefined; value = this.#reader.next()) {
      this.#commands.push(commandOf(value as readonly Uint8Array[]))
    }
    if (!this.#isRunning && this.#stream) void this.#run()
  }

  close(): void {
    this.#isOver = true
    this.#stream?.abort()
    this.#follows.clear()
  }

  async #start(): Promise<void> {
    // As with a WebSocket, nothing happens before its owner has it.
    await Promise.resolve()
    if (this.#authorization === undefined) {
      // A login may follow at once; else a cookie has to do.
      this.#listener.opened()
      await new Promise<void>((resolve) => this.#clock.after(0, resolve))
      const [first] = this.#commands
      if (first?.type === 'auth') {
        this.#commands.shift()
        const refusal = await this.#authenticate(first)
        if (refusal === undefined) void this.#run()
        return
      }
    }
    const refusal = await this.#open()
    if (refusal) this.#refused(refusal)
    else void this.#run()
  }

  /** Carries out commands in their order. */
  async #run(): Promise<void> {
    if (this.#isRunning) return
    this.#isRunning = true
    // Subscriptions that are made together share one stream.
    await Promise.resolve()
    for (let command = this.#commands.shift(); command; command = this.#commands.shift()) {
      if (this.#isOver) return
      await dispatch(this.#handlers, command)
      // Changes in a row share one new stream.
      const [next] = this.#commands
      const isChanging =
        next && (isAddition(next) || ['unsubscribe', 'unwatch'].includes(next.type))
      if (!isChanging && this.#isMemberOfOthers) await this.#reopen()
    }
    this.#isRunning = false
  }

  /** The stream keeps its user in a room that it has unsubscribed from. Only the end of the stream lets it leave. */
  get #isMemberOfOthers(): boolean {
    return [...this.#rooms].some((room) => !this.#isSubscribed(room))
  }

  #isSubscribed(channel: string): boolean {
    return this.#names.channel.has(channel) || this.#follows.has(channel)
  }

  #ping({ echo }: Command<'ping'>): void {
    if (elapsedMs(this.#clock) - this.#heardMs > LONGEST_SILENCE_MS)
      this.#closed(LOST, 'event stream timed out', 'timeout')
    // This reply did not pass through the stream, so it proves nothing about the stream's backlog.
    this.#push('lag', this.#lagMs)
    if (echo && byteString(echo) === RELOAD_PING)
      this.#push('reload', Math.floor(Math.random() * RELOAD_SPREAD_MS))
    this.#reply(echo ?? 'PONG')
  }

  /** The time for which messages may still be in flight. */
  get #lagMs(): number {
    return Math.ceil(elapsedMs(this.#clock) - this.#deliveredMs)
  }

  /** The stream goes on with these names until the next one; what comes for them is dropped. */
  #unsubscribe(command: Command<'unsubscribe' | 'unwatch'>, space: Space): void {
    const held = this.#held(space)
    const names = command.names.length === 0 ? [...held.keys()] : command.names
    for (const name of names) {
      held.delete(name)
      if (space !== 'presence') this.#confirm(command.name, name)
    }
    if (space === 'presence') this.#reply('OK')
    else if (names.length === 0) this.#confirm(command.name, null)
  }

  #unavailable({ name }: Command): void {
    this.#error(`ERR ${name} is not available over server-sent events`)
  }

  #held(space: Space): Set<string> | Map<string, boolean> | Follows {
    if (space === 'presence') return this.#watches
    return space === 'follow' ? this.#follows : this.#names[space]
  }

  async #subscribe(first: Addition): Promise<void> {
    if (isSharded(first)) return this.#unavailable(first)
    const commands = [first]
    for (let [next] = this.#commands; next; [next] = this.#commands) {
      if (!isAddition(next) || isSharded(next)) break
      commands.push(next)
      this.#commands.shift()
    }
    await this.#add(commands, [])
    await this.#restore()
  }

  /**
   * Opens a stream with the names of these commands too. A rejection does not say which name it is for, so they are bisected.
   *
   * @param limits Collects the limits that this bisection finds.
   */
  async #add(commands: readonly Addition[], limits: Limit[]): Promise<void> {
    const url = this.#streamUrl(commands)
    const known = limits.find((limit) => limit.isReachedBy(url))
    const refusal = known?.refusal ?? (await this.#open(commands))
    if (refusal === undefined) return
    if (commands.length > 1 && isOfNames(refusal)) {
      const half = Math.ceil(commands.length / 2)
      await this.#add(commands.slice(0, half), limits)
      await this.#add(commands.slice(half), limits)
      return
    }
    if (!known) limits.push(...limitsOf(url, refusal))
    // If the shorter URL fails too, the cause is the network: the socket closes, and nothing is denied.
    if (refusal === URL_TOO_LONG) await this.#restore()
    this.#denied(refusal, commands.length)
  }

  /** Answers commands whose stream was rejected. */
  #denied(refusal: Refusal, commandCount: number): void {
    const line = `${refusal.code} ${refusal.message}`
    if (isOfNames(refusal) || isTemporaryError(line))
      for (let count = 0; count < commandCount; count++) this.#error(line)
    // A server that is full or rate-limited gets no further request before its hint.
    if (!isOfNames(refusal) && refusal.code !== 'TRYAGAIN') this.#refused(refusal)
  }

  /** Goes on with the earlier names if a rejection has left no stream. */
  async #restore(): Promise<void> {
    if (this.#stream?.signal.aborted) await this.#reopen()
  }

  /** Opens a stream with the names that are held, or closes the socket. */
  async #reopen(): Promise<void> {
    const refusal = await this.#open()
    if (refusal) this.#refused(refusal)
  }

  #streamUrl(commands: readonly Addition[]): string {
    return `${this.#at('events')}?${this.#query(commands)}`
  }

  /** The query string for the names that are held, and those of these commands. */
  #query(commands: readonly Addition[]): string {
    const parts = (['channel', 'pattern'] as const).flatMap((space) => {
      const added = commands.flatMap((command) =>
        command.type === 'subscribe' && command.space === space ? command.names : [],
      )
      const names = new Set([...this.#names[space], ...added])
      return [...names].map((name) => `${space}=${percentEncoded(name)}`)
    })
    const watches = watchQuery([...this.#watches, ...commands.flatMap(watchesOf)])
    const follows = this.#follows.query(commands.filter((command) => command.type === 'follow'))
    const all = [...parts, ...follows, ...watches]
    // A stream without names needs `login`.
    return [...(all.length > 0 ? all : ['login']), 'progress'].join('&')
  }

  /** Holds and confirms the names of a command whose stream is open. */
  #accept(command: Addition): void {
    if (command.type === 'watch') {
      this.#watches.set(command.channel, command.countOnly)
      this.#reply('OK')
    } else if (command.type === 'follow') {
      this.#follows.add(command)
      for (const name of command.cursors.keys()) this.#confirm(command.name, name)
    } else {
      for (const name of command.names) {
        this.#names[command.space === 'pattern' ? 'pattern' : 'channel'].add(name)
        this.#confirm(command.name, name)
      }
    }
  }

  async #authenticate({ user, secret }: Command<'auth'>): Promise<Refusal | undefined> {
    const before = this.#authorization
    this.#authorization = user === 'jwt' ? `Bearer ${secret}` : `Basic ${btoa(`${user}:${secret}`)}`
    const refusal = await this.#open()
    if (refusal === undefined) {
      // As on a WebSocket, the client learns the user before the reply.
      if (user === 'jwt') await new Promise<void>((resolve) => (this.#accepted = resolve))
      this.#reply('OK')
    } else if (before === undefined || refusal.status !== 401 || refusal.isForeign)
      this.#refused(refusal)
    else {
      this.#authorization = before
      this.#error(`${refusal.code} ${refusal.message}`)
      await this.#reopen()
    }
    return refusal
  }

  async #setState(command: Command<'setState'>): Promise<void> {
    try {
      const response = await this.#fetchTwice(this.#at('presence') + stateTarget(command), {
        method: 'POST',
        headers: this.#headers,
        credentials: this.#credentials,
        body: command.state as Uint8Array<ArrayBuffer>,
      })
      this.#reply(await stateReply(response))
    } catch {
      // Also a server without this route, if it is of another origin. The stream is unaffected.
      this.#error(`ERR PRESENCE SET failed: no valid response from ${this.#at('presence')}`)
    }
  }

  async #history(command: Command<'range' | 'position'>): Promise<void> {
    try {
      const response = await this.#fetchTwice(this.#at('history') + historyTarget(command), {
        headers: this.#headers,
        credentials: this.#credentials,
        ...UNCACHED,
      })
      this.#reply(await historyReply(response))
    } catch {
      // Also a server without this route, if it is of another origin. The stream is unaffected.
      this.#error(`ERR ${command.name} failed: no valid response from ${this.#at('history')}`)
    }
  }

  /** For idempotent requests. A pooled connection may have broken, and the client would take the failure for the server's answer. */
  #fetchTwice(url: string, init: RequestInit): Promise<Response> {
    return fetch(url, init).catch(() => fetch(url, init))
  }

  /**
   * Opens a stream in place of the one in use, and confirms the commands whose names it adds before any of its events.
   *
   * @returns The refusal, if there is one: then there is no stream.
   */
  async #open(commands: readonly Addition[] = []): Promise<Refusal | undefined> {
    await this.#follows.resumable()
    if (this.#isOver) return undefined
    const url = this.#streamUrl(commands)
    const requestedMs = elapsedMs(this.#clock)
    const isAnother = this.#stream !== undefined
    this.#stream?.abort()
    const stream = new AbortController()
    this.#stream = stream
    // In Firefox, a stream that is requested during a navigation outlives its page.
    surroundings.addEventListener?.('pagehide', () => stream.abort(), { signal: stream.signal })
    const response = await fetch(url, {
      headers: this.#headers,
      credentials: this.#credentials,
      signal: stream.signal,
      ...UNCACHED,
    }).catch(() => undefined)
    if (!response?.ok || !response.body) {
      const refusal = response && (await refusalOf(response))
      stream.abort()
      if (commands.length > 0 && isTooLong(url, refusal)) return URL_TOO_LONG
      const tokenBytes = this.#authorization?.length ?? 0
      // Headers beyond the limit get no answer in the server's format, and a page of another origin sees none at all.
      if (
        tokenBytes > SAFE_HEADER_LENGTH &&
        stream === this.#stream &&
        (refusal?.status ?? 431) === 431
      ) {
        this.#closed(
          LOST,
          `request failed: the token may be too large (a header of ${tokenBytes} bytes)`,
        )
        return undefined
      }
      if (refusal === undefined) this.#lost(stream)
      return refusal
    }
    const blocks = blocksOf(response.body)
    // The first block of a stream is its `retry:` line.
    const { value: first } = await blocks.next()
    // A temporary rejection may be a 200 that starts with its close event.
    if (first === undefined || linesOf(first, 'event: ').includes('close')) {
      this.#event(first ?? '')
      this.#lost(stream)
      return undefined
    }
    const type = response.headers.get('content-type') ?? ''
    if (!type.startsWith('text/event-stream') && !first.startsWith('retry:')) {
      // A captive portal, or the index page of a web server.
      this.#closed(LOST, 'the response is not an event stream')
      return undefined
    }
    const isHeld = this.#names.channel.size + this.#names.pattern.size > 0
    const comments = linesOf(first, ': ')
    for (const [comment, parameter] of Object.entries(CONFIRMATIONS)) {
      if (!parameter.test(url) || comments.includes(comment)) continue
      // Its subscriptions would look live, and might never get a message.
      this.#closed(LOST, `the event stream lacks the confirmation ': ${comment}'`)
      return undefined
    }
    this.#heardMs = elapsedMs(this.#clock)
    // The new stream may be at another gateway, and reports its own.
    if (this.#hasPaused) this.#push('paused')
    this.#hasPaused = false
    if (isAnother) {
      // The backlog of the previous stream was lost with it.
      if (isHeld) this.#gap('', 0)
    } else if (this.#hasBearer) this.#listener.opened()
    this.#deliveredMs = this.#requestedMs = requestedMs
    this.#rooms = new Set(
      linesOf(first, ': member ').map((json) => field(JSON.parse(json) as EventData, 'channel')),
    )
    for (const command of commands) this.#accept(command)
    this.#follows.restart()
    void this.#read(blocks, stream)
    return undefined
  }

  async #read(blocks: AsyncIterable<string>, stream: AbortController): Promise<void> {
    try {
      for await (const block of blocks) {
        if (stream !== this.#stream) return
        this.#heardMs = elapsedMs(this.#clock)
        this.#event(block)
      }
    } catch {
      // An event that cannot be read ends the stream as if it was cut off.
    }
    this.#lost(stream)
  }

  /** @param serverMs The server's time since it got the request, up to which it has sent all messages. */
  #progress(serverMs: number): void {
    // Corrects for a server clock that runs faster than this one.
    this.#requestedMs = Math.min(this.#requestedMs, elapsedMs(this.#clock) - serverMs)
    this.#deliveredMs = this.#requestedMs + serverMs
  }

  #event(block: string): void {
    const progress = /^: progress (\d+)$/.exec(block)
    if (progress) this.#progress(Number(progress[1]))
    for (const comment of linesOf(block, ': senders ')) {
      const about = JSON.parse(comment) as EventData
      this.#follows.senders(field(about, 'channel'), Number(about['recorded']))
    }
    const [json] = linesOf(block, 'data: ')
    if (this.#isOver || json === undefined) return
    const data = JSON.parse(json) as EventData
    switch (linesOf(block, 'event: ')[0]) {
      case undefined:
        if ('position' in data) this.#follows.message(data)
        else this.#message(data)
        break
      case 'subscribed':
        if (has(data, 'follow')) this.#follows.confirmed(field(data, 'follow'))
        break
      case 'position':
        this.#follows.position(data)
        break
      case 'presence':
        // An unwatched channel stays on the stream until the next one.
        if (this.#watches.has(field(data, 'channel'))) this.#reply(presencePush(data))
        break
      case 'token':
        this.#token(data)
        break
      case 'gap':
        if ('position' in data) this.#follows.gap(data)
        else this.#gap(field(data, 'channel'), Number(data['toMs']) - Number(data['fromMs']))
        break
      case 'paused': {
        const { paused } = JSON.parse(json) as { readonly paused: EventData[] }
        this.#hasPaused = true
        this.#push('paused', ...paused.map((one) => field(one, 'scope')))
        break
      }
      case 'outage':
        this.#push('outage', field(data, 'head'), Number(data['endMs']), Number(data['agoMs']))
        break
      case 'unsubscribed': {
        const space = SPACES.find((one) => has(data, one)) ?? 'channel'
        const name = field(data, space)
        if (this.#held(space).delete(name)) this.#confirm(UNSUBSCRIBES[space], name)
        if ((space === 'channel' || space === 'follow') && !this.#isSubscribed(name))
          this.#rooms.delete(name)
        break
      }
      case 'close':
        this.#closed(Number(data['code']), String(data['reason']))
    }
  }

  #message(data: EventData): void {
    const channel = field(data, 'channel')
    const pattern = field(data, 'pattern')
    const isPattern = has(data, 'pattern')
    // Given up, though the stream still has it.
    if (!this.#names[isPattern ? 'pattern' : 'channel'].has(isPattern ? pattern : channel)) return
    const payload = field(data, 'payload')
    if (isPattern) this.#push('pmessage', pattern, channel, payload)
    else this.#push('message', channel, payload)
  }

  #token(data: EventData): void {
    const about = field(data, 'about')
    const rest = ['user', 'channel', 'message', 'leftMs', 'graceMs']
      .filter((name) => name in data || has(data, name))
      .map((name) => (typeof data[name] === 'number' ? data[name] : field(data, name)))
    this.#push('token', about, ...rest)
    if (about !== 'accepted') return
    this.#publisher.user = field(data, 'user')
    this.#accepted?.()
  }

  /** Reports a gap that ends now, extended by the time for which output may have been queued. */
  #gap(name: string, spanMs: number): void {
    this.#push('gap', name, 0, spanMs + this.#lagMs)
  }

  #confirm(command: string, name: string | null): void {
    const { channel, pattern } = this.#names
    this.#push(command.toLowerCase(), name, channel.size + pattern.size + this.#follows.size)
  }

  #push(...items: readonly Item[]): void {
    this.#reply(pushOf(...items))
  }

  #error(message: string): void {
    this.#reply({ type: 'error', message })
  }

  #reply(value: RespValue): void {
    if (!this.#isOver) this.#listener.received(encodeValue(value))
  }

  #refused({ status, code, message, retryMs, isForeign, reason }: Refusal): void {
    const name = reason === REJECTION_REASONS.revoked ? 'revoked' : CLOSES[status]
    // Only the server can deny a login. From anything else, it is a failure of this transport.
    if (name === undefined || (isForeign && [401, 403].includes(status)))
      this.#closed(LOST, message)
    else if (code === 'NOAUTH')
      this.#closed(closeNamed(name).code, NO_CREDENTIALS, 'no-credentials')
    else this.#closed(closeNamed(name).code, closeReason(name, retryMs, message))
  }

  /** A stream has ended without a close. */
  #lost(stream: AbortController): void {
    if (stream === this.#stream) this.#closed(LOST, '')
  }

  #closed(code: number, reason: string, fault?: StreamFault): void {
    if (this.#isOver) return
    this.close()
    this.#listener.closed(code, reason, fault)
  }

  get #headers(): Record<string, string> {
    return this.#authorization === undefined ? {} : { authorization: this.#authorization }
  }

  get #credentials(): 'include' | 'same-origin' {
    return this.#authorization === undefined ? 'include' : 'same-origin'
  }

  /** Beside the WebSocket. */
  #at(name: string): string {
    return new URL(name, this.#url).href
  }
}

function isAddition(command: Command): command is Addition {
  return ['subscribe', 'follow', 'watch'].includes(command.type)
}

function isSharded(command: Addition): boolean {
  return command.type === 'subscribe' && command.space === 'shard'
}

/** The watch of a PRESENCE WATCH; none for any other command. */
function watchesOf(command: Addition): Watch[] {
  return command.type === 'watch' ? [[command.channel, command.countOnly]] : []
}

/** Reports whether a stream was refused for its names, and not for who asks. */
function isOfNames(refusal: Refusal): boolean {
  const { status, code, isForeign } = refusal
  if (refusal === URL_TOO_LONG || ['NOPERM', 'NOHISTORY', 'NOPRESENCE'].includes(code)) return true
  return status === 400 && code === 'ERR' && !isForeign
}

/** The limit that the rejection of a URL shows, if any. */
function limitsOf(rejected: string, refusal: Refusal): Limit[] {
  if (refusal === URL_TOO_LONG)
    return [{ refusal, isReachedBy: (url) => url.length >= rejected.length }]
  if (refusal.reason !== REJECTION_REASONS.tooManyNames) return []
  const count = (url: string, space: Space): number =>
    url.split(new RegExp(`[?&]${space}[=-]`)).length
  const isReachedBy = (url: string): boolean =>
    SPACES.every((space) => count(url, space) >= count(rejected, space))
  return [{ refusal, isReachedBy }]
}

/**
 * Reports whether a request may have failed for the length of its URL.
 *
 * @param refusal Undefined if `fetch` failed. That is all that a page of another origin sees of a 414 or 431.
 */
function isTooLong(url: string, refusal: Refusal | undefined): boolean {
  if (refusal && [414, 431].includes(refusal.status)) return true
  const isUnexplained = refusal === undefined || (refusal.isForeign && refusal.status === 400)
  return isUnexplained && url.length > SAFE_URL_LENGTH
}
