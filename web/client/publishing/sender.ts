import { byteString, utf8Bytes, utf8Text } from '../../../shared/base/bytes.ts'
import { jsonOf } from '../../../shared/base/json.ts'
import { eventNameProblem } from '../../../shared/protocol/named-events.ts'
import type { RespValue } from '../../../shared/protocol/resp/types.ts'
import { SOCKET_KEY, socketIdOf } from '../../../shared/protocol/socket-proof.ts'
import { reportUnawaited } from '../../../shared/base/unawaited.ts'
import { bytesOf, payloadOf } from '../arguments.ts'
import { inTime, type CallOptions } from '../call-options.ts'
import { codecOf } from '../codec.ts'
import type { Access } from '../connection/access.ts'
import type { Link } from '../connection/link.ts'
import type { Environment } from '../environment.ts'
import { ClosedError, ReplyError, type RespcastError } from '../errors.ts'
import { checkNumbers } from '../number-options.ts'
import type { Settings } from '../options.ts'
import type { DecoderHost } from '../subscription/decoder.ts'
import { eventIn } from '../subscription/named.ts'
import type { Bytes, Message } from '../types.ts'
import { LatestQueue } from './latest.ts'
import { randomId, type Outgoing, type PublishOptions } from './message.ts'
import { Outbox } from './outbox.ts'
import { PublishedNames } from './published-names.ts'

const OPTIONS: readonly string[] = [
  'latest',
  'retry',
  'signal',
  'timeoutMs',
] satisfies (keyof PublishOptions)[]

/** The parts of the client that publishing uses. */
interface SenderHost extends Pick<DecoderHost, 'events' | 'codecOf'> {
  readonly access: Access
  readonly online: () => Link | undefined
  send(args: readonly Bytes[], options?: CallOptions): Promise<RespValue>
  /** A message waits for {@link Sender.advance}. */
  queued(): void
}

/** Encodes a client's messages, and sends each at once, through the outbox, or as the latest of its kind. */
export class Sender {
  readonly #environment: Environment
  readonly #settings: Settings
  readonly #host: SenderHost
  /** Set if tokens follow the channels, where a page can also publish to a channel that it does not subscribe to. */
  readonly #names: PublishedNames | undefined
  readonly #outbox: Outbox
  readonly #latest: LatestQueue
  /** The members that end this client's events. */
  #own: { readonly socket: string; readonly proof: string } | undefined
  /** The user whose messages wait. Undefined: the next one that logs in. */
  #user: string | undefined

