import { fullJitter } from '../../../shared/base/backoff.ts'
import { parsePosition } from '../../../shared/protocol/position.ts'
import type { Position } from '../../../shared/protocol/position.ts'
import type { RespValue } from '../../../shared/protocol/resp/types.ts'
import type { Link } from '../connection/link.ts'
import type { ClientTimer, Environment } from '../environment.ts'
import { ConnectionError } from '../errors.ts'
import { RETRY } from '../registry/registry.ts'
import type { RecordedMessage } from '../types.ts'
import { idOf, isAfter, justBefore } from './cursor.ts'
import type { Cursor } from './cursor.ts'
import { recordedOf } from './history.ts'
import { Past } from './past.ts'
import type { Part, Seen, Step } from './past.ts'
import { textOf } from './pushes.ts'

/** A consumer of a {@link Feed}: a subscription, or a tab. The feed advances its cursor before each call. */
export interface Reader {
  readonly cursor: Cursor
  /** Once it has had no room for a message, it gets none until {@link Feed.resume}. */
  hasRoom(): boolean
  /** Its start is settled. Called before its first message. */
  joined(): void
  deliver(message: RecordedMessage): void
  /** Messages up to its position are missing. */
  gap(): void
  /** It has everything that the server had, and further messages are live. */
  caughtUp(): void
}

/** A push, with the position that the feed had before it. */
type Pushed = readonly [step: Step, before: Position | undefined]

interface Progress {
  readonly reader: Reader
  /** Only an `attached` reader takes pushes. They wait in an array while it reads its past; otherwise it reads them later. */
  route: 'attached' | 'full' | 'detached' | Pushed[]
  /** The rest of a part that it had no room for. Reading only what fits would exceed the server's command rate with a small buffer. */
  unread?: Part | undefined
  retry?: ClientTimer
  isJoined?: boolean
  isCaughtUp: boolean
  /** False for a reader that starts now, until it falls behind. */
  hasPast: boolean
}

/**
 * One confirmed `XSUBSCRIBE` of one channel, shared by readers that may stand at different positions.
 *
 * A reader that starts elsewhere than the subscription, or that cannot keep up with it, reads its past from the history. Positions remove
 * the overlap with the pushes.
 */
export class Feed {
  /** The cursor that the server was given. */
  readonly start: Cursor
  /** The push `xsenders`: the server records the senders of this channel. */
  hasSenders = false
  readonly #channel: Uint8Array
  readonly #environment: Pick<Environment, 'clock' | 'random'>
  readonly #past: Past
  readonly #readers = new Map<Reader, Progress>()
  #seen: Seen

  constructor(
    link: Link,
    channel: Uint8Array,
    start: Cursor,
    environment: Pick<Environment, 'clock' | 'random'>,
  ) {
    this.start = start
    this.#channel = channel
    this.#environment = environment
    this.#past = new Past((args) => link.call(args), channel)
    this.#seen = { since: start.position }
  }

