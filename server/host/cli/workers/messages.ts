import type { AclRequest } from '../../../foundation/base/worker-link.ts'
import type { Announced } from '../announce.ts'

/** The environment variable that holds a worker's {@link Assignment} as JSON. */
export const ASSIGNMENT_VARIABLE = 'RESPCAST_WORKER'

/** What a worker needs to know beyond its configuration. */
export interface Assignment {
  readonly index: number
  readonly opensListeners: boolean
  /** Descriptors from socket activation. They belong to the primary, which accepts on them. */
  readonly sockets: { readonly resp: readonly number[]; readonly http: readonly number[] }
  /** The admin password of the development profile. */
  readonly devPassword: string | undefined
}

/** Requests and replies flow in both directions. The sender of a request chooses its id. */
export type CallMessage =
  | { readonly type: 'request'; readonly id: number; readonly request: AclRequest }
  | { readonly type: 'reply'; readonly id: number; readonly error: string | undefined }

export type ToWorker =
  | CallMessage
  | { readonly type: 'signal'; readonly signal: NodeJS.Signals; readonly isRepeated: boolean }
  | { readonly type: 'reload' | 'shutdown' | 'drain' }

export type ToPrimary =
  | CallMessage
  | { readonly type: 'ready'; readonly addresses: Announced }
  | { readonly type: 'failed'; readonly reason: string }
  /** Answers `signal` and `drain` with the time that the worker's drain may still take. */
  | { readonly type: 'draining'; readonly restMs: number }
  | { readonly type: 'reload' | 'shutdown' | 'drain' }

/** One end of the requests between the primary and a worker. */
export class Calls {
  readonly #send: (message: CallMessage) => void
  readonly #pending = new Map<number, (error: string | undefined) => void>()
  #lastId = 0

  constructor(send: (message: CallMessage) => void) {
    this.#send = send
  }

  /** @returns The error text of the reply, if any. */
  ask(request: AclRequest): Promise<string | undefined> {
    const id = ++this.#lastId
    return new Promise((resolve) => {
      this.#pending.set(id, resolve)
      this.#send({ type: 'request', id, request })
    })
  }

  receive(
    message: CallMessage,
    answer: (request: AclRequest) => Promise<string | undefined>,
  ): void {
    const { id } = message
    if (message.type === 'request') {
      void answer(message.request).then((error) => this.#send({ type: 'reply', id, error }))
      return
    }
    this.#pending.get(id)?.(message.error)
    this.#pending.delete(id)
  }

  /** Fails the requests that the other end has not answered. */
  abort(error: string): void {
    for (const resolve of this.#pending.values()) resolve(error)
    this.#pending.clear()
  }
}
