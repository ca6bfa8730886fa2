import { once } from 'node:events'
import { connect, type Socket } from 'node:net'
import { RespReader } from '../../../shared/protocol/resp/reader.ts'
import { isError, isPush, type RespValue } from '../../../shared/protocol/resp/types.ts'
import { encodeCommand } from '../../../test/support/wire/resp-client.ts'
import { textOf, waitUntil } from '../../../test/support/topologies/ask-node.ts'

/** A follower or plain subscriber over TCP that counts a publisher's messages as they arrive. It ends with its gateway. */
export class Receiver {
  received = 0
  xgaps = 0
  /** Messages whose number is not above the one before. */
  disordered = 0
  lastNumber = -1
  onMessage: ((number: number) => void) | undefined
  readonly #socket: Socket
  #isSubscribed = false
  #problem: string | undefined

  private constructor(socket: Socket) {
    this.#socket = socket
    const reader = new RespReader()
    socket.on('error', (error) => (this.#problem = error.message))
    socket.on('data', (chunk: Buffer) => {
      reader.push(chunk)
      for (let value = reader.next(); value !== undefined; value = reader.next()) this.#take(value)
    })
  }

  static async open(port: number): Promise<Receiver> {
    const socket = connect({ port, host: '127.0.0.1', noDelay: true })
    const receiver = new Receiver(socket)
    socket.write(encodeCommand('HELLO', '3'))
    await once(socket, 'data')
    return receiver
  }

  /** Follows channels from one id, and waits until it has caught up. */
  follow(channels: readonly string[], id = '$'): Promise<void> {
    return this.#start('XSUBSCRIBE', 'STREAMS', ...channels, ...channels.map(() => id))
  }

  subscribe(channel: string): Promise<void> {
    return this.#start('SUBSCRIBE', channel)
  }

  /** Waits for the message with this number, or a later one. */
  reach(number: number): Promise<void> {
    return waitUntil(`message ${number}`, () => this.lastNumber >= number)
  }

  close(): void {
    this.#socket.destroy()
  }

  async #start(...command: string[]): Promise<void> {
    this.#socket.write(encodeCommand(...command))
    await waitUntil(
      `the end of ${command[0]}`,
      () => this.#isSubscribed || this.#problem !== undefined,
    )
    if (this.#problem !== undefined) throw new Error(`${command[0]}: ${this.#problem}`)
  }

  #take(value: RespValue): void {
    if (isError(value)) this.#problem = value.message
    if (!isPush(value)) return
    const kind = textOf(value.items[0])
    if (kind === 'subscribe' || kind === 'xposition') this.#isSubscribed = true
    if (kind === 'xgap') this.xgaps++
    if (kind !== 'xmessage' && kind !== 'message') return
    const number = Number(textOf(value.items[2]))
    if (number <= this.lastNumber) this.disordered++
    this.lastNumber = number
    this.received++
    this.onMessage?.(number)
  }
}
