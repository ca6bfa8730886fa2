import type { ServerResponse } from 'node:http'
import type { HttpHost } from '../http-host.ts'

/** The least that a response counts as until its size is known. */
const RESERVED_BYTES = 1_048_576

type UnsentHost = Pick<HttpHost, 'config' | 'counters' | 'peerLog'>

interface Account {
  bytes: number
  /** Responses that wait for room, oldest first. */
  readonly waiting: Set<Unsent>
}

interface Unsent {
  readonly response: ServerResponse
  readonly account: Account
  readonly isGuest: boolean
  readonly start: (hasRoom: boolean) => void
  readonly expectedBytes: number
  /** What it counts as in its account. */
  bytes: number
}

/**
 * Bounds the large responses that their peers have not read, which no output limit sees. A user's requests wait for room
 * (`http-max-unsent-per-user`). Beyond `http-max-unsent` the oldest response is dropped, since waiting would let a few users stall all.
 * Those of guests go first.
 */
export class UnsentResponses {
  readonly #host: UnsentHost
  readonly #accounts = new Map<string, Account>()
  readonly #reserved = new Map<ServerResponse, Unsent>()
  /** Responses that have their body, oldest first. */
  readonly #sending = new Set<Unsent>()
  #sendingBytes = 0

  constructor(host: UnsentHost) {
    this.#host = host
  }

  /**
   * Waits until a user has room for one more response.
   *
   * @param response It has its socket, and is not closed.
   * @returns False if it was closed first.
   */
  reserve(
    user: string,
    response: ServerResponse,
    expectedBytes = 0,
    isGuest = false,
  ): Promise<boolean> {
    const account = this.#accounts.get(user) ?? { bytes: 0, waiting: new Set() }
    this.#accounts.set(user, account)
    return new Promise((start) => {
      const unsent: Unsent = { response, account, isGuest, start, expectedBytes, bytes: 0 }
      account.waiting.add(unsent)
      response.once('close', () => {
        start(false)
        this.#release(unsent)
        if (account.bytes === 0 && account.waiting.size === 0) this.#accounts.delete(user)
      })
      this.#startWaiting(account)
      if (account.waiting.has(unsent)) this.#host.counters.replyWaits++
    })
  }

  /** Replaces a response's reservation with the size of its body. */
  send(response: ServerResponse, bytes: number): void {
    const unsent = this.#reserved.get(response)
    if (unsent === undefined) return
    this.#reserved.delete(response)
    unsent.account.bytes += bytes - unsent.bytes
    unsent.bytes = bytes
    this.#sendingBytes += bytes
    const { config, counters, peerLog } = this.#host
    const most = config.limit('http-max-unsent')
    const sending = this.#sendingBytes > most ? [...this.#sending] : []
    for (const oldest of sending.sort((a, b) => Number(b.isGuest) - Number(a.isGuest))) {
      if (this.#sendingBytes <= most) break
      counters.outputLimitDisconnections++
      const address = oldest.response.socket?.remoteAddress
      peerLog.write('outputLimit', () => ({ address, bound: 'http-max-unsent' }))
      this.#stopSending(oldest)
      oldest.response.destroy()
    }
    this.#sending.add(unsent)
    this.#startWaiting(unsent.account)
  }

  #release(unsent: Unsent): void {
    const { account, response } = unsent
    account.waiting.delete(unsent)
    account.bytes -= unsent.bytes
    this.#reserved.delete(response)
    this.#stopSending(unsent)
    this.#startWaiting(account)
  }

  #stopSending(unsent: Unsent): void {
    if (this.#sending.delete(unsent)) this.#sendingBytes -= unsent.bytes
  }

  #startWaiting(account: Account): void {
    const most = this.#host.config.limit('http-max-unsent-per-user')
    for (const unsent of account.waiting) {
      if (account.bytes >= most) return
      account.waiting.delete(unsent)
      account.bytes += unsent.bytes = Math.max(RESERVED_BYTES, unsent.expectedBytes)
      this.#reserved.set(unsent.response, unsent)
      unsent.start(true)
    }
  }
}
