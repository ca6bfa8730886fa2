import { expect, test } from 'vitest'
import { RespReader } from '../../shared/protocol/resp/reader.ts'
import { isPush } from '../../shared/protocol/resp/types.ts'
import { Dice } from '../support/model/dice.ts'
import { wordsOf } from '../support/core/history-bed.ts'
import { PresenceView } from '../support/client/presence-view.ts'
import { scaled } from '../support/model/scale.ts'
import { command, TestCore, type TestClient } from '../support/core/test-core.ts'
import { tokenFor } from '../support/token/tokens.ts'

const SEEDS = scaled(12)
const ROOMS = ['room:1', 'room:2']
const USERS = 'abcdefgh'.split('')
const MAX_LIST = 5
const GRACE_MS = 2_000

const seen = { snapshot: 0, change: 0, count: 0, stale: 0 }

interface Tab {
  readonly user: string
  readonly client: TestClient
  /** Room and kind of each subscription. */
  readonly held: Set<string>
  info: string
}

class Watcher {
  readonly client: TestClient
  readonly views = new Map(ROOMS.map((room) => [room, new PresenceView()]))
  readonly isCountOnly: boolean
  readonly #reader = new RespReader()

  constructor(core: TestCore, isCountOnly: boolean) {
    this.client = core.connect({ protocol: 3 })
    this.isCountOnly = isCountOnly
    for (const room of ROOMS) {
      this.client.write(command('PRESENCE', 'WATCH', room, ...(isCountOnly ? ['COUNT'] : [])))
    }
  }

  /** Each push is checked against the list so far. */
  read(): void {
    this.#reader.push(Buffer.from(this.client.read(), 'latin1'))
    for (let value = this.#reader.next(); value !== undefined; value = this.#reader.next()) {
      if (!isPush(value)) continue
      const [, room = '', type] = wordsOf(value)
      this.views.get(room)?.apply(value.items)
      seen[type as 'count']++
    }
  }

  /** Its socket stops taking bytes, with so much waiting that changes are skipped. */
  stall(): void {
    this.client.sink.blocks = true
    this.client.send('ECHO', 'x'.repeat(70_000))
    seen.stale++
  }

  drain(): void {
    this.client.sink.blocks = false
    this.client.sink.drain()
    this.client.sink.writer?.onWritable()
  }
}

class World {
  readonly core = new TestCore({
    ...{ presence: [['room:*']], history: [['room:*']], 'ws-revocation': 'unsubscribe' },
    ...{ 'presence-grace': `${GRACE_MS / 1000}`, 'presence-max-list': `${MAX_LIST}` },
    'notify-events': 'members occupancy',
  })
  readonly watchers = [new Watcher(this.core, false), new Watcher(this.core, true)]
  /** The model: each member's profile and the end of its grace period, by room and user. */
  readonly members = new Map<string, { profile: (string | null)[]; untilMs: number }>()
  readonly #backend = this.core.connect()
  readonly #events: string[] = []
  readonly #dice: Dice
  #tabs: Tab[] = []

  constructor(dice: Dice) {
    this.#dice = dice
    this.#backend.send('PSUBSCRIBE', '__respcast__:*')
  }

  async step(): Promise<void> {
    const dice = this.#dice
    const [tab, room] = [this.#tabs.length > 0 && dice.pick(this.#tabs), dice.pick(ROOMS)]
    const [kind, choice] = [dice.pick(['', 'X']), dice.below(100)]
    if (!tab || choice < 10) await this.#open(dice.pick(USERS))
    else if (choice < 40) this.#subscribe(tab, room, kind)
    else if (choice < 55) this.#unsubscribe(tab, room, kind)
    else if (choice < 64) this.#close(tab)
    else if (choice < 74) this.#setState(tab, room, dice.bytes(4))
    else if (choice < 78) await this.#refresh(tab)
    else if (choice < 80) this.watchers.push(new Watcher(this.core, dice.oneIn(3)))
    else if (choice < 82) dice.pick(this.watchers).stall()
    else if (choice < 86) dice.pick(this.watchers).drain()
    else if (choice < 97) this.#advance(dice.pick([10, 100, 400]))
    else this.settle()
    for (const watcher of this.watchers) watcher.read()
  }

  /** Everything is pushed within a second, and grace periods end within half a second more. */
  settle(): void {
    for (const watcher of this.watchers) watcher.drain()
    this.#advance(GRACE_MS + 1_600)
    for (const watcher of this.watchers) {
      watcher.read()
      for (const [room, view] of watcher.views) {
        const members = this.#membersOf(room)
        const { length } = Object.keys(members)
        expect(view.count).toBe(length)
        // At the limit itself, a room stays as it was.
        const isListed = length === MAX_LIST ? view.members !== undefined : length < MAX_LIST
        expect(view.members).toEqual(isListed && !watcher.isCountOnly ? members : undefined)
      }
    }
    this.#checkEvents()
  }

  #membersOf(room: string): Record<string, unknown> {
    const own = [...this.members].filter(([key]) => key.startsWith(room))
    return Object.fromEntries(own.map(([key, { profile }]) => [`jwt:${key.at(-1)}`, profile]))
  }

