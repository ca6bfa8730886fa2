import { byteString, utf8Text } from '../../../shared/base/bytes.ts'
import type { RespValue } from '../../../shared/protocol/resp/types.ts'
import { bytesOf, warnIfPattern } from '../arguments.ts'
import type { Link } from '../connection/link.ts'
import { deniedLine, isPresenceUngranted, NO_PRESENCE_GRANT } from '../denial-text.ts'
import { ClosedError, ConnectionError, isTemporary, ReplyError } from '../errors.ts'
import type { DeniedError, RespcastError } from '../errors.ts'
import { isHeld, type Entry } from '../registry/phases.ts'
import { Registry, type RegistryParts } from '../registry/registry.ts'
import type { Bytes, Denial } from '../types.ts'
import { ownStateOf, setCommand } from './own-state.ts'
import type { OwnState } from './own-state.ts'
import { Room } from './room.ts'
import type { PresenceOptions, StateOptions } from './types.ts'
import { applyPush } from './watch.ts'
import type { Watch } from './watch.ts'

interface Watched extends Entry<Room>, Watch {
  own?: OwnState | undefined
}

/** Registry of the rooms of the application, and of the states that it has set in them. Its ids are the keys of the channels. */
export class Rooms extends Registry<Room, Watched> {
  readonly #isJoining: (key: string) => boolean
  /** Undefined before a login, and after `disconnect()`. */
  #user: string | undefined

  /** @param isJoining Reports whether a subscription that will make the user a member of a channel is pending. */
  constructor(parts: RegistryParts, isJoining: (key: string) => boolean) {
    super(parts)
    this.#isJoining = isJoining
  }

  /** Adds a room, and watches its channel if that is new and a connection is there. */
  add(channel: Bytes, options: PresenceOptions): Room {
    const bytes = bytesOf(channel, 'A channel')
    const key = byteString(bytes)
    warnIfPattern(bytes)
    const room: Room = new Room(
      {
        name: utf8Text(bytes),
        options,
        events: this.parts.events,
        isInterrupted: () => this.parts.outages.isPaused('presence'),
        join: (mayAsk) =>
          this.#join(this.entries.get(key) ?? this.entryOf('channel', bytes, key), room, mayAsk),
        leave: (error) => this.remove(key, room, error),
      },
      Boolean(options.countOnly),
      (state, stateOptions) => this.#setState(key, room, state, stateOptions ?? {}),
    )
    room.start()
    return room
  }

  /** Takes `presence` or `unwatch`. @param key The second item, as a byte string. */
  pushed(word: string, items: readonly RespValue[], key: string): void {
    const entry = this.entries.get(key)
    if (word === 'unwatch' && entry?.phase === 'live') return this.lose(entry)
    if (word !== 'presence' || entry?.phase !== 'live') return
    applyPush(entry, items)
    const { own, members } = entry
    const shown = members?.get(own?.user ?? '')?.state
    if (own?.phase === 'applied' && shown !== undefined) own.isReplaced = shown !== own.text
    update(entry)
  }

  /** A subscription to a channel was confirmed, so the user may be a new member of it. */
  subscribed(key: string): void {
    const entry = this.entries.get(key)
    if (entry) void this.#restore(entry)
  }

  /** Forgets the states of any other user. @param user Undefined: the next login may be any user's. */
  signedIn(user: string | undefined): void {
    this.#user = user
    if (user === undefined) return
    for (const entry of this.all()) {
      if (entry.own && (entry.own.user ??= user) !== user) entry.own = undefined
    }
  }

  protected batchesOf(entries: readonly Watched[]): Watched[][] {
    return entries.map((entry) => [entry])
  }

  protected request(link: Link, batch: readonly Watched[]): Promise<unknown> {
    const entry = batch[0] as Watched
    const countOnly = (entry.countOnly = isCountOnly(entry))
    const mode = countOnly ? ['COUNT'] : []
    return link.call(['PRESENCE', 'WATCH', entry.bytes, ...mode], undefined, () => {
      entry.count = undefined
      entry.isOnServer = true
      // Otherwise a request for the other mode follows.
      if (countOnly !== entry.countOnly) return
      this.confirmed(entry)
      if (entry.handles.size > 0) this.#adjust(entry)
    })
  }

