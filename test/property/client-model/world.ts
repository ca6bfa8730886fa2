import { setTimeout as delay } from 'node:timers/promises'
import { formatPosition } from '../../../shared/protocol/position.ts'
import type { From, OpenSocket, PresenceRoom } from '../../../web/client/index.ts'
import { ENVIRONMENT } from '../../support/client/browser-client.ts'
import { Channel, type Timeline } from './ledger.ts'
import { Page, type Library, type Transport } from './page.ts'
import { Reader, type Style } from './reader.ts'
import { KEPT, type Stage } from './stage.ts'

/** This only ends a sequence whose client never gets there. */
const PATIENCE_MS = 10_000

export interface PageSetup {
  readonly transport: Transport
  readonly resume: boolean
  /** Such a page cannot see that another has replaced its state. */
  readonly countOnly: boolean
}

/** What the model knows of a user in the first channel since the last check. */
interface Member {
  /** The pages that have held the room all along. */
  holders: Set<Page>
  /** A page has given the room up. */
  wasReleased: boolean
  /** The server's member at the last check. */
  serial: number | undefined
  /** The state that the user must have; undefined if the server may have forgotten it. */
  state: string | undefined
}

let worlds = 0

/** Three pages of two users on two channels, and the model that they are checked against. */
export class World {
  readonly pages: Page[]
  readonly channels: Channel[]
  readonly readers: Reader[] = []
  /** Positions that an application could have stored. */
  readonly marks: string[]
  readonly #stage: Stage
  readonly #timeline: Timeline
  readonly #users: string[]
  readonly #rooms: PresenceRoom[]
  readonly #members = new Map<string, Member>()
  readonly #closed: Reader[] = []
  #wasCut = false
  #states = 0

