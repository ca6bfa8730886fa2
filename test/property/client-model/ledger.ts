import { parsePosition, type Position } from '../../../shared/protocol/position.ts'
import type { Gap } from '../../../web/client/index.ts'

/** The truth about one channel. A message is its number. */
export class Channel {
  readonly name: string
  readonly published: number[] = []
  /** The newest message that the history no longer keeps. */
  floor = 0

  constructor(name: string) {
    this.name = name
  }
}

/** The server's history, as the model knows it. */
export interface Timeline {
  head(): Position
  /** The epoch at the last check. A page that has not noticed a later one may still start a subscription in it. */
  checkedEpoch: number
}

/** What one subscriber has been given, across its remounts, checked against the client's contract. */
export class Ledger {
  readonly violations: string[] = []
  readonly #channel: Channel
  readonly #timeline: Timeline
  readonly #isLatest: boolean
  readonly #received = new Set<number>()
  /** It is owed every message after this one. A relative start is known once it has a message, or has caught up. */
  #start: number | undefined
  #newest = 0
  #gapsTo = 0
  /** Only a loss after this position, or another epoch, justifies a gap. */
  #held: Position
  /** The epoch in which it first subscribed. */
  readonly #firstEpoch: number

  constructor(channel: Channel, timeline: Timeline, from: Position | undefined, isLatest: boolean) {
    this.#channel = channel
    this.#timeline = timeline
    this.#isLatest = isLatest
    this.#start = from?.number
    this.#newest = from?.number ?? 0
    this.#held = from ?? { epoch: timeline.checkedEpoch, number: 0 }
    this.#firstEpoch = this.#held.epoch
  }

  message(number: number): void {
    if (number <= this.#newest) this.violations.push(`got ${number} after ${this.#newest}`)
    this.#start = Math.min(this.#start ?? Infinity, number - 1)
    this.#newest = number
    this.#received.add(number)
    this.#held = { ...this.#held, number: Math.max(this.#held.number, number) }
  }

  /** @param isExcused It chose to drop messages. */
  gap({ position: text }: Gap, isExcused: boolean): void {
    const position = text === undefined ? undefined : parsePosition(text)
    const head = this.#timeline.head()
    // Without a position, its connection ended before it knew where it had started.
    const isJustified =
      !position || this.#held.epoch !== head.epoch || this.#channel.floor > this.#held.number
    if (!isJustified && !isExcused) this.violations.push(`needless gap to ${text}`)
    this.#gapsTo = Math.max(this.#gapsTo, (position ?? head).number)
    if (position && !isExcused) this.#held = position
  }

  /** @param last The number of kept messages that it asked for, if its start is relative. */
  caughtUp(last: number): void {
    const { published, floor } = this.#channel
    const asked = last === 0 ? this.#timeline.head().number : (published.at(-last - 1) ?? 0)
    this.#start ??= Math.max(asked, floor)
  }

  /** It subscribes again from the position that it stored. */
  resume(stored: Position): void {
    this.#start ??= stored.number
    // Within one epoch, a stored position must not lead to a gap.
    const epoch = Math.max(stored.epoch, this.#firstEpoch)
    this.#held = { epoch, number: Math.max(stored.number, this.#newest) }
  }

  /** The messages that it neither has nor was given a gap for. */
  get missing(): number[] {
    const { published } = this.#channel
    const after = Math.max(this.#start ?? Infinity, this.#gapsTo)
    const owed = this.#isLatest ? published.slice(-1) : published
    return owed.filter((number) => number > after && !this.#received.has(number))
  }
}
