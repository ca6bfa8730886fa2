import { bytesOfString, byteString, utf8Bytes, utf8Text } from '../../shared/base/bytes.ts'
import { compileGlob, type Glob } from '../../shared/base/glob.ts'
import { formatPosition } from '../../shared/protocol/position.ts'
import { RespReader } from '../../shared/protocol/resp/reader.ts'
import type { RespValue } from '../../shared/protocol/resp/types.ts'
import { encodeValue } from '../../shared/protocol/resp/writer.ts'
import { MAX_STATE_BYTES } from '../../shared/protocol/state-limits.ts'
import { readSubprotocols } from '../../shared/protocol/subprotocol.ts'
import { CHANNEL_DENIED, withDenialCause } from '../../shared/protocol/texts.ts'
import { commandOf, dispatch } from '../client/imitation/commands.ts'
import type { Command, Handlers } from '../client/imitation/commands.ts'
import { messagePush, rangeEntry, type Recorded } from '../client/imitation/replies.ts'
import type { SubscriptionKind } from '../client/types.ts'
import { pagePayload, withoutProof } from '../../shared/protocol/socket-proof.ts'
import type { TestHistory, TestRecord } from './test-history.ts'
import type { TestHooks, Verdict } from './test-hooks.ts'
import type { TestIds } from './test-ids.ts'
import type { TestPresence } from './test-presence.ts'
import type { TestSocket } from './test-socket.ts'

/** What a session asks its server. Names are byte strings. */
interface SessionHost {
  /** @param user Undefined with a token or a cookie. */
  login(secret: string | undefined, user: string | undefined): string | undefined
  readonly tokenMs: number
  readonly history: TestHistory
  readonly presence: TestPresence
  readonly hooks: TestHooks
  readonly ids: TestIds
  /** Reports whether the reply to this publish is to be lost. */
  losesReply(): boolean
  /** A command has run, which may have changed the members of a room. */
  changed(): void
  /** The message with which a name was denied, which may be empty. */
  denialOf(name: string): string | undefined
  /** @returns The number of subscriptions that got it. */
  published(
    kind: SubscriptionKind,
    channel: Uint8Array,
    payload: Uint8Array,
    sender: string | undefined,
  ): number
  closed(): void
}

