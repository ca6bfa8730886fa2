import { BackendError, unknownOutcome } from '../../../../shared/operations/error.ts'
import { accepted, type Link } from '../../../../shared/operations/operation.ts'
import type { CloseAction } from '../../../../shared/protocol/close-codes.ts'
import { encodeCommand, type CommandArgument } from '../../../../shared/protocol/resp/command.ts'
import { RespReader } from '../../../../shared/protocol/resp/reader.ts'
import { textOf } from '../../../../shared/protocol/resp/shape.ts'
import { isPush, type RespValue } from '../../../../shared/protocol/resp/types.ts'
import { systemClock, type Clock } from '../../../foundation/base/clock.ts'
import { nodeText } from '../../../fleet/upstream/node.ts'
import type { Target } from './target.ts'
import type { WebSocketTarget } from './websocket.ts'
import { openTcp, type Wire, type WireListener } from './wire.ts'

/** The longest wait for an ordinary reply. */
export const TIMEOUT_MS = 10_000

/** The pushes that are replies in RESP2. */
const PUBSUB_PUSH = /^p?(message|subscribe|unsubscribe)$/

/** Options of a {@link Connection}. */
export interface ConnectionOptions {
  /** Extends the time limit of replies. */
  readonly waitMs?: number | undefined
  /** The commands may be sent again if their replies are lost. */
  readonly isRepeatable: boolean
  /** Gets the other pushes of a WebSocket, such as `token expiring`. */
  readonly onNotice?: (words: readonly string[]) => void
  readonly clock?: Clock
}

/** A RESP2 connection or WebSocket that opens and logs in at its first command, so that invalid arguments never reach the network. */
export class Connection implements Link {
  user: string | undefined
  /** The error of the socket: a code of Node.js or else a text of ws. */
  socketError: string | undefined
  /** What a page would do, once the WebSocket has closed. */
  closeAction: CloseAction | undefined
  readonly #findTarget: () => Target | WebSocketTarget
  readonly #options: ConnectionOptions
  // A server can have more channels than the default allows in one reply.
  readonly #reader = new RespReader({ maxItems: Number.MAX_SAFE_INTEGER })
  #socket: Wire | undefined
  #address = ''
  #isWebSocket = false
  #previous: Promise<unknown> | undefined
  #hasSent = false
  /** Why no more bytes will arrive. */
  #failure: string | undefined
  #wake = (): void => {}

  constructor(findTarget: () => Target | WebSocketTarget, options: ConnectionOptions) {
    this.#findTarget = findTarget
    this.#options = options
  }

  /** Waits for the reply before it, so that nothing runs as `default` after a failed AUTH. @throws {BackendError} */
  send(command: readonly CommandArgument[]): Promise<RespValue> {
    const reply = (this.#previous ?? this.#open()).then(() => {
      this.#hasSent = true
      return this.#ask(command, this.#options.waitMs)
    })
    this.#previous = reply
    return reply
  }

  /** Pipelines encoded commands, once a {@link send} has logged in. Their replies come from {@link receive}. */
  write(commands: Uint8Array): void {
    this.#socket?.write(commands)
  }

  /** Returns the next value, without a time limit, or undefined once the connection has ended. */
  async receive(): Promise<RespValue | undefined> {
    for (;;) {
      try {
        const value = this.#reader.next()
        if (value !== undefined && isPush(value) && !PUBSUB_PUSH.test(textOf(value.items[0]))) {
          this.#options.onNotice?.(value.items.map(textOf))
          continue
        }
        if (value !== undefined) return value
      } catch {
        this.close('not a RESP port')
      }
      if (this.#failure !== undefined) return undefined
      this.#socket?.resume()
      await this.#nextEvent()
    }
  }

  /** Ends the connection, and any wait for it. */
  close(cause = 'connection closed'): void {
    this.#failure ??= cause
    this.#socket?.destroy()
    this.#wake()
  }

  async #open(): Promise<void> {
    const target = this.#findTarget()
    const { user = '', password = '' } = target
    this.user = user
    const listener: WireListener = {
      open: () => this.#wake(),
      data: (chunk) => {
        // The reader keeps its chunks, and the socket reuses their memory.
        this.#reader.push(Buffer.from(chunk))
        // A slow consumer must not make this process buffer without limit.
        this.#socket?.pause()
        this.#wake()
      },
      end: (cause, action) => {
        if (this.#failure !== undefined) return
        if (action) this.closeAction = action
        else this.socketError = cause
        this.close(cause)
      },
    }
    if ('url' in target) {
      this.#isWebSocket = true
      this.#address = target.url
      this.#socket = (await import('./websocket.ts')).openWebSocket(target, listener)
    } else {
      this.#address = nodeText(target.node)
      this.#socket = openTcp(target, listener)
    }
    await this.#inTime(this.#nextEvent())
    if (this.#failure !== undefined) throw this.#noResponse()
    if (password.length > 0) accepted(await this.#ask(['AUTH', user, password]))
  }

  async #ask(command: readonly CommandArgument[], waitMs?: number): Promise<RespValue> {
    this.#socket?.write(encodeCommand(command))
    const reply = await this.#inTime(this.receive(), waitMs)
    if (reply === undefined) throw this.#noResponse()
    return reply
  }

  #nextEvent(): Promise<void> {
    return new Promise((resolve) => (this.#wake = resolve))
  }

  #inTime<T>(wait: Promise<T>, waitMs = 0): Promise<T> {
    const { clock = systemClock } = this.#options
    const timer = clock.after(TIMEOUT_MS + waitMs, () => this.close('timeout'))
    return wait.finally(() => timer.cancel())
  }

  #noResponse(): NoResponse {
    const remedy =
      this.#failure === 'ECONNREFUSED' && !this.#isWebSocket
        ? '. Start the server, or pass its configuration file or --port.'
        : ''
    const message = `no response from ${this.#address} (${this.#failure})${remedy}`
    if (this.#hasSent && !this.#options.isRepeatable)
      return new NoResponse({ ...unknownOutcome(message), message })
    return new NoResponse({
      code: this.#failure === 'timeout' ? 'TIMEOUT' : 'UNREACHABLE',
      message,
      retry: true,
    })
  }
}

/** A failure of the connection, as opposed to an error reply. */
export class NoResponse extends BackendError {}
