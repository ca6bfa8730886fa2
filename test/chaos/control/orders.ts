import { setTimeout as wait } from 'node:timers/promises'
import type { Dice } from '../../support/model/dice.ts'
import type { ControlOrder, OrderKind, OrderOutcome } from '../checker/control-history.ts'
import type { Place, Recorder } from '../checker/recorder.ts'
import type { Actor } from '../actors.ts'
import { Operator, outcomeOf } from './operator.ts'

/** What operators order in turn, and whom it concerns. */
export interface Realm {
  readonly subs: readonly string[]
  readonly roles: readonly string[]
  readonly channels: readonly string[]
  readonly patterns: readonly string[]
  /** What they order at all. */
  readonly kinds: readonly OrderKind['type'][]
}

/** Everything that an operator can order. */
export const ALL_KINDS: Realm['kinds'] = [
  'revoke-sub',
  'revoke-channel',
  'lift',
  'role',
  'grow',
  'kill',
]

/** Prefix of the roles that no session has, and that only ever grow. */
const GROWN = 'grown'

/** Rules of a role beside its channels. */
const ROLE = ['off', 'resetchannels', '+subscribe', '+psubscribe', '+ssubscribe'] as const

/** Of so many revocations one is never lifted. */
const LASTING = 5

/** All orders of a run. */
export class Orders {
  readonly all: ControlOrder[] = []
  readonly replies = new Map<string, number>()
  /** Revocations that somebody may lift. */
  readonly #standing = new Map<string, OrderKind>()
  readonly #recorder: Recorder
  readonly #dice: Dice
  readonly #realm: Realm
  #grownSerial = 0
  #isPaused = false
  /** Random orders that are in flight. */
  #inFlight = 0

  constructor(recorder: Recorder, dice: Dice, realm: Realm) {
    this.#recorder = recorder
    this.#dice = dice
    this.#realm = realm
  }

