import { claimsOf } from '../../../shared/token/decode.ts'
import { RIGHTS, SETTLE_CLAIM, statusOf } from '../../../shared/token/status.ts'
import type { TokenRequestBody, TokenStatus } from '../../../shared/token/status.ts'

/** One call of the token function. */
export interface TokenRequest extends TokenRequestBody {
  /** Its time, by `TokenSource.mark`. */
  readonly number: number
}

/** What was requested for a token, as JSON. Its times are the numbers of requests. */
export interface Decisions {
  readonly number: number
  /** The request that gave the token its issue time. It is an earlier one for an extended token. */
  readonly issued: number
  /** The request asked for a decision of all channels. */
  readonly isFull: boolean
  /** The provider has returned the token that it had returned before. */
  readonly isRepeat: boolean
  /** In the order of the request, each with the request that last checked it. */
  readonly channels: readonly (readonly [name: string, checked: number])[]
}

/** For a token whose request is unknown. */
const NO_DECISIONS: Decisions = {
  number: 0,
  issued: 0,
  isFull: true,
  isRepeat: false,
  channels: [],
}

/** @param base The answer of the token that the request had. */
export function decisionsOf(request: TokenRequest, token: string, base?: TokenAnswer): Decisions {
  const { number, channels, check } = request
  const [claims, sent] = [claimsOf(token), claimsOf(request.token)]
  const extended =
    sent && ['iat', 'jti'].every((name) => sent[name] === claims?.[name]) ? base : undefined
  return {
    number,
    issued: extended?.issued ?? number,
    isFull: check === true || !extended,
    isRepeat: token === base?.token,
    channels: channels.map((name) => {
      const isCopied = extended && check !== true && check?.includes(name) === false
      return [name, isCopied ? extended.checked(name) : number]
    }),
  }
}

/** What a token says about the channels that it was requested for. */
export class TokenAnswer {
  readonly token: string | undefined
  readonly decisions: Decisions
  readonly number: number
  readonly issued: number
  /** It has the claim of a token route. */
  readonly settles: boolean
  readonly status: TokenStatus
  /** Each with its index in the request, and the request that last checked it. */
  readonly channels = new Map<string, { readonly at: number; readonly checked: number }>()
  /** The channels that it lacks because their check failed. */
  readonly failed: ReadonlySet<string>
  readonly limit: number
  readonly #grants: Readonly<Record<string, unknown>>

  constructor(token?: string, decisions = NO_DECISIONS) {
    const claims = claimsOf(token)
    this.token = token
    this.decisions = decisions
    this.number = decisions.number
    this.issued = decisions.issued
    this.settles = claims?.[SETTLE_CLAIM] === true
    this.status = statusOf(claims)
    this.#grants = Object(claims?.['respcast']) as Record<string, unknown>
    this.failed = new Set(wordsOf(this.status.retry))
    this.limit = typeof this.status.limit === 'number' ? this.status.limit : Infinity
    for (const [at, [name, checked]] of decisions.channels.entries())
      this.channels.set(name, { at, checked })
  }

  /** 0 for a channel that it was not requested for. */
  checked(name: string): number {
    return this.channels.get(name)?.checked ?? 0
  }

  isOverLimit(name: string): boolean {
    return (this.channels.get(name)?.at ?? -1) >= this.limit
  }

  /** Reports whether the route has granted or denied a channel. */
  isDecided(name: string): boolean {
    return this.channels.has(name) && !this.failed.has(name) && !this.isOverLimit(name)
  }

  /** False if the token certainly lacks a right. */
  mayGrant(name: string, right: number = RIGHTS.subscribe): boolean {
    const digit = this.status.rights?.[this.channels.get(name)?.at ?? -1]
    return this.isDecided(name) && (Number(digit ?? right) & right) !== 0
  }

  /** Reports whether it is a token for declared channels, and has no role or pattern that may allow a subscription to a name. */
  lacks(name: string): boolean {
    const { roles = [], channels = [], subscribe } = this.#grants
    const mayMatch = (glob: unknown): boolean => {
      const [start = '', ...rest] = String(glob).split(/[*?[{\\]/)
      return rest.length > 0 ? name.startsWith(start) : name === start
    }
    return (
      this.status.rights !== undefined &&
      !String(roles) &&
      ![channels, subscribe].flat().some(mayMatch)
    )
  }

  /** Reports whether a channel is declared without history (`plain`), or with `bytes`. */
  isDeclared(trait: 'plain' | 'bytes', name: string): boolean {
    if (!this.status[trait]) return false
    const segments = name.split(':')
    const matches = (template: readonly string[]): boolean =>
      template.length === segments.length &&
      template.every((part, at) => part === '*' || part === segments[at])
    return wordsOf(this.status[trait]).some((glob) => matches(glob.split(':')))
  }

  /** Reports whether it loses a channel of an older token to a failed check, and decides no new one. */
  isWorseThan(older: TokenAnswer): boolean {
    return (
      [...this.failed].some((name) => older.mayGrant(name)) &&
      [...this.channels.keys()].every((name) => older.isDecided(name) || !this.isDecided(name))
    )
  }
}

function wordsOf(list: unknown): string[] {
  return typeof list === 'string' ? list.split(' ') : []
}

/** Reports whether a token is a guest's. */
export function isGuestToken(token: string | undefined): boolean {
  return statusOf(claimsOf(token)).guest !== undefined
}
