import { LAG_PING } from '../../../shared/protocol/lag-ping.ts'
import { byteString, concatBytes } from '../../../shared/base/bytes.ts'
import { errorPrefix } from '../../../shared/protocol/error-prefix.ts'
import { encodeCommand } from '../../../shared/protocol/resp/command.ts'
import type { CommandArgument } from '../../../shared/protocol/resp/command.ts'
import { RespReader } from '../../../shared/protocol/resp/reader.ts'
import { isError, isPush, isTagged } from '../../../shared/protocol/resp/types.ts'
import type { RespPush, RespValue } from '../../../shared/protocol/resp/types.ts'
import { offerCommands } from '../../../shared/protocol/subprotocol.ts'
import { SKIPPED } from '../../../shared/protocol/try.ts'
import { elapsedMs } from '../elapsed.ts'
import type { ClientClock, ClientSocket, OpenSocket } from '../environment.ts'
import { ConnectionError, LimitError, ReplyError } from '../errors.ts'

/** Events of a link. Nothing more comes after `closed`, or after the link was dropped. */
interface LinkListener {
  /** Commands that it sends go into the upgrade, and may never get an answer. @returns True to ask for `TRY` even without any. */
  opening?(link: Link): boolean
  opened(): void
  /** A push that confirms no command; its items without attributes, the kind first. */
  pushed(kind: string, items: readonly RespValue[]): void
  closed(code: number, reason: string): void
  /** The server sent something that is not RESP. The owner has to drop the link. */
  failed(error: unknown): void
}

/** The answer that a command waits for: one reply, or one push per name. */
interface Pending {
  /** Names that are not confirmed yet, as byte strings; empty for commands that get a reply. */
  readonly names?: Set<string> | undefined
  /** Takes the reply, or an error instead of confirmations. */
  replied(value: RespValue): void
  /** Takes the confirmation of a name, as it is read: before anything that follows it. */
  confirmed?(name: string, push: RespPush): void
  /** The link ended before the answer. */
  lost?(): void
}

/** A command that was sent. */
interface Sent extends Pending {
  /** Kind of the pushes that confirm it. */
  readonly kind: string
}

/**
 * One WebSocket: sends commands, matches answers to them in order, and separates pushes.
 *
 * A link lives as long as its socket. So nothing of an old link reaches a new one: its promises reject with `ERR_LOST`, and its
 * events are ignored.
 */
export class Link {
  readonly #socket: ClientSocket
  readonly #clock: ClientClock
  readonly #listener: LinkListener
  readonly #reader = new RespReader({ maxBulkBytes: 64 * 1024 * 1024 })
  readonly #sent: Sent[] = []
  /** The commands in the upgrade, until the server says that it runs them. */
  readonly #offered: Sent[]
  #prefix: readonly string[] = []
  #ended = false
  /** The push `token try`. Undefined if the upgrade did not ask for it, over server-sent events, and with shared tabs. */
  tries: { readonly runsUpgrade: boolean; readonly hasDefaultRoles: boolean } | undefined
  /** The push `token limits`: kind, name, bytes of a command, its arguments. */
  limits: readonly RespValue[] = []
  /** When the last byte arrived, by `elapsedMs`. */
  lastReceivedMs: number
  /** When the last answered `PING` was sent, on the same clock. All output that the server had queued by then has arrived. */
  checkpointMs: number
  /** Every message published before this time has arrived, or was reported as a gap: the checkpoint minus the gateway's lag. */
  deliveredMs = -Infinity
  /** The push `lag`, which precedes a `PONG`: for this long, the gateway cannot vouch for messages of its upstream. */
  #lagMs = 0
  /** The push `retry`: for this long, the server recognizes a repeated `XPUBLISH`. 0 if it is configured to recognize none. */
  retryWindowMs = 0
  /** The server has answered the `PING` that asks for the pushes `retry` and `pipeline`. */
  isProbed = false
  /** The push `pipeline`: the messages that may wait for their replies, and their bytes. Without it, as over server-sent events, they go one at a time. */
  pipeline = { messages: 1, bytes: 0 }
  /** The user of the last push `token accepted`, as a byte string. */
  user: string | undefined

