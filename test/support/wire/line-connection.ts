import { onTestFinished } from 'vitest'
import { RespReader } from '../../../shared/protocol/resp/reader.ts'
import { isPush } from '../../../shared/protocol/resp/types.ts'
import { wordsOf } from '../core/history-bed.ts'
import { PresenceView } from '../client/presence-view.ts'
import { connectRaw, type RawClient } from './resp-client.ts'
import { waitUntil } from '../topologies/ask-node.ts'

/** A RESP3 connection to a real server that reads each frame as a list of words. It closes when the test ends. */
export class LineConnection {
  readonly raw: RawClient
  readonly #reader = new RespReader()
  readonly #pushes: string[][] = []
  readonly #replies: string[][] = []
  readonly #views = new Map<string, PresenceView>()

  private constructor(raw: RawClient) {
    this.raw = raw
  }

  static async open(port: number, token?: string): Promise<LineConnection> {
    const connection = new LineConnection(await connectRaw(port))
    onTestFinished(() => connection.raw.destroy())
    await connection.ask('HELLO', '3', ...(token ? ['AUTH', 'jwt', token] : []))
    return connection
  }

  /** Follows one channel, and waits until it has caught up. */
  static async follow(port: number, channel: string, id = '$', ...options: string[]) {
    const connection = await LineConnection.open(port)
    await connection.follow(channel, id, ...options)
    return connection
  }

  async follow(channel: string, id = '$', ...options: string[]): Promise<void> {
    const before = this.pushes('xposition').length
    this.raw.command('XSUBSCRIBE', ...options, 'STREAMS', channel, id)
    await waitUntil(`the replay of ${channel}`, () => {
      if (this.#replies.length > 0) throw new Error(this.#replies.join(' '))
      return this.pushes('xposition').length > before
    })
  }

  /** Sends a command, and returns the words of its reply. */
  async ask(...args: readonly string[]): Promise<string[]> {
    this.raw.command(...args)
    await waitUntil(`the reply to ${args[0]}`, () => this.#read().#replies.length > 0)
    return this.#replies.shift() ?? []
  }

  /** The pushes of these kinds so far. */
  pushes(...kinds: readonly string[]): string[][] {
    return this.#read().#pushes.filter(([kind = '']) => kinds.includes(kind))
  }

  /** The payloads of its followed messages, with `gap` for each gap. */
  get events(): string[] {
    return this.pushes('xmessage', 'xgap').map(([kind, , payload = '']) =>
      kind === 'xgap' ? 'gap' : payload,
    )
  }

  /** The position that it would resume its only channel from. */
  get position(): string {
    const [kind, ...words] = this.pushes('xmessage', 'xgap', 'xposition').at(-1) ?? []
    return (kind === 'xmessage' ? words[2] : words.at(-1)) ?? ''
  }

  /** A watched room, as the pushes so far describe it. */
  view(room: string): PresenceView {
    return this.#read().#viewOf(room)
  }

  #viewOf(room: string): PresenceView {
    const view = this.#views.get(room) ?? new PresenceView()
    this.#views.set(room, view)
    return view
  }

  #read(): this {
    this.#reader.push(Buffer.from(this.raw.takeAll(), 'latin1'))
    for (let value = this.#reader.next(); value !== undefined; value = this.#reader.next()) {
      const words = wordsOf(value)
      ;(isPush(value) ? this.#pushes : this.#replies).push(words)
      if (isPush(value) && words[0] === 'presence') this.#viewOf(words[1] ?? '').apply(value.items)
    }
    return this
  }
}
