import { connect, type Socket } from 'node:net'
import { RespReader } from '../../shared/protocol/resp/reader.ts'
import { isError, isPush, type RespValue } from '../../shared/protocol/resp/types.ts'
import { textOf } from '../../test/support/topologies/ask-node.ts'
import { encodeCommand } from '../../test/support/wire/resp-client.ts'
import { benchToken } from '../tokens.ts'

export const ROOMS_PER_PAGE = 5

interface Page {
  readonly inbox: string
  readonly socket: Socket
  /** Its subscriptions and snapshots that have not arrived yet. */
  missing: number
}

/** Open pages, over TCP. Each follows its inbox, and is a member and a watcher of five rooms. A load replaces the oldest page. */
export class Pages {
  /** Pages that are not live yet. */
  loading = 0
  problem: string | undefined
  readonly #ports: readonly number[]
  readonly #size: number
  readonly #onMessage: (payload: string) => void
  readonly #open: Page[] = []
  #loads = 0

  constructor(ports: readonly number[], size: number, onMessage: (payload: string) => void) {
    this.#ports = ports
    this.#size = size
    this.#onMessage = onMessage
  }

  /** The inbox of a live page that stays open for a while. */
  randomInbox(): string {
    const page = this.#open[Math.floor((0.25 + Math.random() * 0.5) * this.#open.length)]
    return page.inbox
  }

  load(): void {
    if (this.#open.length === this.#size) this.#open.shift()?.socket.end()
    const user = `page-${this.#loads++}`
    const port = this.#ports[this.#loads % this.#ports.length]
    const socket = connect({ port, host: '127.0.0.1', noDelay: true })
    const page = { inbox: `inbox:${user}`, socket, missing: 1 + 2 * ROOMS_PER_PAGE }
    this.#open.push(page)
    this.loading++
    const reader = new RespReader()
    socket.on('error', (error) => (this.problem ??= `${user}: ${error.message}`))
    socket.on('data', (chunk: Buffer) => {
      reader.push(chunk)
      for (let value = reader.next(); value !== undefined; value = reader.next())
        this.#take(page, value)
    })
    // With so many rooms, three of four are new to their gateway, as rooms of ten are among 40 gateways.
    const choices = (4 * this.#size) / this.#ports.length
    const rooms = Array.from(
      { length: ROOMS_PER_PAGE },
      (_, at) => `room:${at}:${Math.floor(Math.random() * choices)}`,
    )
    const commands = [
      ['HELLO', '3', 'AUTH', 'jwt', benchToken('HS256', { sub: user })],
      ['XSUBSCRIBE', 'STREAMS', page.inbox, '$'],
      ['SUBSCRIBE', ...rooms],
      ...rooms.map((room) => ['PRESENCE', 'WATCH', room]),
    ]
    socket.write(Buffer.concat(commands.map((command) => encodeCommand(...command))))
  }

  close(): void {
    for (const { socket } of this.#open) socket.destroy()
  }

  #take(page: Page, value: RespValue): void {
    if (isError(value)) this.problem ??= value.message
    if (!isPush(value)) return
    const kind = textOf(value.items[0])
    if (kind === 'xmessage') return this.#onMessage(textOf(value.items[2]))
    if (kind === 'xgap') this.problem ??= `a gap in ${page.inbox}`
    const isSnapshot = kind === 'presence' && textOf(value.items[2]) === 'snapshot'
    const isStep = isSnapshot || kind === 'xposition' || kind === 'subscribe'
    if (isStep && --page.missing === 0) this.loading--
  }
}