  /** Adds a reader. One that needs every message cannot use a feed that was started with `LATEST`. */
  add(reader: Reader): void {
    const { cursor } = reader
    const hasPast = cursor.position !== undefined || cursor.last > 0
    const progress: Progress = { reader, route: 'attached', isCaughtUp: false, hasPast }
    this.#readers.set(reader, progress)
    const isSame =
      idOf(cursor) === idOf(this.start) &&
      (cursor.position !== undefined || cursor.last === this.start.last)
    if (isSame && !this.#seen.position) join(progress)
    else if (hasPast || !this.#seen.isCurrent) void this.#catchUp(progress)
    else {
      cursor.position = this.#seen.position
      join(progress)
      // Later, so that the caller can add listeners first.
      queueMicrotask(() => this.#announce(progress))
    }
  }

  delete(reader: Reader): void {
    const progress = this.#readers.get(reader)
    if (!progress) return
    progress.route = 'detached'
    progress.retry?.cancel()
    this.#readers.delete(reader)
  }

  clear(): void {
    for (const reader of this.#readers.keys()) this.delete(reader)
  }

  /** A reader has room again. */
  resume(reader: Reader): void {
    const progress = this.#readers.get(reader)
    if (progress?.route === 'full') void this.#catchUp(progress)
  }

  isCaughtUp(reader: Reader): boolean {
    return this.#readers.get(reader)?.isCaughtUp === true
  }

  /** Takes `xmessage`, `xgap` or `xposition`. @param items The kind first. */
  pushed(word: string, items: readonly RespValue[]): void {
    const isMessage = word === 'xmessage'
    // A message of an earlier epoch comes with a second position, which is the one to resume from.
    const position = parsePosition(
      textOf((isMessage ? (items[6] ?? items[3]) : items.at(-1)) ?? null),
    )
    if (!position) return
    const seen = this.#seen
    const before = seen.position ?? this.start.position
    const since = seen.since ?? position
    let content: Step[1]
    if (isMessage) {
      content = recordedOf(this.#channel, items.slice(2))
      this.#seen = { ...seen, position, since, newest: position }
    } else if (word === 'xgap') {
      content = 'gap'
      this.#seen = { position, isCurrent: seen.isCurrent === true, since: position }
    } else {
      const newer = isAfter(position, before) ? position : before
      this.#seen = { ...seen, position: newer, isCurrent: true, since }
    }
    // A handler may add readers, which start after this push.
    for (const progress of Array.from(this.#readers.values())) {
      this.#route(progress, [[position, content], before])
      this.#announce(progress)
    }
  }

  #route(progress: Progress, pushed: Pushed): void {
    const { route, reader } = progress
    if (Array.isArray(route)) route.push(pushed)
    if (route !== 'attached') return
    const [step, before] = pushed
    const { position, isLatest } = reader.cursor
    const isInStep =
      !isAfter(position, before) && !isAfter(before, position) && isLatest === this.start.isLatest
    // The feed's gap says nothing about a reader that stands elsewhere, or that needs only the newest message.
    if (step[1] === 'gap' && !isInStep) void this.#catchUp(progress)
    else take(progress, step)
  }

  async #catchUp(progress: Progress, attempt = 0): Promise<void> {
    const { reader } = progress
    progress.hasPast ||= progress.isJoined === true
    progress.isCaughtUp = false
    for (let isLast = false; !isLast;) {
      if (!reader.hasRoom()) {
        progress.route = 'full'
        return join(progress)
      }
      const held: Pushed[] = (progress.route = [])
      let part: Part
      try {
        part = await (progress.unread ?? this.#past.read(reader.cursor, this.#seen))
      } catch (error) {
        // The next connection starts over.
        if (progress.route === held && !(error instanceof ConnectionError))
          this.#retryLater(progress, attempt)
        return
      }
      if (progress.route !== held) return
      // A reader that wants nothing old has its position by the time it is ready.
      if (part.steps.length === 1 && !part.steps[0]?.[1])
        reader.cursor.position ??= part.steps[0]?.[0]
      join(progress)
      progress.unread = undefined
      for (const [at, step] of part.steps.entries()) {
        if (progress.route === held) take(progress, step)
        if (progress.route === held) continue
        progress.unread = { steps: part.steps.slice(at), isLast: false }
        break
      }
      if (progress.route !== held) return
      isLast = part.isLast
      if (isLast) this.#attach(progress, held)
    }
  }

  #attach(progress: Progress, held: readonly Pushed[]): void {
    progress.route = 'attached'
    for (const pushed of held) this.#route(progress, pushed)
    this.#announce(progress)
  }

  #retryLater(progress: Progress, attempt: number): void {
    const environment = this.#environment
    const waitMs = fullJitter(attempt, RETRY, () => environment.random())
    progress.route = 'detached'
    progress.retry = environment.clock.after(waitMs, () => {
      void this.#catchUp(progress, attempt + 1)
    })
  }

  #announce(progress: Progress): void {
    if (progress.isCaughtUp || progress.route !== 'attached' || !this.#seen.isCurrent) return
    progress.isCaughtUp = true
    progress.reader.caughtUp()
  }
}

function join(progress: Progress): void {
  if (progress.isJoined) return
  progress.isJoined = true
  progress.reader.joined()
}

function take(progress: Progress, [position, content]: Step): void {
  const { reader } = progress
  const { cursor } = reader
  // A position that the server does not know may be beyond that of its gap.
  if (content !== 'gap' && !isAfter(position, cursor.position)) return
  if (typeof content === 'object' && !reader.hasRoom()) {
    cursor.position ??= justBefore(position)
    progress.route = 'full'
    progress.isCaughtUp = false
    return
  }
  cursor.position = position
  if (content === 'gap') reader.gap()
  else if (content)
    reader.deliver({ ...content, replayed: progress.hasPast && !progress.isCaughtUp })
}
