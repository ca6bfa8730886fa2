import { operationOf, type ResultOf } from '../../../shared/operations/table.ts'
import type { Failure } from '../outcome.ts'
import { errorOf } from '../requests/call-error.ts'
import { generatedId } from '../requests/generated-id.ts'
import type { Call, Encoded } from '../requests/sender.ts'
import type { RequestSize } from './request-size.ts'

/** Errors of a whole request that one message can cause. `BADRESPONSE` includes a firewall's rejection. */
const CONTENT_ERRORS = ['BADREQUEST', 'TOOLARGE', 'BADRESPONSE']

type Fields = Record<string, unknown>

/** One call of `publish`. */
export interface Publish {
  readonly input: Fields
  readonly json: string
  readonly bytes: number
  readonly signal: AbortSignal | undefined
  readonly resolve: (result: Fields) => void
  readonly reject: (reason: unknown) => void
  readonly failures: Failure[]
  /** The id that the server derives for it from the `Idempotency-Key`. */
  key: string | undefined
}

/** Publishes that share their requests. Each one leaves with the outcome that it would have had alone. */
export class Batch implements Call {
  readonly name = 'publish'
  readonly timeoutMs: number | undefined
  readonly calledMs: number
  firstRunMs: number | undefined
  spoiledResponses: number | undefined
  readonly #size: RequestSize
  readonly #abandoned = new AbortController()
  readonly #pending = new Set<Publish>()
  readonly #signals = new Set<AbortSignal>()
  /** The messages of the latest request. */
  #sent: readonly Publish[] = []
  #key: string | undefined
  #bytes = 0
  #needsSplit = false
  #wasRejected = false

  constructor(size: RequestSize, times: Pick<Call, 'timeoutMs' | 'calledMs' | 'firstRunMs'>) {
    this.#size = size
    this.timeoutMs = times.timeoutMs
    this.calledMs = times.calledMs
    this.firstRunMs = times.firstRunMs
  }

  /** Aborts when all calls have. */
  get signal(): AbortSignal {
    return this.#abandoned.signal
  }

  /** Reports whether another message can join. A batch grows until its first request, also while it waits for a slot. */
  hasRoom(bytes: number): boolean {
    const { size } = this.#pending
    return size > 0 && this.#sent.length === 0 && this.#size.fits(size + 1, this.#bytes + bytes)
  }

  add(publish: Publish): void {
    this.#pending.add(publish)
    this.#bytes += publish.bytes
    if (publish.signal === undefined) return
    this.#signals.add(publish.signal)
    publish.signal.addEventListener('abort', this.#dropAborted)
  }

  encode(dropsIds: boolean): Encoded {
    if (dropsIds) this.#wasRejected = false
    // Other messages at the same indexes need other ids.
    if (this.#pending.size !== this.#sent.length) this.#key = generatedId()
    const key = this.#key
    const sent = (this.#sent = [...this.#pending])
    const [first] = sent
    if (first && sent.length === 1) return { body: first.json, key: (first.key ??= key) }
    const keepsIds = this.firstRunMs !== undefined || this.#wasRejected
    const messages = sent.map((each, at) => {
      if (keepsIds) return JSON.stringify({ id: each.key, ...each.input })
      // Not in the body, because a server with ids disabled ignores only the header.
      each.key = `${key}/${at}`
      return each.json
    })
    return { body: `{"messages":[${messages.join()}]}`, key, count: sent.length, keepsIds }
  }

  failed(failure: Failure): boolean {
    const { error } = failure
    if (failure.isRejection) this.#wasRejected = true
    if (error.receivers) return this.#failedInPart(failure, error.receivers)
    this.#needsSplit = this.#sent.length > 1 && CONTENT_ERRORS.includes(error.code)
    if (this.#needsSplit) this.#size.shrinkAfter(error, this.#bytes)
    if (!this.#needsSplit || failure.isSpoiled)
      for (const each of this.#pending) each.failures.push(failure)
    return error.retry
  }

  /** Settles the calls. @returns Halves to send instead, if it is unknown which message caused a failure. */
  end(result: Fields | undefined): Batch[] {
    const pending = this.#close()
    if (result) {
      const { exact, results } = result as ResultOf<'publish'>
      for (const [at, each] of this.#sent.entries())
        each.resolve({ exact, ...(results?.[at] ?? result) })
    } else if (this.#needsSplit) {
      const halves = [pending.splice(0, pending.length >> 1), pending]
      return halves
        .filter(({ length }) => length > 0)
        .map((half) => {
          const batch = new Batch(this.#size, this)
          batch.#wasRejected = this.#wasRejected
          batch.spoiledResponses = this.spoiledResponses
          for (const each of half) batch.add(each)
          return batch
        })
    } else for (const each of pending) giveUp(each)
    return []
  }

  reject(reason: unknown): void {
    for (const each of this.#close()) each.reject(reason)
  }

  #failedInPart(failure: Failure, counts: readonly (number | null)[]): boolean {
    this.#needsSplit = false
    for (const [at, each] of this.#sent.entries()) {
      const receivers = counts[at]
      const error = failure.error.errors?.[at]
      if (typeof receivers === 'number') {
        each.resolve({ receivers, exact: failure.error.exact })
        this.#pending.delete(each)
      } else if (error) {
        each.failures.push({ ...failure, error })
        if (!error.retry && this.#pending.delete(each)) giveUp(each)
      } else {
        // A damaged response has no outcome for this message.
        this.#needsSplit = true
      }
    }
    return this.#pending.size > 0 && !this.#needsSplit
  }

  #close(): Publish[] {
    for (const signal of this.#signals) signal.removeEventListener('abort', this.#dropAborted)
    const pending = [...this.#pending]
    this.#pending.clear()
    return pending
  }

  readonly #dropAborted = (): void => {
    for (const each of this.#pending) {
      if (each.signal?.aborted && this.#pending.delete(each)) each.reject(each.signal.reason)
    }
    if (this.#pending.size === 0) this.#abandoned.abort()
  }
}

function giveUp({ input, failures, reject }: Publish): void {
  reject(errorOf(operationOf('publish'), input, failures))
}