  protected withdraw(link: Link, { bytes }: Watched): Promise<unknown> {
    return link.call(['PRESENCE', 'UNWATCH', bytes])
  }

  protected override retryOthers(): Promise<void>[] {
    return this.all().flatMap((entry) => (entry.own?.isDue ? this.#restore(entry) : []))
  }

  protected override denialOf(entry: Watched, code: string, message: string): Denial {
    return { ...super.denialOf(entry, code, message), presence: true }
  }

  protected override printable(denial: Denial, error: DeniedError): DeniedError | string {
    if (!isPresenceUngranted(denial)) return error
    return deniedLine(denial, denial.reason ?? NO_PRESENCE_GRANT)
  }

  protected override async remove(key: string, room: Room, error: RespcastError): Promise<void> {
    const left = super.remove(key, room, error)
    const entry = this.entries.get(key)
    if (entry) this.#adjust(entry)
    await left
  }

  #join(entry: Watched, room: Room, mayAsk: boolean): void {
    this.hold(entry, room, mayAsk)
    this.#adjust(entry)
    void this.askAll([entry])
    room.enter('pending')
    // Later, so that the caller can add listeners first.
    queueMicrotask(() => update(entry))
    this.parts.joined()
  }

  /** Watches again if the rooms of a channel need the other mode. */
  #adjust(entry: Watched): void {
    if (entry.isTried) return
    if (isHeld(entry) && entry.countOnly !== isCountOnly(entry)) void this.ask([entry])
  }

  /** Sends the page's state, and keeps it unless it is rejected. */
  async #setState(key: string, room: Room, text: string, options: StateOptions): Promise<void> {
    const entry = this.entries.get(key)
    if (!entry?.handles.has(room)) throw new ClosedError('ERR_CLOSED', 'The room was closed')
    const own = ownStateOf(text, options, this.#user, this.nowMs)
    own.before = entry.own
    entry.own = own
    try {
      await this.#send(entry, own, false)
      own.before = undefined
    } catch (error) {
      own.phase = 'rejected'
      while (entry.own?.phase === 'rejected') entry.own = entry.own.before
      throw error
    }
  }

  /** Sends a state that has waited for the membership, or that the server may have forgotten. */
  async #restore(entry: Watched): Promise<void> {
    const { link } = this
    const { own } = entry
    if (
      !own ||
      own.isInFlight ||
      own.isReplaced ||
      own.user !== this.#user ||
      own.untilMs <= this.nowMs
    )
      return
    const isRestore = own.phase === 'applied'
    own.isDue = false
    try {
      await this.#send(entry, own, isRestore)
    } catch (error) {
      // The subscription has ended meanwhile, and the next one sends the state again.
      if (link !== this.link || entry.own !== own || isNotMember(error)) return
      own.isDue = error instanceof ReplyError && isTemporary(error)
      if (own.isDue) return this.retryLater([])
      entry.own = undefined
      this.parts.events.report(error)
    }
  }

  /** Resolves too if the state has to wait for a connection or a subscription. @throws {RespcastError} If it is rejected. */
  async #send(entry: Watched, own: OwnState, isRestore: boolean): Promise<void> {
    const { link } = this
    if (!link) return
    let isEarly = false
    own.isInFlight = true
    const answered = (): void => {
      own.isInFlight = false
      // As the reply is read: the subscription's confirmation may be next, and sends the state again.
      isEarly = this.#isJoining(entry.key)
    }
    try {
      const command = setCommand(entry.bytes, own, this.nowMs, isRestore)
      await link.call(command, undefined, answered, answered)
      own.phase = 'applied'
    } catch (error) {
      if (error instanceof ConnectionError) own.isInFlight = false
      else if (!(isEarly && isNotMember(error))) throw error
    }
  }
}

function isNotMember(error: unknown): boolean {
  return error instanceof ReplyError && error.prefix === 'NOTMEMBER'
}

function isCountOnly({ handles }: Watched): boolean {
  return [...handles].every((room) => room.countOnly)
}

function update(entry: Watched): void {
  for (const room of Array.from(entry.handles)) if (entry.phase === 'live') room.update(entry)
}
