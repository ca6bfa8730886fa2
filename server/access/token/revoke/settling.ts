// An application may revoke before its change is visible: inside a transaction, or ahead of a replica. The next token is then decided on
// old data, so it is provisional. This follows from the stored records alone, and so holds on every gateway and after a restart.

import { compileGlob, type Glob } from '../../../../shared/base/glob.ts'
import { SortedList } from '../../../foundation/base/sorted-list.ts'
import type { CompiledGrant } from '../grant/grants.ts'
import { byCutoff, globsOf, isPattern, type RevokedChannels } from './channels.ts'
import {
  isFrom,
  isSubjectCutoff,
  purposeOf,
  type Revocation,
  type RevocationOrder,
} from './revocation.ts'
import { SubjectIndex } from './subjects.ts'

/** The time that a change has to become visible. */
const VISIBLE_MS = 10_000

/** The minting clock may be this far ahead of the server's. */
const SKEW_MS = 5_000

/** The time that a client has to replace a provisional token. */
const REFRESH_MS = 30_000

/** Bounds `token-expiry-grace` for a provisional token, so that it ends within a minute of the revocation. */
export const PROVISIONAL_GRACE_MS = 10_000

/** No later token is provisional, so that a backend whose clock is far behind can mint a lasting one in time. */
const MAX_AFTER_CUTOFF_MS = 35_000

/** The shorter life of a provisional token, by the server's clock. */
export interface Provisional {
  readonly record: Revocation
  /** A token that is requested from then on has its full lifetime. */
  readonly settledAtMs: number
  readonly expiresAtMs: number
}

type Cutoff = Revocation & { readonly beforeMs: number }

/** The fields that settling depends on. */
type Times = Pick<Revocation, 'atMs' | 'beforeMs'>

/** Reports whether an order is of `recheck`, `recheckChannel`, `signOut` or `removeMember`. */
export function settles<Order extends RevocationOrder>(
  order: Order,
): order is Order & { readonly beforeMs: number } {
  return isSubjectCutoff(order) || purposeOf(order) === 'recheck'
}

/** Reports whether an order's cutoff is the current time, by the server's clock or by the one that dated the earlier records. */
export function isRecent(
  order: RevocationOrder,
  earlier: readonly Times[],
  nowMs: number,
): boolean {
  const lagMs = nowMs - (order.beforeMs ?? 0)
  return lagMs <= SKEW_MS || earlier.every(({ atMs, beforeMs = 0 }) => lagMs <= atMs - beforeMs)
}

/** Reports whether the provisional tokens of a record have expired. */
export function hasRunOut(record: Times, nowMs: number): boolean {
  return settledAtMs(record) + REFRESH_MS < nowMs
}

/** Reports whether an expired provisional token of a record would be valid under a summary that replaces it. */
export function revives(summary: Times, record: Times, nowMs: number): boolean {
  const isCovered = lastProvisionalMs(record) <= (summary.beforeMs ?? 0)
  return !isCovered && hasRunOut(record, nowMs) && !hasRunOut(summary, nowMs)
}

/** The latest issue time of a token that a record makes provisional. */
function lastProvisionalMs(record: Times): number {
  return Math.min(settledAtMs(record), (record.beforeMs ?? 0) + MAX_AFTER_CUTOFF_MS)
}

function settledAtMs({ atMs, beforeMs = 0 }: Times): number {
  return Math.max(atMs + SKEW_MS, beforeMs) + VISIBLE_MS
}

/** Finds the revocations that call for a new token, although they do not reject the current one. */
export class Settling {
  readonly #subjects: SubjectIndex
  readonly #channels: RevokedChannels
  /** A provisional token is younger than the cutoff, so it can outlive the record. */
  readonly #ended = new SubjectIndex()
  readonly #endedRechecks = new SortedList<Cutoff>(byCutoff)
  /** When each of those can be dropped, roughly in that order. */
  readonly #dropAtMs = new Map<Cutoff, number>()

