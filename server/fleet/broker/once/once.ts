import { hash } from 'node:crypto'
import { keptSecondsOf, type PeerLog } from '../../../foundation/base/log.ts'
import type { Settings } from '../../../foundation/config/settings.ts'
import type { PublishAnswer } from '../answer.ts'

export const KEY_REUSED = 'KEYREUSED this id was already used for a different message'

/** A full store evicts from the user with the most ids among the publisher, the largest one seen so far, and this many others. */
export const SAMPLED_USERS = 4

/** The owner of all guests' ids, which are kept in one list because guest ids are free. No user has a name with a space. */
export const GUESTS = 'all guests'

/** A full store evicts guests' ids first while they exceed this part of it. Below it, they count as one user's. */
export const GUESTS_PART = 0.1

/** Ids that one call removes at most, which keeps it short. Each further id of a batch allows one more. */
export const SWEPT_IDS = 32

/** The part of its limit from which a store reports `Once.share`. */
export const NEARLY_FULL = 0.9

/** Twice the default timeout of `respcast/backend`. A busy backend uses up `publish-max-ids-per-user` before its first retry. */
const BACKEND_KEPT_MS = 10_000

/** Evicted ids that lasted this part of their window cause no warning: most retries come sooner, and a modest backend reaches its own limit. */
const ENOUGH_PART = 0.2

export interface IdLimits {
  readonly windowMs: number
  readonly maxIds: number
  readonly maxIdsPerUser: number
  /** `maxIdsPerUser` evicts no id that is younger than this. */
  readonly keptMs?: number
}

/** A publish with an id. The store sets the last four fields before it answers. */
export interface Once {
  /** Byte strings. */
  readonly user: string
  readonly id: string
  readonly isGuest?: boolean | undefined
  /** The backend library made the id up for its own retries. */
  readonly isGenerated?: boolean | undefined
  /** Of all messages that share the id, as their publisher sent them. Only an HTTP batch has several. */
  readonly digest: string
  /** The position of this message among them. */
  readonly index: number
  /** In a batch of the backend API: it is not the last. */
  readonly hasMore?: boolean | undefined
  /** The publish hook's answer, unless the id is known. Nothing is delivered then, and only a number is remembered. */
  readonly instead: PublishAnswer | undefined
  readonly limits: IdLimits
  /** Monotonic milliseconds. */
  readonly nowMs: number
  /** The answer is that of an earlier publish. */
  isRepeat: boolean
  /** Ids that were evicted for it before their window ended. */
  evicted: number
  /** The most that was left of such an id's window. */
  lostMs?: number | undefined
  /** In a nearly full store, the most ids that any user has, or for a guest those of all guests. Further ones would evict that user's own. */
  share?: number | undefined
}

/** Returns the name under which an id counts against `maxIdsPerUser`, and is evicted. */
export function ownerOf(once: Pick<Once, 'user' | 'isGuest' | 'isGenerated'>): string {
  if (once.isGuest) return GUESTS
  return once.isGenerated ? `generated for ${once.user}` : once.user
}

export function idLimitsOf(settings: Settings, isBackend = false): IdLimits {
  return {
    windowMs: settings.seconds('http-idempotency-window') * 1000,
    maxIds: settings.integer('publish-max-ids'),
    maxIdsPerUser: settings.integer('publish-max-ids-per-user'),
    keptMs: isBackend ? BACKEND_KEPT_MS : 0,
  }
}

/** Warns if an answered publish has evicted ids long before their window ended. */
export function logEvictedIds(log: PeerLog, { limits, lostMs }: Once): void {
  if (lostMs === undefined) return
  const keptMs = limits.windowMs - lostMs
  if (keptMs >= limits.windowMs * ENOUGH_PART) return
  log.warnOfLoss('publishIds', () => ({
    keptSeconds: keptSecondsOf(keptMs),
    windowSeconds: limits.windowMs / 1000,
  }))
}

/** 144 bits of SHA-256 over the parts and their lengths. Strings are byte strings. */
export function digestOf(parts: readonly (Buffer | string)[]): string {
  // One call, because a `Hash` object costs more than hashing a usual message.
  const bytes = Buffer.allocUnsafe(
    parts.reduce((sum, { length }) => sum + `${length} `.length + length, 0),
  )
  let at = 0
  for (const part of parts) {
    at += bytes.write(`${part.length} `, at, 'latin1')
    at += typeof part === 'string' ? bytes.write(part, at, 'latin1') : part.copy(bytes, at)
  }
  return hash('sha256', bytes, 'base64').slice(0, 24)
}