  /** @throws {Error} If the address is not one that a WebSocket can be opened to. */
  constructor(
    clock: ClientClock,
    openSocket: OpenSocket,
    url: string,
    protocols: readonly string[],
    listener: LinkListener,
  ) {
    this.#clock = clock
    this.#listener = listener
    this.checkpointMs = this.lastReceivedMs = elapsedMs(this.#clock)
    const commands: Uint8Array[] = []
    this.#socket = { send: (bytes) => void commands.push(bytes), close: () => undefined }
    const isAsking = listener.opening?.(this) === true || commands.length > 0
    const offer = isAsking ? offerCommands(protocols, concatBytes(commands)) : protocols
    this.#offered = this.#sent.splice(0)
    this.#socket = openSocket(url, offer, {
      opened: () => {
        if (!this.#ended) listener.opened()
      },
      received: (bytes) => this.#receive(bytes),
      closed: (code, reason) => {
        if (this.#ended) return
        this.#end()
        listener.closed(code, reason)
      },
    })
  }

  get isEnded(): boolean {
    return this.#ended
  }

  /** An `AUTH` waits for its reply: a command that is sent now may run as another user. */
  get isLoggingIn(): boolean {
    return this.#sent.some(({ kind }) => kind === 'auth')
  }

  /**
   * Sends a command. Its answers come in the order in which commands were sent.
   *
   * @throws {LimitError} If the server told that it does not take so much.
   * @throws If it cannot be encoded or sent: then no answer is waited for.
   */
  send(args: readonly CommandArgument[], pending: Pending): void {
    if (this.#ended) {
      pending.lost?.()
      return
    }
    const [command = ''] = args
    const kind = typeof command === 'string' ? command.toLowerCase() : ''
    const bytes = encodeCommand([...this.#prefix, ...args])
    this.#check(this.limits[2], bytes.length, 'bytes', 'ws-max-payload')
    this.#check(this.limits[3], this.#prefix.length + args.length, 'arguments', 'ws-max-arguments')
    this.#sent.push({ ...pending, kind })
    try {
      this.#socket.send(bytes, Number(this.limits[2]))
    } catch (error) {
      this.#sent.pop()
      throw error
    }
  }

  /** Sends a command that the worker of shared tabs takes without a reply. */
  notify(args: readonly CommandArgument[]): void {
    this.#socket.send(encodeCommand(args))
  }

  /** Puts a prefix before the command that `call` sends at once. If the server skips it, the error is `SKIPPED`. */
  prefixed<Result>(prefix: readonly string[], call: () => Result): Result {
    this.#prefix = prefix
    try {
      return call()
    } finally {
      this.#prefix = []
    }
  }

  /** As {@link Link.send}. `done` gets the reply as it is read, or the error that {@link Link.call} would throw. */
  request(
    args: readonly CommandArgument[],
    done: (result: RespValue | ReplyError | ConnectionError) => void,
  ): void {
    this.send(args, {
      replied: (value) => done(isError(value) ? replyError(value.message) : value),
      lost: () => done(lostError()),
    })
  }

  /**
   * Sends a command and waits for its reply, or for one confirmation per name.
   *
   * @param names Byte strings, for a command that pushes confirm. Each is deleted as it is confirmed.
   * @param confirmed Called as a confirmation is read, so before anything that follows it. Without `names` the reply confirms.
   * @param rejected The same for an error reply.
   * @throws {RespcastError} `ERR_REPLY` for an error reply, `ERR_LOST` if the link ends first.
   */
  call(
    args: readonly CommandArgument[],
    names?: Set<string>,
    confirmed?: (name?: string) => void,
    rejected?: () => void,
  ): Promise<RespValue> {
    return new Promise((resolve, reject) => {
      this.send(args, {
        names,
        confirmed: (name, push) => {
          confirmed?.(name)
          if (names?.size === 0) resolve(push)
        },
        replied: (value) => {
          if (isError(value)) {
            rejected?.()
            reject(replyError(value.message))
          } else {
            if (!names) confirmed?.()
            resolve(value)
          }
        },
        lost: () => reject(lostError()),
      })
    })
  }

  /**
   * Sends a `PING`, whose reply queues behind all earlier messages, and moves the checkpoint.
   *
   * @returns Resolves on any answer, or when the link ends.
   */
  async ping(): Promise<void> {
    const sentMs = elapsedMs(this.#clock)
    try {
      await this.call(['PING', LAG_PING])
      this.deliveredMs = sentMs - this.#lagMs
    } catch (error) {
      // An error reply keeps its place in the queue too, but comes without the lag.
      if (!(error instanceof ReplyError)) return
    }
    this.checkpointMs = sentMs
  }

  /** Closes the socket and ignores its further events. */
  drop(code?: number, reason?: string): void {
    if (this.#ended) return
    this.#end()
    this.#socket.close(code, reason)
  }

  #receive(bytes: Uint8Array): void {
    if (this.#ended) return
    this.lastReceivedMs = elapsedMs(this.#clock)
    this.#reader.push(bytes)
    // A listener may end the link: then nothing more is read.
    while (!this.#ended) {
      const value = this.#read()
      if (value === undefined) return
      this.#take(withoutAttributes(value))
    }
  }

  #read(): RespValue | undefined {
    try {
      return this.#reader.next()
    } catch (error) {
      this.#listener.failed(error)
      return undefined
    }
  }

  #take(value: RespValue): void {
    if (!isPush(value)) {
      this.#sent.shift()?.replied(value === SKIPPED ? { type: 'error', message: value } : value)
      return
    }
    const [kind, name, first] = value.items
    const kindText = kind instanceof Uint8Array ? byteString(kind) : ''
    const key = name instanceof Uint8Array ? byteString(name) : ''
    if (kindText === 'token' && key === 'try') {
      this.tries = { runsUpgrade: first === 1, hasDefaultRoles: value.items[3] === 1 }
      if (first === 1) this.#sent.unshift(...this.#offered.splice(0))
    }
    if (kindText === 'token' && key === 'limits') this.limits = value.items
    if (kindText === 'token' && key === 'accepted' && first instanceof Uint8Array)
      this.user = byteString(first)
    if (kindText === 'retry') this.retryWindowMs = Number(name)
    if (kindText === 'pipeline') this.pipeline = { messages: Number(name), bytes: Number(first) }
    if (kindText === 'lag') this.#lagMs = Number(name)
    const oldest = this.#sent[0]
    if (oldest?.kind !== kindText || !oldest.names?.delete(key)) {
      this.#listener.pushed(kindText, value.items)
      return
    }
    if (oldest.names.size === 0) this.#sent.shift()
    oldest.confirmed?.(key, value)
  }

  /** A limit that is not known is no number, and nothing is above it. */
  #check(most: RespValue | undefined, count: number, what: string, directive: string): void {
    if (count > Number(most))
      throw new LimitError(
        'ERR_LIMIT',
        `${count} ${what}: the server limit is ${Number(most)} (${directive})`,
      )
  }

  #end(): void {
    this.#ended = true
    for (const pending of this.#sent.splice(0)) pending.lost?.()
  }
}

/** The error for a line that begins with its code. */
export function replyError(line: string): ReplyError {
  return new ReplyError('ERR_REPLY', line, errorPrefix(line))
}

function lostError(): ConnectionError {
  return new ConnectionError('ERR_LOST', 'The connection was lost before the reply')
}

function withoutAttributes(value: RespValue): RespValue {
  return isTagged(value) && value.type === 'attributed' ? withoutAttributes(value.value) : value
}