  /** The caller maintains both indexes. */
  constructor(subjects: SubjectIndex, channels: RevokedChannels) {
    this.#subjects = subjects
    this.#channels = channels
  }

  /** Keeps a record that has ended for as long as its provisional tokens can be valid. */
  ended(record: Revocation, endedAtMs: number, nowMs: number): void {
    this.dropEnded(nowMs)
    if (!settles(record) || endedAtMs + MAX_AFTER_CUTOFF_MS <= nowMs) return
    if (this.#dropAtMs.has(record)) return
    this.#dropAtMs.set(record, endedAtMs + MAX_AFTER_CUTOFF_MS)
    if (isSubjectCutoff(record)) this.#ended.add(record)
    else this.#endedRechecks.add(record)
  }

  /** The number of records that {@link ended} has kept. */
  get endedCount(): number {
    return this.#dropAtMs.size
  }

  /** Drops those whose provisional tokens have expired. */
  dropEnded(nowMs: number): void {
    for (const [record, atMs] of this.#dropAtMs) {
      if (atMs > nowMs) break
      this.#dropAtMs.delete(record)
      this.#ended.delete(record)
      this.#endedRechecks.delete(record)
    }
  }

  /** Undefined for a token that keeps its lifetime. */
  provisional(grant: CompiledGrant): Provisional | undefined {
    if (!grant.token.settles) return undefined
    const { sub, issuedAtMs } = grant
    const concerns = concernOf(grant)
    let first: Cutoff | undefined
    const consider = (record: Revocation): false => {
      if (!settles(record) || (first && settledAtMs(first) <= settledAtMs(record))) return false
      const isEarly = record.beforeMs < issuedAtMs && issuedAtMs <= lastProvisionalMs(record)
      if (isEarly && concerns(record)) first = record
      return false
    }
    for (const record of [...this.#subjects.of(sub), ...this.#ended.of(sub)]) consider(record)
    const fromMs = issuedAtMs - MAX_AFTER_CUTOFF_MS
    this.#channels.some(() => grantedBy(grant), [fromMs, issuedAtMs], consider)
    for (const record of this.#endedRechecks.from(({ beforeMs }) => beforeMs >= fromMs)) {
      if (record.beforeMs >= issuedAtMs) break
      consider(record)
    }
    if (!first) return undefined
    const atMs = settledAtMs(first)
    return { record: first, settledAtMs: atMs, expiresAtMs: atMs + REFRESH_MS }
  }

  /** Reports whether a recheck has taken a channel from a token. */
  isOutdated(grant: CompiledGrant): boolean {
    return this.#channels.some(() => grantedBy(grant), [grant.issuedAtMs, Infinity], lossOf(grant))
  }

  /** Reports whether `removeMember` has. */
  hasRemoval(grant: CompiledGrant): boolean {
    return [...this.#subjects.of(grant.sub)].some(lossOf(grant))
  }
}

/** Returns a test of whether a record takes a channel from a token, but not from later ones. */
function lossOf(grant: CompiledGrant): (record: Revocation) => boolean {
  const concerns = concernOf(grant)
  return (record) =>
    record.kind === 'channel' &&
    settles(record) &&
    record.beforeMs >= grant.issuedAtMs &&
    concerns(record)
}

function grantedBy({ user }: CompiledGrant): Glob[] {
  return ([] as Glob[]).concat(...user.selectors.map(globsOf))
}

/** Returns a test of whether a record is of a token's issuer and, if it names channels, whether the token grants one of them. */
export function concernOf(grant: CompiledGrant): (record: Revocation) => boolean {
  const { selectors } = grant.user
  let globs: Glob[] | undefined
  return (record) => {
    const { kind, target } = record
    if (!isFrom(record, grant)) return false
    if (kind !== 'channel' || selectors.some(({ allChannels }) => allChannels)) return true
    globs ??= grantedBy(grant)
    if (!isPattern(target)) return globs.some((glob) => glob.matches(target))
    const [revoked, meter] = [compileGlob(target), { steps: 0 }]
    return globs.some((glob) => glob.mayOverlap(revoked, meter))
  }
}
