import { RespReader } from '../../../shared/protocol/resp/reader.ts'
import { isError, isPush, type RespValue } from '../../../shared/protocol/resp/types.ts'
import { encodeCommand } from '../../support/wire/resp-client.ts'
import { textOf } from '../../support/topologies/ask-node.ts'
import { connectTcp, connectWebSocket, type Wire } from '../checker/wire.ts'

/** The way in: a WebSocket with a token, or TCP with the arguments of AUTH, if any. */
export type Access =
  | { readonly wsUrl: string; readonly token: string }
  | { readonly port: number; readonly auth?: readonly [user: string, secret: string] }

/** A RESP3 connection that hands out pushes as they arrive. */
export class Connection {
  isOpen = true
  /** Gets each push without its trailing null. The error reply to a subscription arrives as `error <message>`. */
  onPush: (words: readonly string[]) => void = () => {}
  /** Gets each push as it was parsed. */
  onItems: (items: readonly RespValue[]) => void = () => {}
  onClose: () => void = () => {}
  readonly wire: Wire
  readonly #reader = new RespReader()
  readonly #due: ((reply: RespValue | undefined) => void)[] = []
  #last: Promise<unknown> = Promise.resolve()

  private constructor(wire: Wire) {
    this.wire = wire
    wire.listen({ bytes: (chunk) => this.#read(chunk), closed: () => this.close() })
  }

  /** @throws Error The connection or the login failed. */
  static async open(access: Access): Promise<Connection> {
    const connection = new Connection(
      await ('wsUrl' in access
        ? connectWebSocket(access.wsUrl, access.token)
        : connectTcp(access.port)),
    )
    const auth = 'auth' in access ? ['AUTH', ...access.auth] : []
    const reply = await connection.ask('HELLO', '3', ...auth)
    if (reply !== undefined && !isError(reply)) return connection
    connection.close()
    throw new Error(`login failed: ${reply?.message ?? 'connection closed'}`)
  }

  /** Sends a command that is confirmed by pushes. */
  send(...args: readonly string[]): void {
    if (this.isOpen) this.wire.send(encodeCommand(...args))
  }

  /** @returns The reply, or undefined if the connection closes first. */
  ask(...args: readonly string[]): Promise<RespValue | undefined> {
    if (!this.isOpen) return Promise.resolve(undefined)
    this.send(...args)
    const reply = new Promise<RespValue | undefined>((resolve) => this.#due.push(resolve))
    this.#last = reply
    return reply
  }

  /** Settles when no reply is due. */
  async idle(): Promise<void> {
    await this.#last
  }

  close(): void {
    if (!this.isOpen) return
    this.isOpen = false
    this.wire.close()
    for (const resolve of this.#due.splice(0)) resolve(undefined)
    this.onClose()
  }

  #read(chunk: Buffer): void {
    if (!this.isOpen) return
    this.#reader.push(chunk)
    for (let value = this.#reader.next(); value !== undefined; value = this.#reader.next()) {
      if (isPush(value)) this.onItems(value.items)
      if (isPush(value)) this.onPush(value.items.filter((item) => item !== null).map(wordOf))
      else if (this.#due.length > 0) this.#due.shift()?.(value)
      else this.onPush(['error', isError(value) ? value.message : wordOf(value)])
    }
  }
}

function wordOf(value: RespValue): string {
  return value instanceof Uint8Array ? textOf(value) : JSON.stringify(value)
}