/** One connection of a client, as the server sees it. */
export class TestSession {
  /** Once it has logged in. */
  user: string | undefined
  readonly #socket: TestSocket
  readonly #host: SessionHost
  readonly #reader = new RespReader()
  #hasHeard = false
  #hasPassword = false
  /** A hook has a message of this session, whose later commands wait. */
  #isWaiting = false
  #isClosed = false
  /** What is subscribed, by names as byte strings. */
  readonly #names = {
    channel: new Set<string>(),
    pattern: new Map<string, Glob>(),
    shard: new Set<string>(),
    follow: new Map<string, { readonly hasTime: boolean }>(),
    /** `sent` is the last push, as a byte string. */
    watch: new Map<string, { readonly countOnly: boolean; sent?: string }>(),
  }
  readonly #handlers: Handlers<void> = {
    subscribe: (command) => this.#subscribe(command),
    follow: (command) => this.#follow(command),
    unsubscribe: (command) => this.#unsubscribe(command),
    watch: ({ channel, countOnly }) => {
      if (!this.#hasPresence(channel)) return
      this.#names.watch.set(channel, { countOnly })
      this.#write('OK')
    },
    unwatch: ({ names }) => {
      if (names.length === 0) this.#names.watch.clear()
      for (const name of names) this.#names.watch.delete(name)
      this.#write('OK')
    },
    setState: (command) => this.#setState(command),
    range: (command) => this.#range(command),
    position: () => this.#write(utf8Bytes(this.#position)),
    publish: (command) => this.#publish(command),
    auth: (command) => this.#authenticate(command),
    ping: ({ echo }) => this.#write(echo ?? 'PONG'),
    retryWindow: ({ echo }) => {
      this.push('retry', RETRY_WINDOW_MS)
      this.#write(echo)
    },
    other: (command) => this.#runOther(command),
    invalid: ({ error }) => this.#refuse(error),
  }

  constructor(socket: TestSocket, host: SessionHost) {
    this.#socket = socket
    this.#host = host
    socket.received = (bytes) => this.#receive(bytes)
    socket.closing = () => this.#end()
  }

  /** Accepts the connection, and logs in with the token that came with it. */
  open(): void {
    const { token } = readSubprotocols(this.#socket.protocols)
    this.#socket.open(() => {
      // The client may have sent AUTH by now. Otherwise a cookie logs in.
      if (this.#hasHeard) return
      const user = this.#host.login(token, undefined)
      if (user === undefined) this.close(4401, 'unauthorized||')
      else this.#accept(user)
    })
  }

  close(code: number, reason: string): void {
    this.#end()
    this.#socket.end(code, reason)
  }

  push(...items: readonly (string | number | Uint8Array | null)[]): void {
    this.#write({
      type: 'push',
      items: items.map((item) => (typeof item === 'string' ? utf8Bytes(item) : item)),
    })
  }

  /** Reports missed messages of a channel, or of all if it is empty. */
  gap(spanMs: number, channel: string): void {
    this.push('gap', channel, 0, spanMs)
    for (const key of this.#names.follow.keys()) {
      if (channel === '' || key === byteString(utf8Bytes(channel)))
        this.push('xgap', bytesOfString(key), this.#position)
    }
  }

  /** Subscriptions to a channel, its patterns and its shard channel. */
  countOf(name: string): number {
    const { channel, pattern, shard, follow } = this.#names
    const exact = [channel, shard, follow].filter((names) => names.has(name)).length
    return exact + [...pattern.values()].filter((glob) => glob.matches(name)).length
  }

  /** The user, if this session makes it a member of a channel. */
  memberOf(name: string): string | undefined {
    const isSubscribed = this.#names.channel.has(name) || this.#names.follow.has(name)
    return isSubscribed ? this.#tokenUser : undefined
  }

  /** Sends the watched rooms that differ from what it last sent. */
  updateWatches(): void {
    for (const [key, watch] of this.#names.watch) {
      const bytes = encodeValue(this.#host.presence.pushOf(key, watch.countOnly))
      const sent = byteString(bytes)
      if (sent !== watch.sent) this.#socket.deliver(bytes)
      watch.sent = sent
    }
  }

  /** Reports whether a subscription is no longer allowed. */
  holdsDenied(): boolean {
    return Object.values(this.#names).some((names) =>
      [...names.keys()].some((name) => this.#isDenied(name)),
    )
  }

  /** Sends a message to those who are subscribed. @returns Their number. */
  deliver(
    kind: SubscriptionKind,
    channel: Uint8Array,
    payload: Uint8Array,
    record?: TestRecord,
  ): number {
    const key = byteString(channel)
    if (kind === 'shard') {
      if (!this.#names.shard.has(key)) return 0
      this.push('smessage', channel, payload)
      return 1
    }
    let count = 0
    if (record && this.#names.follow.has(key)) {
      count++
      this.#pushRecord(key, record)
    }
    if (this.#names.channel.has(key)) {
      count++
      this.push('message', channel, payload)
    }
    for (const [pattern, glob] of this.#names.pattern) {
      if (!glob.matches(key)) continue
      count++
      this.push('pmessage', bytesOfString(pattern), channel, payload)
    }
    return count
  }

  #end(): void {
    this.#isClosed = true
    this.#host.closed()
  }

  #accept(user: string): void {
    this.user = user
    this.push('token', 'accepted', user, this.#host.tokenMs)
  }

  #receive(bytes: Uint8Array): void {
    this.#hasHeard = true
    this.#reader.push(bytes)
    this.#run()
  }

  #run(): void {
    while (!this.#isWaiting && !this.#isClosed) {
      const value = this.#reader.next()
      if (value === undefined) return
      const args = Array.isArray(value) ? (value as readonly RespValue[]) : []
      const command = commandOf(
        args.map((arg) => (arg instanceof Uint8Array ? arg : new Uint8Array())),
      )
      if (this.user !== undefined || command.type === 'auth') dispatch(this.#handlers, command)
      else this.#refuse('NOAUTH Authentication required.')
      this.#host.changed()
    }
  }

  /** Only a token session is a verified sender, or a member. */
  get #tokenUser(): string | undefined {
    return this.#hasPassword ? undefined : this.user
  }

  #publish(command: Command<'publish'>): void {
    const user = this.#tokenUser
    const isTrusted = user === undefined
    const isDenied = this.#isDenied(command.channel)
    const { payload } = withoutProof(command.payload)
    const asked =
      isTrusted || isDenied ? undefined : this.#host.hooks.ask({ ...command, payload }, user)
    if (asked) void this.#waitForHook(command, asked)
    else this.#finishPublish(command, command.name === 'XCHECK' ? 0 : payload)
  }

  async #waitForHook(command: Command<'publish'>, asked: Promise<Verdict>): Promise<void> {
    this.#isWaiting = true
    const verdict = await asked
    this.#isWaiting = false
    this.#finishPublish(command, verdict)
    this.#run()
  }

  #finishPublish(command: Command<'publish'>, verdict: Verdict): void {
    const { space, channel } = command
    const host = this.#host
    const user = this.#tokenUser
    const publish = (): number | string => {
      if (typeof verdict !== 'object') return verdict
      const payload = user === undefined ? verdict : pagePayload(command.payload, verdict)
      return host.published(space, bytesOfString(channel), payload, user)
    }
    const run = (): number | string => {
      if (command.name !== 'XCHECK') return host.ids.once(command, this.user, publish)
      return typeof verdict === 'object' ? 1 : verdict
    }
    const reply = this.#isDenied(channel) ? CHANNEL_DENIED : run()
    if (host.losesReply()) this.close(1006, '')
    else if (typeof reply === 'string') this.#refuse(reply)
    else this.#write(reply)
  }

  #authenticate({ words }: Command<'auth'>): void {
    const [, name = '', secret = ''] = words.map((word) => utf8Text(word))
    const user = this.#host.login(secret, name === 'jwt' ? undefined : name)
    if (user === undefined) {
      this.#refuse('WRONGPASS invalid username-password pair or user is disabled.')
      return
    }
    this.#hasPassword = name !== 'jwt'
    this.#accept(user)
    this.#write('OK')
  }

  #runOther({ name, words }: Command<'other'>): void {
    const [, , ...args] = words.map((word) => byteString(word))
    if (name === 'TOKEN') {
      const [, channel] = args
      this.#write(channel !== undefined && this.#isDenied(channel) ? 'channel' : 'ok')
    } else if (name === 'PRESENCE COUNT') {
      if (args.every((key) => this.#hasPresence(key)))
        this.#write(args.map((key) => this.#host.presence.members(key).length))
    } else {
      const [, subcommand] = name.split(' ')
      this.#refuse(`ERR unknown ${subcommand ? 'sub' : ''}command '${subcommand ?? name}'`)
    }
  }

  #setState(command: Command<'setState'>): void {
    const { presence } = this.#host
    const { channel, state } = command
    const user = this.#tokenUser
    if (!this.#hasPresence(channel)) return
    if (state.length > MAX_STATE_BYTES)
      this.#refuse(`ERR state is larger than ${MAX_STATE_BYTES} bytes`)
    else if (user === undefined || !presence.members(channel).includes(user))
      this.#refuse('NOTMEMBER subscribe first')
    else this.#write(presence.setState(command, user, () => this.#host.changed()) ? 'OK' : null)
  }

  #isDenied(key: string): boolean {
    return this.#host.denialOf(key) !== undefined
  }

  #refuseName(key: string): void {
    const message = this.#host.denialOf(key)
    this.#refuse(message ? withDenialCause(CHANNEL_DENIED, message) : CHANNEL_DENIED)
  }

  /** Reports whether the presence of a channel can be used, and replies with the error if not. */
  #hasPresence(key: string): boolean {
    if (this.#isDenied(key)) this.#refuseName(key)
    else if (this.#host.presence.hasRule(key)) return true
    else this.#refuse(`NOPRESENCE no presence rule matches '${utf8Text(bytesOfString(key))}'`)
    return false
  }

  /** All of them, or none: as with Redis' own check. */
  #subscribe({ name, space, names }: Command<'subscribe'>): void {
    const denied = names.find((key) => this.#isDenied(key))
    if (denied !== undefined) return this.#refuseName(denied)
    for (const key of names) {
      if (space === 'pattern') this.#names.pattern.set(key, compileGlob(key))
      else this.#names[space].add(key)
      this.push(name.toLowerCase(), bytesOfString(key), this.#count)
    }
  }

  #follow({ cursors, hasTime, replaces }: Command<'follow'>): void {
    if (![...cursors.keys()].every((key) => this.#mayRead(key))) return
    const { follow } = this.#names
    const added = new Map([...cursors].filter(([key]) => replaces || !follow.has(key)))
    for (const key of cursors.keys()) {
      if (added.has(key)) follow.set(key, { hasTime })
      this.push('xsubscribe', bytesOfString(key), this.#count)
      if (this.#tokenUser !== undefined && this.#host.history.ruleOf(key)?.sender)
        this.push('xsenders', bytesOfString(key), 1)
    }
    const replay = [...added].flatMap(([key, cursor]) => {
      const { gap, records } = this.#host.history.replay(key, cursor)
      if (gap) this.push('xgap', bytesOfString(key), formatPosition(gap))
      return records.map((record) => ({ key, record }))
    })
    replay.sort((a, b) => a.record.position.number - b.record.position.number)
    for (const { key, record } of replay) this.#pushRecord(key, record)
    if (added.size > 0) this.push('xposition', this.#position)
  }

  #range({ channel, start, end, count, isReversed, hasTime, isStrict }: Command<'range'>): void {
    if (!this.#mayRead(channel)) return
    const { history } = this.#host
    const records = history.range(channel, start, end, isStrict)
    if (typeof records === 'string') return this.#refuse(records)
    if (isReversed) records.reverse()
    this.#write(records.slice(0, count).map((record) => rangeEntry(recordedOf(record, hasTime))))
  }

  /** Reports whether the history of a channel can be read, and replies with the error if not. */
  #mayRead(key: string): boolean {
    if (this.#isDenied(key)) this.#refuseName(key)
    else if (this.#host.history.ruleOf(key)) return true
    else this.#refuse(`NOHISTORY no history rule matches '${utf8Text(bytesOfString(key))}'`)
    return false
  }

  #pushRecord(key: string, record: TestRecord): void {
    const hasTime = this.#names.follow.get(key)?.hasTime === true
    const recorded = recordedOf(record, hasTime)
    this.#write(messagePush(key, recorded, hasTime ? recorded.position : undefined))
  }

  get #position(): string {
    return formatPosition(this.#host.history.head)
  }

  #unsubscribe({ name, space, names }: Command<'unsubscribe'>): void {
    const keys = names.length > 0 ? names : [...this.#names[space].keys()]
    for (const key of keys) {
      this.#names[space].delete(key)
      this.push(name.toLowerCase(), bytesOfString(key), this.#count)
    }
    if (keys.length === 0) this.push(name.toLowerCase(), null, this.#count)
  }

  get #count(): number {
    return Object.values(this.#names).reduce((sum, names) => sum + names.size, 0)
  }

  #refuse(message: string): void {
    this.#write({ type: 'error', message })
  }

  #write(value: RespValue): void {
    this.#socket.deliver(encodeValue(value))
  }
}

function recordedOf({ payload, position, sender, time }: TestRecord, hasTime: boolean): Recorded {
  return {
    payload,
    position: formatPosition(position),
    sender: sender === undefined ? undefined : utf8Bytes(sender),
    time: hasTime ? time : undefined,
  }
}

/** The default of `http-idempotency-window`. */
const RETRY_WINDOW_MS = 300_000
