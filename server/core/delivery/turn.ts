import type { MessageKind } from '../resp/push.ts'
import type { Arenas } from './arenas.ts'
import { Backlog } from './backlog.ts'
import type { Segment } from './segment.ts'

/** `latest` is an `xmessage` to followers that asked for `LATEST`. */
export type MeteredKind = MessageKind | 'latest'

/** Places that are kept from turn to turn. */
const KEPT_PLACES = 1_024

/** Number of full segments that are checked for reuse of their memory. */
const FILLED_SEGMENTS = 8

/** Subscribers that share a segment. */
export interface Sharing {
  readonly open: Segment | undefined
  /** Ends the segment: the next message begins another. @returns It. */
  seal(): Segment | undefined
}

/** Counts deliveries by channel or pattern. */
interface DeliveryMeter {
  count(kind: MeteredKind, name: string, receivers: number, payloadBytes: number): void
}

/** The segments that are open until all subscribers have been written. */
export class Turn {
  readonly arenas: Arenas
  readonly backlog = new Backlog()
  /** Of all messages of this turn, each counted once. */
  bytes = 0
  /** Counts messages by name while an operator watches. */
  meter: DeliveryMeter | undefined
  #sharing: (Sharing | undefined)[] = []
  #count = 0
  /** Sealed in the middle of the turn. */
  #filled: Segment[] = []

  constructor(arenas: Arenas) {
    this.arenas = arenas
  }

  /** Counts one encoded message. */
  queued(bytes: number, receivers: number): void {
    this.bytes += bytes
    this.backlog.addMessage(bytes, receivers)
  }

  /** Notes a segment that has been begun, to be sealed at the end. */
  began(sharing: Sharing): void {
    this.#sharing[this.#count++] = sharing
  }

  /** Notes a full segment. A turn may last as long as there is load, so memory that has been sent is reused. */
  filled(segment: Segment): void {
    this.#filled.push(segment)
    this.#filled = this.#filled.filter((one) => !one.recycle()).slice(-FILLED_SEGMENTS)
  }

  /** Seals and recycles the segments that have been sent, while the others stay open. */
  trim(): void {
    const count = this.#count
    this.#count = 0
    for (let i = 0; i < count; i++) {
      const sharing = this.#sharing[i]
      this.#sharing[i] = undefined
      if (sharing?.open?.isQueued === true) this.began(sharing)
      else sharing?.seal()?.recycle()
    }
  }

  /** Seals the open segments, and reuses the memory of those that all subscribers were sent. */
  end(): void {
    for (let i = 0; i < this.#count; i++) {
      this.#sharing[i]?.seal()?.recycle()
      this.#sharing[i] = undefined
    }
    if (this.#count > KEPT_PLACES) this.#sharing = []
    this.#count = this.bytes = 0
    if (this.#filled.length === 0) return
    for (const segment of this.#filled) segment.recycle()
    this.#filled = []
  }
}
