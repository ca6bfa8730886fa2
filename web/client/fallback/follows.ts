import { parsePosition, type Position } from '../../../shared/protocol/position.ts'
import type { RespValue } from '../../../shared/protocol/resp/types.ts'
import type { Command } from '../imitation/commands.ts'
import { messagePush, pushOf } from '../imitation/replies.ts'
import { idOf } from '../subscription/cursor.ts'
import { field, has, percentEncoded, recordedOf, type EventData } from './http-format.ts'

/** One channel of an XSUBSCRIBE. */
interface Follow {
  /** Where the next stream starts: a position, `0` or `last:<n>`. */
  start: string
  readonly isLatest: boolean
  readonly hasTime: boolean
}

type Push = (push: RespValue) => void

/** The followed channels of a socket. Turns their events into pushes, and keeps the positions at which another stream continues. */
export class Follows {
  readonly #push: Push
  readonly #follows = new Map<string, Follow>()
  /** Channels that the stream in use has yet to confirm. Its positions do not cover them. */
  #unconfirmed = new Set<string>()
  readonly #withSenders = new Set<string>()
  #onResumable: (() => void) | undefined

  constructor(push: Push) {
    this.#push = push
  }

  get size(): number {
    return this.#follows.size
  }

  has(channel: string): boolean {
    return this.#follows.has(channel)
  }

  keys(): Iterable<string> {
    return this.#follows.keys()
  }

  /** A channel that is held keeps its position, unless the command replaces it. */
  add({ cursors, hasTime, replaces }: Command<'follow'>): void {
    for (const [channel, cursor] of cursors) {
      if (this.#follows.has(channel) && !replaces) continue
      const id = idOf(cursor)
      const start = id === '$' || id === '+' ? `last:${cursor.last}` : id
      this.#follows.set(channel, { start, isLatest: cursor.isLatest, hasTime })
    }
  }

  delete(channel: string): boolean {
    const wasHeld = this.#follows.delete(channel)
    this.#unconfirmed.delete(channel)
    this.#withSenders.delete(channel)
    this.#check()
    return wasHeld
  }

  clear(): void {
    this.#follows.clear()
    this.#check()
  }

  /** Resolves once every channel has a position. A stream that is replaced earlier could lose messages unnoticed. */
  resumable(): Promise<void> {
    return new Promise((resolve) => {
      this.#onResumable = resolve
      this.#check()
    })
  }

  /** The query parameters for the channels that are held, and for those to be added. */
  query(added: readonly Command<'follow'>[]): string[] {
    const all = new Follows(this.#push)
    for (const entry of this.#follows) all.#follows.set(...entry)
    for (const command of added) all.add(command)
    if (all.size === 0) return []
    const starts = [...all.#follows.values()].map(
      ({ start, isLatest }) => (isLatest ? 'latest:' : '') + start,
    )
    return [
      ...[...all.keys()].map((channel) => `follow=${percentEncoded(channel)}`),
      // Colons stay as they are, because servers limit the length of a URL.
      `starts=${starts.map(percentEncoded).join().replaceAll('%3a', ':')}`,
      // Also for the position to resume from, which comes with the time.
      'time',
    ]
  }

  /** Another stream is in use. */
  restart(): void {
    this.#unconfirmed = new Set(this.#follows.keys())
  }

  confirmed(channel: string): void {
    this.#unconfirmed.delete(channel)
    // The previous stream may have had another rule, and this one reports its own next.
    if (this.#withSenders.has(channel)) this.senders(channel, 0)
  }

  senders(channel: string, recorded: number): void {
    if (!this.#follows.has(channel)) return
    if (recorded) this.#withSenders.add(channel)
    else this.#withSenders.delete(channel)
    this.#push(pushOf('xsenders', channel, recorded))
  }

  message(data: EventData): void {
    const channel = field(data, 'channel')
    const resume = field(data, has(data, 'resume') ? 'resume' : 'position')
    const follow = this.#move(channel, resume)
    if (follow)
      this.#push(messagePush(channel, recordedOf(data), follow.hasTime ? resume : undefined))
  }

  gap(data: EventData): void {
    const channel = field(data, 'channel')
    const position = field(data, 'position')
    if (this.#move(channel, position)) this.#push(pushOf('xgap', channel, position))
  }

  position(data: EventData): void {
    const text = field(data, 'position')
    const position = parsePosition(text)
    // The server sends another one after the last confirmation.
    if (position === undefined || this.#unconfirmed.size > 0) return
    for (const follow of this.#follows.values()) {
      const held = positionOf(follow)
      if (held?.epoch !== position.epoch || held.number < position.number) follow.start = text
    }
    this.#check()
    this.#push(pushOf('xposition', text))
  }

  /** @returns Undefined for a channel that was given up, though the stream still has it. */
  #move(channel: string, position: string): Follow | undefined {
    const follow = this.#follows.get(channel)
    if (follow) follow.start = position
    this.#check()
    return follow
  }

  #check(): void {
    if (this.#onResumable === undefined || ![...this.#follows.values()].every(positionOf)) return
    this.#onResumable()
    this.#onResumable = undefined
  }
}

/** Undefined while the start is relative to the time of the request. */
function positionOf({ start }: Follow): Position | undefined {
  const position = parsePosition(start)
  return position?.epoch === 0 ? undefined : position
}
