import type { Demand } from '../connection/demand.ts'
import type { FollowChannels } from '../connection/follow-channels.ts'
import type { Deferred } from '../deferred.ts'
import type { SubscriptionKind } from '../types.ts'
import type { Handle } from './handle.ts'

interface Traits {
  /** A connection, a token, a grant or `retry()` asks for the name. In any other phase it is live, or on its way there. */
  readonly asks?: true
  /** The server holds the name as it is wanted, or has been asked to. */
  readonly isHeld?: true
  readonly waits?: Demand['waits']
}

/** The phases of a name. To *ask* leads to `checking`, `needsToken` or `asked`, as the policy says. */
const TABLE = {
  /** No connection. Also a new name. */
  offline: { asks: true },
  /** `TOKEN WHY` is in flight. Allowed → `asked`; otherwise → `needsToken`. */
  checking: {},
  /** A token → `asked`; none, or none for this name → `blocked`, `overLimit` or `denied`. */
  needsToken: { waits: 'next' },
  /** The same, after a request that has failed for it. */
  blocked: { asks: true, waits: 'retry' },
  /** The token has no room for it. Unless other names make room in time → `denied`. */
  overLimit: { asks: true },
  /** Confirmed → `live`; a temporary error → `backoff`; a denial → `denied` if it is final, and otherwise `needsToken`. */
  asked: { isHeld: true },
  /** Ended by the server → `lost`. */
  live: { isHeld: true },
  /** A notice with the reason → `denied`; none in time → ask, if only the route can say why. */
  lost: { asks: true },
  /** In time → ask. */
  backoff: { asks: true },
  denied: { asks: true },
} satisfies Record<string, Traits>

export type Phase = keyof typeof TABLE

export const PHASES: Readonly<Record<Phase, Traits>> = TABLE

/** One name with all its handles. */
export interface Entry<Held extends Handle> extends Demand {
  readonly kind: SubscriptionKind
  readonly bytes: Uint8Array
  /** Byte string. */
  readonly key: string
  /** Its key in the registry. */
  readonly id: string
  readonly handles: Set<Held>
  /** Undefined if its denials are final, as for every pattern. */
  readonly policy: FollowChannels | undefined
  /** Only `Registry.move` changes it. */
  phase: Phase
  /** A command with `TRY` is in flight for it, which the server skips instead of denying it. */
  isTried?: boolean
  /** The same for names that began to wait together. They share commands afterwards. */
  group?: object
  /** The server holds the name, possibly in a mode that is no longer wanted. */
  isOnServer?: boolean
  /** When the name was last sent to the server, by `elapsedMs`. */
  askedMs: number
  /** The text of the revocation that took the name away, until it is live again. */
  reason?: string | undefined
  /** Set from when it is asked for until that has an outcome. */
  outcome?: Deferred | undefined
}

/** Reports whether the server holds the name as it is wanted, or has been asked to. */
export function isHeld({ phase, isTried }: Entry<Handle>): boolean {
  return PHASES[phase].isHeld ?? isTried === true
}

/** Reports whether a handle still waits for the server's answer. */
export function isAwaited({ handles, phase }: Entry<Handle>): boolean {
  return handles.size > 0 && phase === 'asked'
}
