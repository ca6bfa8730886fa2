import { isError, type RespValue } from '../../../../shared/protocol/resp/types.ts'
import type { Clock } from '../../../foundation/base/clock.ts'
import type { Connection } from '../connection.ts'
import { fieldsOf, isTransient, itemsOf } from '../replies.ts'

/**
 * Notices when a node's incoming bus links are made anew, as after a stall of half the node timeout. What a peer published in between
 * is lost, even if every probe has arrived.
 */
export class BusLinks {
  readonly #clock: Clock
  readonly #connection: Connection
  readonly #onReset: (peer: string, sinceMs: number) => void
  /** By the peer's node id: when the link was created, and when it was last asked for, in monotonic milliseconds. */
  readonly #links = new Map<string, { readonly created: string; readonly seenMs: number }>()
  #isAsking = false
  /** The connection on which the node rejected the command, by the time at which it came up. */
  #rejectedOn: number | undefined

  constructor(
    clock: Clock,
    connection: Connection,
    onReset: (peer: string, sinceMs: number) => void,
  ) {
    this.#clock = clock
    this.#connection = connection
    this.#onReset = onReset
  }

  poll(): void {
    const { sinceMs } = this.#connection.state
    if (this.#isAsking || this.#rejectedOn === sinceMs) return
    this.#isAsking = true
    const askedMs = this.#clock.monotonicMs()
    const answered = (reply: RespValue): void => {
      this.#isAsking = false
      if (isError(reply) && !isTransient(reply.message)) this.#rejectedOn = sinceMs
      for (const link of itemsOf(reply)) this.#take(fieldsOf(link), askedMs)
    }
    this.#connection.ask({ answered, lost: () => (this.#isAsking = false) }, ['CLUSTER', 'LINKS'])
  }

  #take(link: ReadonlyMap<string, string>, seenMs: number): void {
    if (link.get('direction') !== 'from') return
    const [peer = '', created = ''] = [link.get('node'), link.get('create-time')]
    const before = this.#links.get(peer)
    this.#links.set(peer, { created, seenMs })
    if (before && before.created !== created) this.#onReset(peer, before.seenMs)
  }
}