  /** Gives one order, and waits for its answer. @throws Error The connection ended before. */
  async give(operator: Operator, place: string): Promise<void> {
    const kind = this.#choose()
    if (this.#isPaused || !this.#realm.kinds.includes(kind.type)) return
    this.#inFlight++
    await this.order(operator, place, kind).finally(() => this.#inFlight--)
  }

  /** Stops the random orders of {@link give}, and waits for those in flight. */
  async pause(): Promise<void> {
    this.#isPaused = true
    while (this.#inFlight > 0) await wait(10)
  }

  resume(): void {
    this.#isPaused = false
  }

  /**
   * Makes `grow` use a new role. A user is replicated as a whole, so an edit at a gateway that cannot know the old role would
   * replace it, and no earlier addition could be checked.
   */
  growNewRole(): void {
    this.#grownSerial++
  }

  /** Records an order that is not a command, such as a restart with an edited ACL file. The caller sets its answer. */
  record(place: string, kind: OrderKind): ControlOrder {
    const order: ControlOrder = {
      label: `o${this.all.length}`,
      place,
      kind,
      sent: this.#recorder.moment(),
      answered: undefined,
      outcome: { state: 'open' },
    }
    this.all.push(order)
    return order
  }

  /** @throws Error The connection ended before the answer. */
  async order(operator: Operator, place: string, kind: OrderKind): Promise<OrderOutcome> {
    let words: readonly string[]
    if (kind.type === 'lift') {
      const id = (await operator.revocations()).get(kind.label)
      if (id === undefined) return { state: 'none' }
      words = ['TOKEN', 'UNREVOKE', `${id}`]
    } else words = this.#wordsOf(kind, `o${this.all.length}`)
    const order = this.record(place, kind)
    if (kind.type === 'lift') this.#standing.delete(kind.label)
    else if (isLiftable(kind)) this.#standing.set(order.label, kind)
    const reply = await operator.ask(...words)
    order.answered = this.#recorder.moment()
    order.outcome = outcomeOf(reply)
    const text = typeof reply === 'string' ? reply.replaceAll(/\d+/g, 'N') : order.outcome.state
    const what = `${kind.type}: ${text}`
    this.replies.set(what, (this.replies.get(what) ?? 0) + 1)
    return order.outcome
  }

  #wordsOf(kind: Exclude<OrderKind, { readonly type: 'lift' }>, label: string): string[] {
    const end = ['REASON', label]
    if (this.#dice.oneIn(3)) end.push('WAIT', 'ALL', '1000')
    switch (kind.type) {
      case 'revoke-sub':
        return ['TOKEN', 'REVOKE', 'SUB', kind.sub, 'HARD', 'PERSIST', ...end]
      case 'revoke-tokens':
        return ['TOKEN', 'REVOKE', 'SUB', kind.sub, ...end]
      case 'revoke-channel': {
        const scope = kind.role === undefined ? [] : ['FOR', 'ROLE', kind.role]
        const life = kind.ttlMs === undefined ? ['PERSIST'] : ['TTL', `${kind.ttlMs / 1_000}`]
        return ['TOKEN', 'REVOKE', 'CHANNEL', kind.channel, ...scope, ...life, ...end]
      }
      case 'role':
        return roleWords(kind.role, kind.channels)
      case 'delete-role':
        return ['ACL', 'DELUSER', `role:${kind.role}`]
      case 'password':
        return ['ACL', 'SETUSER', kind.user, ...passwordRules(kind.password)]
      case 'grow':
        return ['ACL', 'SETUSER', `role:${kind.role}`, `&${label}`]
      case 'kill':
        return ['CLIENT', 'KILL', 'JWT-SUB', kind.sub]
    }
  }

  #choose(): OrderKind {
    const dice = this.#dice
    const { subs, roles, channels, patterns } = this.#realm
    const standing = [...this.#standing]
    const held = standing.filter(([, { type }]) => type === 'revoke-sub').length
    const choice = dice.below(20)
    if (choice < 6 && held < subs.length / 3) {
      if (dice.oneIn(LASTING)) return { type: 'revoke-sub', sub: `${GHOST}${this.all.length}` }
      return { type: 'revoke-sub', sub: dice.pick(subs) }
    }
    if (choice < 8 && standing.length - held < 2) {
      const role = dice.oneIn(2) ? dice.pick(roles) : undefined
      return { type: 'revoke-channel', channel: dice.pick([...channels, ...patterns]), role }
    }
    if (choice < 15 && standing.length > 0) return { type: 'lift', label: dice.pick(standing)[0] }
    if (choice < 18) {
      const kept = [...channels, ...patterns].filter(() => !dice.oneIn(4))
      return { type: 'role', role: dice.pick(roles), channels: kept }
    }
    return choice === 18
      ? { type: 'kill', sub: dice.pick(subs) }
      : { type: 'grow', role: `${GROWN}${this.#grownSerial}` }
  }
}

/** Prefix of subjects that have no session, and whose revocation is never lifted. */
export const GHOST = 'ghost-'

function isLiftable(kind: OrderKind): boolean {
  if (kind.type === 'revoke-channel') return kind.ttlMs === undefined
  return kind.type === 'revoke-sub' && !kind.sub.startsWith(GHOST)
}

/** The ACL rules of a role that has exactly these channels and patterns. */
export function roleRules(channels: readonly string[]): string[] {
  return [...ROLE, ...channels.map((name) => `&${name}`)]
}

/** The ACL rules of a user that has exactly this password. */
export function passwordRules(password: string): string[] {
  return ['on', 'resetpass', `>${password}`, '+ping']
}

/** The command that lets a role have these channels and patterns, and no others. */
export function roleWords(role: string, channels: readonly string[]): string[] {
  return ['ACL', 'SETUSER', `role:${role}`, ...roleRules(channels)]
}

/** Gives orders at a gateway until it is told to stop. */
export function startOperator(orders: Orders, place: Place, dice: Dice, restMs: number): Actor {
  const state = { isResting: false, isStopped: false, isBusy: false }
  let operator: Operator | undefined
  const run = async (): Promise<void> => {
    while (!state.isStopped) {
      try {
        operator = await Operator.connect(place.port)
        while (operator.isOpen && !state.isStopped) {
          if (!state.isResting) {
            state.isBusy = true
            await orders.give(operator, place.name).finally(() => (state.isBusy = false))
          }
          await wait(restMs / 2 + dice.below(restMs))
        }
      } catch {
        // The gateway was killed, or does not answer.
      }
      operator?.close()
      if (!state.isStopped) await wait(100)
    }
  }
  const ended = run()
  return {
    rest: () => (state.isResting = true),
    idle: async () => {
      while (state.isBusy) await wait(20)
    },
    stop: async () => {
      state.isStopped = true
      operator?.close()
      await ended
    },
  }
}
