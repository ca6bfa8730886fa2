import type { Client } from '../../client/client.ts'
import { CLOSES } from '../../client/close.ts'
import type { CompiledGrant } from '../grant/grants.ts'
import type { ExpiryEntry, ExpiryListener } from './expiry.ts'
import { tell, tokenPushes } from './pushes.ts'

/** A client that is logged in with a token. */
export class Session implements ExpiryListener {
  grant: CompiledGrant
  expiry: ExpiryEntry | undefined
  /** It has got the push `outdated`. */
  isOutdated = false
  /** Number of the last review that it has had, or that was begun before it. */
  reviewed: number
  readonly #client: Client

  constructor(client: Client, grant: CompiledGrant, reviewed: number) {
    this.#client = client
    this.grant = grant
    this.reviewed = reviewed
  }

  expiring(remainingMs: number): void {
    tell(this.#client, tokenPushes.expiring(remainingMs))
  }

  expired(graceMs: number): void {
    tell(this.#client, tokenPushes.expired(graceMs))
  }

  end(): void {
    this.#client.close(CLOSES.tokenExpired)
  }
}
