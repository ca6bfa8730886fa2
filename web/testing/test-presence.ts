import { bytesOfString, byteString, utf8Bytes } from '../../shared/base/bytes.ts'
import { compileGlob, type Glob } from '../../shared/base/glob.ts'
import type { RespValue } from '../../shared/protocol/resp/types.ts'
import type { Command } from '../client/imitation/commands.ts'

interface State {
  readonly bytes: Uint8Array
  /** Ends its TTL. */
  readonly timer: ReturnType<typeof setTimeout> | undefined
}

/** The presence of a `TestServer`: its members are read from the sessions, without a grace period. Channels are byte strings. */
export class TestPresence {
  readonly #rules: readonly Glob[]
  readonly #usersOf: (channel: string) => readonly string[]
  readonly #infoOf: (user: string) => unknown
  /** By channel and user. */
  readonly #states = new Map<string, Map<string, State>>()

  /** @param usersOf Returns the user of each token session that is subscribed to a channel. */
  constructor(
    rules: readonly string[],
    usersOf: (channel: string) => readonly string[],
    infoOf: (user: string) => unknown,
  ) {
    this.#rules = rules.map((glob) => compileGlob(byteString(utf8Bytes(glob))))
    this.#usersOf = usersOf
    this.#infoOf = infoOf
  }

  hasRule(channel: string): boolean {
    return this.#rules.some((glob) => glob.matches(channel))
  }

  members(channel: string): string[] {
    return this.hasRule(channel) ? [...new Set(this.#usersOf(channel))] : []
  }

  /** Sets the state of a member. @param expired Called once its TTL has cleared it. @returns False if `NX` kept another. */
  setState(command: Command<'setState'>, user: string, expired: () => void): boolean {
    const { channel, state, ttlMs, ifUnset } = command
    const states = this.#states.get(channel) ?? new Map<string, State>()
    if (ifUnset && states.has(user)) return false
    clear(states, user)
    const expire = (): void => {
      clear(states, user)
      expired()
    }
    const timer = ttlMs === undefined ? undefined : setTimeout(expire, ttlMs)
    this.#states.set(channel, states.set(user, { bytes: state, timer }))
    return true
  }

  /** Forgets the states of users who have left. */
  prune(): void {
    for (const [channel, states] of this.#states) {
      const members = this.members(channel)
      for (const user of states.keys()) if (!members.includes(user)) clear(states, user)
    }
  }

  /** The push with the whole state of a room. A server may send it at any time, so it also serves for changes. */
  pushOf(channel: string, countOnly: boolean): RespValue {
    const members = this.members(channel)
    const entries = (countOnly ? [] : members).map((user) => {
      const info = this.#infoOf(user)
      const state = this.#states.get(channel)?.get(user)?.bytes ?? null
      const profile = [info === undefined ? null : utf8Bytes(JSON.stringify(info)), state]
      return [utf8Bytes(user), profile] as const
    })
    const type = utf8Bytes(countOnly ? 'count' : 'snapshot')
    const head = [utf8Bytes('presence'), bytesOfString(channel), type, members.length]
    return { type: 'push', items: [...head, { type: 'map', entries }] }
  }
}

function clear(states: Map<string, State>, user: string): void {
  clearTimeout(states.get(user)?.timer)
  states.delete(user)
}
