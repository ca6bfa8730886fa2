import { setTimeout as wait } from 'node:timers/promises'
import { isError } from '../../../shared/protocol/resp/types.ts'
import type { Dice } from '../../support/model/dice.ts'
import { askNode } from '../../support/topologies/ask-node.ts'
import type { GatewayProcess } from '../../support/topologies/gateway.ts'
import { Connection } from '../follow/connection.ts'
import { now } from '../follow/trace.ts'
import type { Stage } from '../stage.ts'
import { BUSY_ROOMS, QUIET_ROOM, type PresenceTrace, type Tab, type User } from './trace.ts'

const MAX_TABS = 3
const GRANTS = { channels: ['*'], presence: ['*'] }
const RETRY_MS = 100
const GUEST_MS = 2_000
/** Users who act at random, at any one time. */
const VISITORS = 5

interface OpenTab {
  readonly connection: Connection
  readonly record: Tab
}

/** The users of a run. Each does one thing at a time. */
export class Members {
  /** Nobody begins another step. */
  isResting = false
  readonly #stage: Stage
  readonly #trace: PresenceTrace
  readonly #dice: Dice
  readonly #tabs = new Map<User, Set<OpenTab>>()
  #isStopped = false

  constructor(stage: Stage, trace: PresenceTrace, dice: Dice) {
    this.#stage = stage
    this.#trace = trace
    this.#dice = dice
    for (let count = 0; count < VISITORS; count++) void this.#repeat(() => this.#visit())
    for (const gateway of stage.gateways.keys()) {
      void this.#repeat(() => this.#reside(gateway))
      void this.#repeat(() => this.#migrate(gateway))
      void this.#repeat(() => this.#dropIn(gateway))
    }
  }

