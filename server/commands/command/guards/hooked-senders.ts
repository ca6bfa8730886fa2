import type { Client } from '../../../access/client/client.ts'
import { CLOSES } from '../../../access/client/close.ts'
import type { CompiledGrant } from '../../../access/token/grant/grants.ts'
import type { Services } from '../context.ts'
import type { PublishRequest } from '../pubsub/publish-request.ts'

/** Lets a message outlive its sender's connection once it has gone to a hook, which may have stored it. */
export class HookedSenders {
  readonly #server: Services
  readonly #grants = new WeakMap<Client, CompiledGrant | undefined>()
  readonly #requests = new WeakMap<Client, PublishRequest>()

  constructor(server: Services) {
    this.#server = server
  }

  /** Call {@link delete} when the command is over. */
  add(client: Client, request: PublishRequest): void {
    this.#requests.set(client, request)
    this.#server.clients.hooked.add(client)
    this.#grants.set(client, this.#server.tokens.grantOf(client))
  }

  /** Reports a message that passed its hook, and was then denied. */
  delete(client: Client): void {
    if (!this.#server.clients.hooked.delete(client)) return
    const request = this.#requests.get(client)
    this.#grants.delete(client)
    this.#requests.delete(client)
    if (request?.verdict && request.verdict.answer === undefined && !request.isVerdictTaken)
      this.#server.lossNotices.report(request.name(request.count - 2))
  }

  /**
   * Updates the permissions of a closed client, which revocations and ACL changes do not reach.
   *
   * @returns False if it has no such message, or has lost its access.
   */
  reauthorize(client: Client): boolean {
    const grant = this.#grants.get(client)
    const cause = client.closeCause
    if (!grant || cause?.name === CLOSES.sessionRevoked.name || cause === CLOSES.userDeleted)
      return false
    const identity = this.#server.login.identityNow(grant)
    if (identity === undefined) return false
    client.forget()
    client.identity = identity
    // The close may have dropped earlier replies, and this one would be taken for one of them.
    client.replyMode = 'off'
    return true
  }
}