  constructor(stage: Stage, library: Library, setups: readonly PageSetup[]) {
    const id = ++worlds
    this.#stage = stage
    this.#timeline = { head: () => stage.history.head, checkedEpoch: stage.history.head.epoch }
    this.#users = [`ann${id}`, `bob${id}`]
    this.channels = ['a', 'b'].map((name) => new Channel(`room:${id}:${name}`))
    this.marks = [formatPosition(stage.history.head)]
    const hubs = new Map<string, OpenSocket>(
      this.#users.map((user) => [
        user,
        library.openerOf(ENVIRONMENT.clock, ENVIRONMENT.openSocket),
      ]),
    )
    const parts = {
      library,
      url: stage.url,
      mint: (user: string) =>
        stage.server.mint(user, { channels: ['room:*'], presence: ['room:*'] }),
      hubOf: (user: string) => hubs.get(user)!,
    }
    this.pages = setups.map((setup, at) => new Page({ ...parts, ...setup }, this.#users[at >> 1]))
    this.#rooms = this.pages.map(({ client }, at) =>
      client.presence(this.channels[0].name, { countOnly: setups[at].countOnly }),
    )
  }

  publish(channel: Channel, count: number): void {
    const { server, history } = this.#stage
    for (let left = count; left > 0; left--) {
      const number = history.head.number + 1
      void server.core.publish('channel', Buffer.from(channel.name), Buffer.from(`${number}`))
      channel.published.push(number)
      channel.floor = Math.max(channel.floor, channel.published.at(-KEPT - 1) ?? 0)
    }
    this.marks.push(formatPosition(history.head))
  }

  trim(channel: Channel): void {
    const { history } = this.#stage
    history.trim(channel.name, history.rules.match(channel.name)!)
    channel.floor = channel.published.at(-1) ?? 0
  }

  subscribe(page: Page, channel: Channel, style: Style, from: From): void {
    this.readers.push(new Reader(page, channel, style, from, this.#timeline))
  }

  unsubscribe(reader: Reader): void {
    this.#closed.push(...this.readers.splice(this.readers.indexOf(reader), 1))
    reader.close()
    if (reader.channel === this.channels[0] && !this.#holds(reader.page)) this.#release(reader.page)
  }

  remount(reader: Reader): void {
    if (reader.channel === this.channels[0] && !this.#holds(reader.page, reader))
      this.#release(reader.page)
    reader.remount()
  }

  cut(isNewEpoch: boolean): void {
    this.#wasCut = true
    if (isNewEpoch) this.#stage.beginEpoch()
    else this.#stage.cut()
  }

  sleep(page: Page): void {
    if (page.isAsleep) return page.wake()
    if (!page.canSleep) return
    this.#release(page)
    page.sleep()
  }

  switchUser(page: Page): void {
    this.#release(page)
    page.client.disconnect()
    page.user = this.#users.find((user) => user !== page.user)!
    page.isAsleep = false
    void page.client.connect()
  }

  async setState(page: Page): Promise<void> {
    await this.check()
    if (!this.#holds(page)) return
    const state = `${page.user} ${++this.#states}`
    await this.#rooms[this.pages.indexOf(page)].setState(state)
    this.#members.get(page.user)!.state = state
  }

  /** Waits until the pages that are awake are up to date, and compares them and the server with the model. @throws If they differ. */
  async check(): Promise<void> {
    // Lets both sides notice a cut.
    if (this.#wasCut) await delay(2)
    const awake = this.readers.filter(({ page }) => !page.isAsleep)
    for (const reader of awake) reader.take(Infinity)
    await this.#until(() => {
      const late = awake.find((reader) => !reader.isLive || reader.backlog)
      return late && `a ${late.style} reader ${late.backlog ?? 'is not live'}`
    })
    for (const reader of awake) reader.take(0)
    await this.#until(async () => {
      const pings = this.pages.flatMap(({ client, isAsleep }) =>
        isAsleep ? [] : client.call('PING'),
      )
      const results = await Promise.allSettled(pings)
      if (results.some(({ status }) => status === 'rejected')) return 'a page is not online'
      if (awake.some(({ isLive }) => !isLive)) return 'a reader is not live'
      if (this.#users.some((user) => this.#isBetweenConnections(user))) return 'a page is away'
      // Only now, so that no grace period ends during a reconnect.
      this.#stage.clock.advance(500)
      return this.#users
        .map((user) => this.#wrongMembership(user) ?? this.#wrongState(user))
        .find(Boolean)
    })
    for (const user of this.#users) this.#noteMember(user)
    this.#wasCut = false
    this.#timeline.checkedEpoch = this.#timeline.head().epoch
  }

  close(): void {
    for (const { client } of this.pages) client.close()
  }

  async #until(problem: () => string | undefined | Promise<string | undefined>): Promise<void> {
    const endMs = performance.now() + PATIENCE_MS
    for (;;) {
      const found = await problem()
      for (const { style, violations } of [...this.readers, ...this.#closed]) {
        if (violations.length > 0) throw new Error(`a ${style} reader: ${violations.join('; ')}`)
      }
      const [error] = this.pages.flatMap(({ errors }) => errors)
      if (error) throw new Error('a page reported an error', { cause: error })
      if (found === undefined) return
      if (performance.now() > endMs) throw new Error(found)
      await delay(1)
    }
  }

  #holds(page: Page, without?: Reader): boolean {
    return (
      !page.isAsleep &&
      this.readers.some(
        (reader) =>
          reader !== without && reader.page === page && reader.channel === this.channels[0],
      )
    )
  }

  #release(page: Page): void {
    const member = this.#members.get(page.user)
    member?.holders.delete(page)
    if (member) member.wasReleased = true
  }

  #holdersOf(user: string): Page[] {
    return this.pages.filter((page) => page.user === user && this.#holds(page))
  }

  #onServer(user: string) {
    return this.#stage.server.core.presence.members.room(this.channels[0].name)?.get(`jwt:${user}`)
  }

  #wrongMembership(user: string): string | undefined {
    const isMember = this.#onServer(user) !== undefined
    if (isMember !== this.#holdersOf(user).length > 0)
      return `${user} is${isMember ? '' : ' not'} a member`
    const stale = this.#rooms.some(
      (room, at) =>
        !this.pages[at].isAsleep && room.members && room.members.has(`jwt:${user}`) !== isMember,
    )
    return stale ? `a page's list is wrong about ${user}` : undefined
  }

  /** An event stream answers PING by itself, so only the server knows whether the page has one. */
  #isBetweenConnections(user: string): boolean {
    const { clients } = this.#stage.server.core
    const isSubscribed = [...clients.ofUser(`jwt:${user}`)].some(({ subscriptions }) =>
      (['channel', 'follow'] as const).some((space) =>
        subscriptions.names(space).has(this.channels[0].name),
      ),
    )
    return !isSubscribed && this.#holdersOf(user).length > 0
  }

  /** The member at the last check, if it cannot have left since. */
  #stayed(user: string): Member | undefined {
    const before = this.#members.get(user)
    // A page that releases the room ends the grace period of one that is between two connections or streams.
    const hasStayed = [...(before?.holders ?? [])].some(
      ({ transport }) => !before?.wasReleased || (!this.#wasCut && transport !== 'sse'),
    )
    return hasStayed ? before : undefined
  }

  #wrongState(user: string): string | undefined {
    const { serial, state } = this.#onServer(user) ?? {}
    const stayed = this.#stayed(user)
    if (stayed && serial !== stayed.serial) return `${user} left and joined again`
    const isRight = stayed?.state ? state === stayed.state : (state ?? user).startsWith(user)
    return isRight
      ? undefined
      : `${user} has the state ${state}, expected ${stayed?.state ?? 'its own'}`
  }

  #noteMember(user: string): void {
    this.#members.set(user, {
      holders: new Set(this.#holdersOf(user)),
      wasReleased: false,
      serial: this.#onServer(user)?.serial,
      state: this.#stayed(user)?.state,
    })
  }
}