  /** Joins and leaves alternate, add up to the room, and are framed by occupied and vacated. */
  #checkEvents(): void {
    const found = this.#backend
      .read()
      .matchAll(/__respcast__:(\w+):(room:\d)\r\n\$\d+\r\n(.*)\r\n/g)
    this.#events.push(...[...found].map((match) => match.slice(1).join(' ')))
    for (const room of ROOMS) {
      const users = new Set<string>()
      let isOccupied = false
      for (const [kind, name, user = ''] of this.#events.map((event) => event.split(' '))) {
        if (name !== room) continue
        if (kind === 'join' || kind === 'leave') {
          expect([isOccupied, users.has(user)]).toEqual([true, kind === 'leave'])
          if (!users.delete(user)) users.add(user)
        } else {
          expect([isOccupied, users.size]).toEqual([kind === 'vacated', 0])
          isOccupied = !isOccupied
        }
      }
      expect([...users].toSorted()).toEqual(Object.keys(this.#membersOf(room)).toSorted())
      expect(isOccupied).toBe(users.size > 0)
    }
  }

  #token(user: string, info: string): string {
    return tokenFor({ channels: ['*'], presence: ['*'], info: Number(info) }, { sub: user })
  }

  async #open(user: string): Promise<void> {
    const info = `${this.#dice.below(2)}`
    const client = this.core.connect({ transport: 'websocket', token: this.#token(user, info) })
    await client.settled()
    this.#tabs.push({ user, client, held: new Set(), info })
  }

  async #refresh(tab: Tab): Promise<void> {
    tab.info = `${this.#dice.below(3)}`
    await tab.client.sendAndWait('AUTH', 'jwt', this.#token(tab.user, tab.info))
    for (const held of tab.held) {
      const member = this.members.get(`${held.slice(0, 6)} ${tab.user}`)
      if (member) member.profile[0] = tab.info
    }
  }

  #subscribe(tab: Tab, room: string, kind: string): void {
    tab.client.send(...(kind ? ['XSUBSCRIBE', 'STREAMS', room, '$'] : ['SUBSCRIBE', room]))
    if (tab.held.has(room + kind)) return
    tab.held.add(room + kind)
    const key = `${room} ${tab.user}`
    const state = this.members.get(key)?.profile[1] ?? null
    this.members.set(key, { profile: [tab.info, state], untilMs: 0 })
  }

  #unsubscribe(tab: Tab, room: string, kind: string): void {
    tab.client.send(`${kind}UNSUBSCRIBE`, room)
    tab.held.delete(room + kind)
    this.#removeGone()
  }

  #close(tab: Tab): void {
    tab.client.client.peerClosed()
    this.#tabs = this.#tabs.filter((one) => one !== tab)
    for (const held of tab.held) {
      const member = this.members.get(`${held.slice(0, 6)} ${tab.user}`)
      if (member) member.untilMs = this.core.clock.monotonicMs() + GRACE_MS
    }
  }

  #setState({ client, user }: Tab, room: string, state: string): void {
    client.read()
    const member = this.members.get(`${room} ${user}`)
    const reply = client.send('PRESENCE', 'SET', room, state)
    expect(reply).toBe(member ? '+OK\r\n' : '-NOTMEMBER subscribe first\r\n')
    if (member) member.profile[1] = state
  }

  #advance(ms: number): void {
    const { clock, turn, presence } = this.core
    for (let passed = 0; passed < ms; passed += 10) {
      clock.advance(10)
      turn.end()
      // A grace period may outlast its time by one check, never end early.
      for (const [key, member] of this.members) {
        const overMs = clock.monotonicMs() - member.untilMs
        const isKept = presence.members.room(key.slice(0, 6))?.has(`jwt:${key.at(-1)}`)
        if (overMs > 500 || (overMs >= 0 && !isKept)) member.untilMs = 0
      }
      this.#removeGone()
    }
  }

  #removeGone(): void {
    for (const [key, { untilMs }] of this.members) {
      const [room = '', user] = key.split(' ')
      const isHeld = this.#tabs.some(
        (tab) => tab.user === user && (tab.held.has(room) || tab.held.has(`${room}X`)),
      )
      if (!isHeld && untilMs === 0) this.members.delete(key)
    }
  }
}

test.each(Array.from({ length: SEEDS }, (_, seed) => seed))(
  'a snapshot and the changes after it equal the room (seed %i)',
  async (seed) => {
    const world = new World(new Dice(seed))
    for (let step = 0; step < 300; step++) {
      await world.step()
      expect(world.core.presence.members.size).toBe(world.members.size)
    }
    world.settle()
  },
)

test('the seeds reach every case', () => {
  for (const [name, count] of Object.entries(seen)) expect(count, name).toBeGreaterThan(50)
})