  constructor(environment: Environment, settings: Settings, host: SenderHost) {
    this.#environment = environment
    this.#settings = settings
    this.#host = host
    if (host.access.policy) this.#names = new PublishedNames(host.access, settings)
    this.#outbox = new Outbox(environment, settings, this.#link, this.#prepare)
    this.#latest = new LatestQueue(environment.clock, this.#link, (channel, payload) =>
      this.#now('PUBLISH', channel, payload),
    )
  }

  get socketId(): string {
    return this.#ending().socket
  }

  #ending(): { readonly socket: string; readonly proof: string } {
    if (this.#own) return this.#own
    const proof = randomId(() => this.#environment.random())
    return (this.#own = { socket: socketIdOf(proof), proof })
  }

  /** Reports whether a message is an event that this client has sent or caused. */
  isOwn(raw: Message): boolean {
    const id = this.#own?.socket
    if (id === undefined) return false
    const text = raw.text()
    const named = text.includes(id) && text.includes(SOCKET_KEY) ? eventIn(raw) : undefined
    if (named?.socket !== id) return false
    // Any subscriber can copy the id. The server then marks the event, and may name its sender.
    if (!raw.sender) return named.unverified !== true
    return byteString(utf8Bytes(raw.sender)) === this.#host.online()?.user
  }

  /** Reports whether the outbox has an event for a channel. Other messages come back to their sender. */
  isSending(channel: string): boolean {
    const id = this.#own?.socket
    const isEvent = ({ payload }: Outgoing) => id !== undefined && utf8Text(payload).includes(id)
    return this.#outbox.messages.some((each) => utf8Text(each.channel) === channel && isEvent(each))
  }

  publish(channel: Bytes, data: unknown, options?: PublishOptions): Promise<number> {
    const result = this.#route(channel, (name) => this.#encode(name, data), options)
    return options?.latest ? this.#reported(result) : result
  }

  async spublish(channel: Bytes, data: unknown, options?: CallOptions): Promise<number> {
    const name = bytesOf(channel, 'A channel')
    return this.#now('SPUBLISH', name, this.#encode(name, data), options)
  }

  emit(
    channel: Bytes,
    event: string,
    data: unknown,
    options: PublishOptions = {},
  ): Promise<number> {
    const encode = (): Uint8Array => {
      const problem = eventNameProblem(event)
      if (problem) throw new TypeError(`An event ${problem}`)
      // Socket.IO takes more data there, or an acknowledgement.
      if (typeof options !== 'object' || Object.keys(options).some((key) => !OPTIONS.includes(key)))
        throw new TypeError(`emit takes one value, and then the options ${OPTIONS.join(', ')}`)
      return bytesOf(serialize({ event, data, ...this.#ending() }), 'A payload')
    }
    return this.#reported(this.#route(channel, encode, options, event))
  }

  /** Rejects every waiting message, and forgets the user. @param errorOf By default, the user has changed. */
  drop(errorOf = (): RespcastError => new ClosedError('ERR_CLOSED', 'The user changed')): void {
    this.#user = undefined
    this.#latest.drop(errorOf)
    this.#outbox.drop(errorOf)
  }

  /** Does whatever is due. Call it when the connection or its user may have changed. */
  advance(): void {
    this.#latest.advance()
    this.#outbox.advance()
  }

  /** Returns the link once its user is known. It first drops the messages of any other user. */
  readonly #link = (): Link | undefined => {
    const link = this.#host.online()
    if (link?.user !== undefined) {
      if ((this.#user ?? link.user) !== link.user) this.drop()
      this.#user = link.user
    }
    return link?.user !== undefined || this.#settings.login ? link : undefined
  }

  readonly #prepare = (
    channel: Uint8Array,
    wasDenied = false,
  ): Promise<ReplyError | undefined> | undefined =>
    this.#names?.prepare(channel, wasDenied, this.#host.online() !== undefined)

  async #route(
    channel: Bytes,
    encode: (channel: Uint8Array) => Uint8Array,
    options: PublishOptions | undefined,
    event = '',
  ): Promise<number> {
    const name = bytesOf(channel, 'A channel')
    const payload = encode(name)
    checkNumbers(options, 'timeoutMs')
    if (!options?.latest) {
      this.#latest.precede(name, payload)
      if (!(options?.retry ?? this.#settings.retry ?? event))
        return this.#now('PUBLISH', name, payload, options)
    }
    const published = options?.latest
      ? this.#latest.add(name, event, payload, options)
      : this.#outbox.add(name, payload, options)
    this.#host.queued()
    return published
  }

  async #now(
    command: string,
    name: Uint8Array,
    payload: Uint8Array,
    options?: CallOptions,
  ): Promise<number> {
    const timeoutMs = options?.timeoutMs ?? this.#settings.replyTimeoutMs
    for (let token = this.#prepare(name); ;) {
      const obstacle =
        token && (await inTime(token, this.#environment.clock, options?.signal, timeoutMs))
      if (obstacle) throw obstacle
      try {
        return Number(await this.#host.send([command, name, payload], options))
      } catch (error) {
        const isDenied = error instanceof ReplyError && error.prefix === 'NOPERM'
        token = isDenied ? this.#prepare(name, true) : undefined
        if (!token) throw error
      }
    }
  }

  /** @throws {TypeError} Or what the codec throws. */
  #encode(channel: Uint8Array, data: unknown): Uint8Array {
    const codec = this.#host.codecOf(utf8Text(channel))
    const json = { encode: (value: unknown) => serialize(value, true) }
    return bytesOf(payloadOf(data, codec === 'json' ? json : codecOf(codec)), 'A payload')
  }

  #reported(result: Promise<number>): Promise<number> {
    return reportUnawaited(result, (error) => this.#host.events.report(error))
  }
}

function serialize(data: unknown, converts = false): string {
  try {
    return jsonOf(data, converts)
  } catch (cause) {
    throw new TypeError(`A payload ${(cause as Error).message}`, { cause })
  }
}
