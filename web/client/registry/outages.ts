import { byteString } from '../../../shared/base/bytes.ts'
import { RELOAD_PING, type PausedScope } from '../../../shared/protocol/outage-pushes.ts'
import { parsePosition, type Position } from '../../../shared/protocol/position.ts'
import type { RespValue } from '../../../shared/protocol/resp/types.ts'
import type { Link } from '../connection/link.ts'
import { elapsedMs } from '../elapsed.ts'
import type { ClientClock, ClientTimer } from '../environment.ts'
import { textOf } from '../subscription/pushes.ts'
import type { Handle } from './handle.ts'

/** The end of a time in which publishes could fail. */
export interface Outage {
  /** The same on each connection and gateway. */
  readonly id: RespValue | undefined
  /** By `elapsedMs`. */
  readonly endMs: number
  readonly head: Position | undefined
}

interface OutagesParts {
  readonly clock: ClientClock
  link(): Link | undefined
  handles(): Handle[]
  /** The server has reported another outage. */
  ended(agoMs: number): void
}

/** Tracks the server's outages, and runs the page's reloads together, at the time that the server assigns. */
export class Outages {
  last: Outage | undefined
  readonly #parts: OutagesParts
  readonly #due = new Map<Handle, () => void>()
  #paused: string[] = []
  /** The link that was asked for a time, until that time. */
  #asked: Link | undefined
  #waitMs = 0
  #timer: ClientTimer | undefined

  constructor(parts: OutagesParts) {
    this.#parts = parts
  }

  get nowMs(): number {
    return elapsedMs(this.#parts.clock)
  }

  isPaused(scope: PausedScope): boolean {
    return this.#paused.includes(scope)
  }

  /** Takes `reload`, `paused` or `outage`, and ignores other pushes. */
  pushed(kind: string, items: readonly RespValue[]): void {
    if (kind === 'reload') this.#waitMs = Number(items[1])
    if (kind === 'paused') {
      this.#paused = items.flatMap((item) => (item instanceof Uint8Array ? byteString(item) : []))
    } else if (kind === 'outage' && items[2] !== this.last?.id) {
      const [, head = null, id, agoMs] = items
      this.last = { id, endMs: this.nowMs - Number(agoMs), head: parsePosition(textOf(head)) }
      this.#parts.ended(Number(agoMs))
    } else return
    for (const handle of this.#parts.handles()) handle.refresh()
  }

  offline(): void {
    this.#timer?.cancel()
    this.#asked = undefined
    this.#paused = []
    this.#waitMs = 0
  }

  /** Calls `reload` once, when the handle is live. A reload during an outage would have to be repeated after it. */
  defer(reload: () => void, handle: Handle): void {
    this.#due.set(handle, reload)
    this.advance(handle)
  }

  /** Asks for a time, if the handle's status allows a reload that is due. */
  advance(handle: Handle): void {
    const link = this.#parts.link()
    if (handle.status === 'ended') this.#due.delete(handle)
    if (!link || this.#asked || !handle.isReceiving || !this.#due.has(handle)) return
    this.#asked = link
    // Any reply will do. It follows the gaps of the subscriptions that were sent before.
    link.send(['PING', RELOAD_PING], {
      replied: () => {
        if (this.#waitMs > 0) this.#timer = this.#parts.clock.after(this.#waitMs, () => this.#run())
        else this.#run()
      },
    })
  }

  #run(): void {
    this.#asked = undefined
    for (const [handle, reload] of Array.from(this.#due))
      if (handle.isReceiving && this.#due.delete(handle)) reload()
  }
}
