import { compileGlob } from '../../../shared/base/glob.ts'
import type { Commit, RegisterValue, TokenIdentity } from './control-history.ts'
import type { SubscriptionKind } from './history.ts'

/** What a session wants to have. */
export interface Wanted {
  readonly kind: SubscriptionKind
  /** The subscription. */
  readonly name: string
  readonly channel: string
}

interface Stamp {
  readonly version: number
  readonly uuid: string
}

/** Clocks of gateways and upstream differ by less: a connection that is younger may live after a kill. */
const KILL_SLACK_MS = 500

/** What is in force after some entries of a log. What no entry has said is unknown, and denies nothing. */
export class InForce {
  readonly #stamps = new Map<string, Stamp>()
  readonly #values = new Map<string, RegisterValue>()
  /** Of each subject that was asked for, the values that may concern it: a long history revokes thousands of others. */
  readonly #bySub = new Map<string, Map<string, RegisterValue>>()
  /** The time of the latest, by subject. */
  readonly #kills = new Map<string, number>()

  /** Takes an entry; registers that are older than what is known are left out. */
  apply({ registers, kill, atMs }: Commit): void {
    for (const { key, version, uuid, value } of registers) {
      const known = this.#stamps.get(key)
      const isNewer =
        known === undefined ||
        version > known.version ||
        (version === known.version && uuid > known.uuid)
      if (!isNewer) continue
      this.#stamps.set(key, { version, uuid })
      if (value === undefined) this.#values.delete(key)
      else this.#values.set(key, value)
      for (const [sub, values] of this.#bySub) {
        if (value !== undefined && mayConcern(value, sub)) values.set(key, value)
        else values.delete(key)
      }
    }
    if (kill !== undefined) this.#kills.set(kill, Math.max(atMs, this.#kills.get(kill) ?? atMs))
  }

  /** Kills were not kept. */
  forgetKills(): void {
    this.#kills.clear()
  }

  /**
   * @param isLifted Asked for the label of a revocation: one that is being lifted counts no more.
   * @returns The reason for which a session may not have a message; undefined if none is known.
   */
  denial(
    identity: TokenIdentity,
    wanted: Wanted,
    isLifted: (label: string) => boolean = () => false,
  ): string | undefined {
    const { sub, loggedInMs } = identity
    const values =
      this.#bySub.get(sub) ??
      new Map([...this.#values].filter(([, value]) => mayConcern(value, sub)))
    this.#bySub.set(sub, values)
    for (const [key, value] of values) {
      if (!denies(value, identity, wanted)) continue
      if (!('label' in value) || !isLifted(value.label)) return key
    }
    const killedMs = this.#kills.get(sub) ?? Number.NEGATIVE_INFINITY
    return loggedInMs < killedMs - KILL_SLACK_MS ? `kill of ${sub} at ${killedMs}` : undefined
  }
}

function mayConcern(value: RegisterValue, sub: string): boolean {
  return value.type !== 'revoke-sub' || value.sub === sub
}

/** Reports whether a revocation or a role takes a message from a session. */
export function denies(
  value: RegisterValue,
  { sub, role }: TokenIdentity,
  { kind, name, channel }: Wanted,
): boolean {
  switch (value.type) {
    case 'revoke-sub':
      return value.sub === sub
    case 'revoke-channel':
      return (
        (value.role === undefined || value.role === role) && globOf(value.channel).matches(channel)
      )
    case 'role':
      if (value.role !== role) return false
      // A pattern has to be granted as it is written.
      return kind === 'pattern'
        ? !value.channels.includes(name)
        : !value.channels.some((granted) => globOf(granted).matches(channel))
    case 'other':
      return false
  }
}

const globs = new Map<string, ReturnType<typeof compileGlob>>()

function globOf(text: string): ReturnType<typeof compileGlob> {
  let glob = globs.get(text)
  if (!glob) globs.set(text, (glob = compileGlob(text)))
  return glob
}
