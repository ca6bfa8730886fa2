import type { Clock } from '../../../foundation/base/clock.ts'
import type { Logger } from '../../../foundation/base/log.ts'
import type { CompiledGrant } from '../grant/grants.ts'
import { issuerDirective } from '../verify/issuer.ts'
import { isSummary } from './merge.ts'
import type { IssuerTerms } from './order.ts'
import { MAX_REVOCATIONS, quotaOf, type Quota, type Revocation } from './revocation.ts'

/** The time constant of the recent rate. At 50 records a second, the default lifetime causes a warning after 35 s. */
const RATE_MS = 600_000

/** The share of a quota from which the log warns, as the shipped alert does. */
const WARNING_USAGE = 0.9
const WARNING_INTERVAL_MS = 600_000

const RUNBOOK = 'see RespcastRevocationsNearLimit in docs/operate/operations.md'

/** A problem of the quota `routine`, for the log and for `respcast doctor`. */
export interface QuotaWarning {
  readonly cause: string
  readonly remedy: string
}

/** Compares the rate of routine revocations with the time for which each is kept, and with the time that tokens need. */
export class QuotaWatch {
  /** The longest time that a token without `iat` had left at its login. */
  longestUndatedMs = 0
  #longestTokenMs = 0
  /** The routine records so far, each with a weight that decays with its age. */
  #recent = 0
  #recentAtMs = 0
  readonly #warnedMs = new Map<string, number>()
  readonly #clock: Clock
  readonly #terms: () => readonly IssuerTerms[]
  readonly #usageOf: (quota: Quota) => number

  constructor(
    clock: Clock,
    terms: () => readonly IssuerTerms[],
    usageOf: (quota: Quota) => number,
  ) {
    this.#clock = clock
    this.#terms = terms
    this.#usageOf = usageOf
  }

  noteLogin({ issuedAtMs, expiresAtMs }: CompiledGrant): void {
    const lifetimeMs = expiresAtMs - (issuedAtMs || this.#clock.wallMs())
    this.#longestTokenMs = Math.max(this.#longestTokenMs, lifetimeMs)
    if (issuedAtMs === 0) this.longestUndatedMs = Math.max(this.longestUndatedMs, lifetimeMs)
  }

  /** Takes a new or loaded record. A summary cancels the call that caused it, which takes no further room. */
  noteRecord(record: Revocation): void {
    if (quotaOf(record) !== 'routine') return
    const weight = weightOf(this.#clock.wallMs() - record.atMs)
    this.#recent = this.#decayed() + (isSummary(record) ? -weight : weight)
    this.#recentAtMs = this.#clock.monotonicMs()
  }

  /** Undefined while the quota `routine` has room, and will keep it at the recent rate. */
  get warning(): QuotaWarning | undefined {
    const usage = this.#usageOf('routine')
    const keptMs = 1000 * (this.#longestIssuer?.maxLifetimeSeconds ?? 0)
    const willFill = (this.#decayed() / RATE_MS) * keptMs >= MAX_REVOCATIONS
    if (usage < WARNING_USAGE && !willFill) return undefined
    const cause =
      usage < WARNING_USAGE
        ? `at their recent rate, rechecks, sign-outs and removals will fill their quota of ${MAX_REVOCATIONS}, and then fail`
        : `rechecks, sign-outs and removals are near their limit of ${MAX_REVOCATIONS}, where they fail`
    return { cause, remedy: this.remedy }
  }

  /** The advice for a quota `routine` that is too small. */
  get remedy(): string {
    const issuer = this.#longestIssuer
    const setting = issuerDirective({ alias: issuer?.alias }, 'max-lifetime')
    const longest =
      this.#longestTokenMs > 0
        ? `the longest on this server was ${Math.ceil(this.#longestTokenMs / 1000)} s`
        : 'none has logged in on this server'
    return `Each is kept for ${setting}, which is ${issuer?.maxLifetimeSeconds} s. Lower it towards the lifetime of your tokens: ${longest}`
  }

  /** Logs if a quota is nearly full, or will be. */
  warn(log: Logger, quota: Quota): void {
    const usage = this.#usageOf(quota)
    const isNear = usage >= WARNING_USAGE
    const warning = quota === 'routine' ? this.warning : undefined
    const key = `${quota} ${isNear}`
    const sinceMs = this.#clock.monotonicMs() - (this.#warnedMs.get(key) ?? -Infinity)
    if (!(isNear || warning) || sinceMs < WARNING_INTERVAL_MS) return
    this.#warnedMs.set(key, this.#clock.monotonicMs())
    const text = isNear ? 'active revocations are near their limit' : warning?.cause
    const directive = this.#longestIssuer?.alias === undefined ? 'jwt-max-lifetime' : 'issuer'
    log.warn(
      { quota, usage, ...(warning && { directives: [directive] }) },
      `${text}: ${RUNBOOK}${warning ? `. ${warning.remedy}` : ''}`,
    )
  }

  get #longestIssuer(): IssuerTerms | undefined {
    return this.#terms().toSorted((a, b) => b.maxLifetimeSeconds - a.maxLifetimeSeconds)[0]
  }

  #decayed(): number {
    return this.#recent * weightOf(this.#clock.monotonicMs() - this.#recentAtMs)
  }
}

function weightOf(ageMs: number): number {
  return Math.exp(-Math.max(ageMs, 0) / RATE_MS)
}