  stop(): void {
    this.#isStopped = true
    for (const user of this.#tabs.keys()) this.#closeAll(user)
  }

  /** A new user joins the quiet room at each gateway, and unsubscribes when a promise resolves. */
  async passThrough(until: Promise<unknown>): Promise<void> {
    const visit = async (gateway: number): Promise<void> => {
      // A gap closes a TCP subscriber, which would then stay for the grace period.
      const [tab] = await Promise.all([
        this.#open(this.#newUser('passer', QUIET_ROOM), gateway, true),
        until,
      ])
      if (tab) await this.#unsubscribe(tab)
    }
    await Promise.all([...this.#stage.gateways.keys()].map(visit))
  }

  async #repeat(life: () => Promise<void>): Promise<void> {
    while (await this.#pause(RETRY_MS)) await life()
  }

  /** @returns False once the run has stopped. */
  async #pause(ms: number): Promise<boolean> {
    do await wait(ms)
    while (this.isResting && !this.#isStopped)
    return !this.#isStopped
  }

  /** Stays at one gateway and never comes back, which is how a ghost would arise. */
  async #reside(gateway: number): Promise<void> {
    const user = this.#newUser('resident')
    let tab: OpenTab | undefined
    while (!tab && (await this.#pause(RETRY_MS))) tab = await this.#open(user, gateway)
    if (tab) await this.#setState(user, tab)
    while (tab?.connection.isOpen === true) await wait(RETRY_MS)
  }

  /** Goes to another gateway whenever its own closes the connection, as behind a load balancer. */
  async #migrate(home: number): Promise<void> {
    const user = this.#newUser('migrant')
    for (let attempt = 0; !this.#isStopped; attempt++) {
      const tab = await this.#open(user, (home + attempt) % this.#stage.gateways.length)
      do await wait(RETRY_MS)
      while (tab?.connection.isOpen === true)
    }
  }

  /** Unsubscribes its only tab and stays away. A visitor's return or closed tab can hide a wrong grace period. */
  async #dropIn(gateway: number): Promise<void> {
    const tab = await this.#open(this.#newUser('guest'), gateway)
    if ((await this.#pause(GUEST_MS)) && tab) await this.#unsubscribe(tab)
  }

  /** Takes some steps, then closes its tabs, unsubscribes them or is revoked. */
  async #visit(): Promise<void> {
    const dice = this.#dice
    const user = this.#newUser('visitor')
    for (let steps = 4 + dice.below(20); steps > 0; steps--) {
      if (!(await this.#pause(100 + dice.below(800)))) return
      await this.#step(user)
    }
    const ending = dice.pick(['close', 'unsubscribe', 'revoke'])
    if (ending === 'revoke' && (await this.#revoke(user))) return
    if (ending === 'unsubscribe') {
      for (const tab of this.#tabsOf(user)) await this.#unsubscribe(tab)
    }
    this.#closeAll(user)
  }

  async #step(user: User): Promise<unknown> {
    const dice = this.#dice
    const tabs = this.#tabsOf(user)
    const anywhere = dice.below(this.#stage.gateways.length)
    if (tabs.length === 0) return this.#open(user, anywhere)
    const tab = dice.pick(tabs)
    const step = dice.pick(['open', 'close', 'reload', 'move', 'unsubscribe', 'set', 'set'])
    if (step === 'set') return this.#setState(user, tab)
    if (step === 'open') return tabs.length < MAX_TABS && this.#open(user, anywhere)
    if (step === 'unsubscribe') return this.#unsubscribe(tab)
    tab.connection.close()
    if (step === 'close') return undefined
    // Longer than changes are merged, so that a leave would show.
    await wait(dice.below(500))
    return this.#open(user, step === 'reload' ? tab.record.gateway : anywhere)
  }

  #newUser(kind: string, room: string = this.#dice.pick(BUSY_ROOMS)): User {
    const { users } = this.#trace
    const user: User = {
      ...{ name: `jwt:${kind}${users.length}`, room, tabs: [], writes: [] },
      ...{ revokingMs: Infinity, revokedMs: Infinity },
    }
    users.push(user)
    this.#tabs.set(user, new Set())
    return user
  }

  #tabsOf(user: User): OpenTab[] {
    return [...(this.#tabs.get(user) ?? [])]
  }

  #closeAll(user: User): void {
    for (const { connection } of this.#tabsOf(user)) connection.close()
  }

  /** @returns Undefined if the gateway is unavailable. */
  async #open(
    user: User,
    gateway: number,
    isWebSocket = this.#dice.oneIn(2),
  ): Promise<OpenTab | undefined> {
    const target = this.#stage.gateways[gateway] as GatewayProcess
    const { port, wsUrl } = target
    const token = await target.mint(subjectOf(user), GRANTS)
    const access = isWebSocket ? { wsUrl, token } : { port, auth: ['jwt', token] as const }
    const connection = await Connection.open(access).catch(() => undefined)
    if (this.#isStopped) connection?.close()
    if (connection?.isOpen !== true) return undefined
    const record: Tab = {
      ...{ gateway, sentMs: now(), confirmedMs: Infinity },
      ...{ leavingMs: Infinity, leftMs: Infinity, closedMs: Infinity },
    }
    const tab = { connection, record }
    user.tabs.push(record)
    this.#tabs.get(user)?.add(tab)
    await new Promise<void>((resolve) => {
      connection.onClose = () => {
        record.closedMs = now()
        this.#tabs.get(user)?.delete(tab)
        resolve()
      }
      connection.onPush = ([kind]) => {
        if (kind === 'error') connection.close()
        if (kind === 'unsubscribe') record.leftMs = now()
        if (kind !== 'subscribe') return
        record.confirmedMs = now()
        resolve()
      }
      connection.send('SUBSCRIBE', user.room)
    })
    return tab
  }

  async #unsubscribe({ connection, record }: OpenTab): Promise<void> {
    if (!connection.isOpen) return
    record.leavingMs = now()
    connection.send('UNSUBSCRIBE')
    while (record.leftMs === Infinity && record.closedMs === Infinity) await wait(10)
    connection.close()
  }

  async #setState({ room, writes }: User, { connection }: OpenTab): Promise<void> {
    const write = { state: `state${writes.length}`, sentMs: now(), acceptedMs: Infinity }
    writes.push(write)
    const reply = await connection.ask('PRESENCE', 'SET', room, write.state)
    if (reply !== undefined && !isError(reply)) write.acceptedMs = now()
  }

  /** Revokes the user or its room at any gateway. @returns False if the other gateways may not learn of it. */
  async #revoke(user: User): Promise<boolean> {
    const subject = ['SUB', subjectOf(user)]
    const target = this.#dice.oneIn(2)
      ? subject
      : ['CHANNEL', user.room, 'FOR', ...subject, 'TTL', '600']
    user.revokingMs = now()
    try {
      await askNode(this.#dice.pick(this.#stage.gateways), 'TOKEN', 'REVOKE', ...target)
    } catch (error) {
      if (!String(error).includes('NOREPLICAS durable')) return false
    }
    user.revokedMs = now()
    return true
  }
}

function subjectOf({ name }: User): string {
  return name.slice('jwt:'.length)
}
