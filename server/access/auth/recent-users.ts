import { LRUCache } from 'lru-cache'
import type { Clock } from '../../foundation/base/clock.ts'
import { CLOSES, type CloseCause } from '../client/close.ts'
import type { CompiledGrant } from '../token/grant/grants.ts'
import { namesOf } from '../token/revoke/revocation.ts'
import type { LoginFailure } from './login-failures.ts'

/** Maximum number of users that a gateway remembers. The least recently seen one is evicted. */
export const MAX_RECENT_USERS = 1_000

/** The properties of a token that revocations match. */
export interface TokenFacts {
  readonly names: ReturnType<typeof namesOf>
  readonly issuedAtMs: number
}

interface RecentUser {
  readonly seenAtMs: number
  /** The last token that passed validation, even if it was revoked. */
  readonly token: TokenFacts | undefined
  /** Why the last session ended: the text of its close, or else the name. */
  readonly ending: string | undefined
  /** The last rejected login, unless a later one succeeded. */
  readonly rejection: { readonly reason: LoginFailure; readonly atMs: number } | undefined
}

/** Copies the facts out of a grant, so that its payload and selectors can be freed. */
export function factsOf(grant: CompiledGrant): TokenFacts {
  return { names: namesOf(grant), issuedAtMs: grant.issuedAtMs }
}

/** The token users that recently disconnected or were rejected. Names are byte strings, and come only from signed tokens. */
export class RecentUsers {
  readonly #clock: Clock
  readonly #users = new LRUCache<string, RecentUser>({ max: MAX_RECENT_USERS })

  constructor(clock: Clock) {
    this.#clock = clock
  }

  get(name: string): RecentUser | undefined {
    return this.#users.peek(name)
  }

  /** Most recently seen first. */
  names(): string[] {
    return [...this.#users.keys()]
  }

  noteLogin({ userName }: CompiledGrant): void {
    this.#users.delete(userName)
  }

  /** @param cause Undefined if the connection stays open. */
  noteLogout(grant: CompiledGrant, cause: (CloseCause & { text?: string }) | undefined): void {
    // A client whose token has expired may leave before the grace period is over.
    const close = grant.expiresAtMs <= this.#clock.wallMs() ? CLOSES.tokenExpired : cause
    const ending = close?.text || close?.name
    const rejection = this.get(grant.userName)?.rejection
    this.#put(grant.userName, { token: factsOf(grant), ending, rejection })
  }

  noteRejection(name: string, reason: LoginFailure, grant?: CompiledGrant): void {
    const token = grant ? factsOf(grant) : this.get(name)?.token
    const rejection = { reason, atMs: this.#clock.wallMs() }
    this.#put(name, { token, ending: undefined, rejection })
  }

  #put(name: string, facts: Omit<RecentUser, 'seenAtMs'>): void {
    this.#users.set(name, { seenAtMs: this.#clock.wallMs(), ...facts })
  }
}
