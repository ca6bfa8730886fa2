import { fullJitter } from '../../../shared/base/backoff.ts'
import { operationOf, type OperationName } from '../../../shared/operations/table.ts'
import { RETRY_AGE_HEADER } from '../../../shared/protocol/retry-window.ts'
import { sendAttempt } from '../attempt.ts'
import { Budget } from '../budget.ts'
import { monotonicMs, sleep } from '../../../shared/base/clock.ts'
import type { Failure, Outcome } from '../outcome.ts'
import type { Connection } from '../settings.ts'
import type { Slots } from '../slots.ts'

const BACKOFF = { baseMs: 100, maxMs: 1_000 }

/** A retry with less time than this would mostly turn a certain failure into an unknown outcome. */
const MIN_RETRY_MS = 100

/** A timer can fire a little early. The rest is too short to give the next URL a chance. */
const TIMER_SLACK_MS = 5

/** Few, because a wrong URL also gives such responses. */
const SPOILED_RETRIES = 3

/** The part of its time that a call may spend in the queue. The rest is for its request. */
export const QUEUED_SHARE = 0.9

const NOT_SENT: Failure = {
  error: {
    code: 'TIMEOUT',
    message:
      'the request was not sent, because earlier calls took too long (timeoutMs, concurrency)',
    retry: true,
  },
  mayHaveRun: false,
}

type Fields = Record<string, unknown>

/** The content of one attempt. */
export interface Encoded {
  readonly body: string
  /** The `Idempotency-Key`. */
  readonly key: string | undefined
  /** The number of messages, for a batch. */
  readonly count?: number | undefined
  /** The body has the ids that its messages had in an earlier request. */
  readonly keepsIds?: boolean
}

/** A call of an operation, or a batch of publishes. */
export interface Call {
  readonly name: OperationName
  readonly signal: AbortSignal | undefined
  /** Its own limit, instead of the default. */
  readonly timeoutMs: number | undefined
  readonly waitMs?: number | undefined
  readonly calledMs: number
  /** The start of the first attempt that may have run. */
  firstRunMs?: number | undefined
  spoiledResponses?: number | undefined
  /** Encodes the next attempt. @param dropsIds The server has no ids, so a proxy's earlier rejection has to be trusted. */
  encode(dropsIds: boolean): Encoded
  /** Records a failure. @returns Whether a retry can help. */
  failed(failure: Failure): boolean
}

/** Sends calls, with retries and failover. */
export class Sender {
  readonly #connection: Connection
  /** The URLs in the order to try. One that fails moves to the end. */
  readonly #urls: Set<string>
  /** The last answer of a server, to a request or a probe. */
  #heardMs = 0

  constructor(connection: Connection) {
    this.#connection = connection
    this.#urls = new Set(connection.urls)
  }

  /** @returns Undefined after the last failure. @throws The reason of the signal. */
  send(call: Call, slots: Slots | undefined, hedgeSlots: Slots): Promise<Fields | undefined> {
    const { timeoutMs, waitMs, signal } = call
    const send = (): Promise<Fields | undefined> =>
      this.#retry(
        call,
        new Budget(this.#connection, timeoutMs, waitMs, this.#startMs(call)),
        hedgeSlots,
      )
    if (slots === undefined) return send()
    return slots.run(
      send,
      () => this.#queuedUntilMs(call),
      () => void call.failed(NOT_SENT),
      signal,
    )
  }

  /** Holds a call back until the signal of an earlier one aborts. @returns False if it has waited too long, and so has failed. */
  async waitFor(earlier: AbortSignal, call: Call): Promise<boolean> {
    for (let leftMs; (leftMs = this.#queuedUntilMs(call) - monotonicMs()) > 0;) {
      if (earlier.aborted) return true
      await sleep(leftMs, earlier)
    }
    call.failed(NOT_SENT)
    return false
  }

  /** While the server answers earlier calls, waiting behind them does not use up the default timeout. */
  #startMs({ timeoutMs, calledMs }: Call): number {
    return timeoutMs === undefined ? Math.max(calledMs, this.#heardMs) : calledMs
  }

  #queuedUntilMs(call: Call): number {
    return this.#startMs(call) + (call.timeoutMs ?? this.#connection.timeoutMs) * QUEUED_SHARE
  }

  async #retry(call: Call, budget: Budget, hedgeSlots: Slots): Promise<Fields | undefined> {
    const { name, signal } = call
    const operation = operationOf(name)
    const candidates = new Set(this.#urls)
    for (let round = 0; ; round++) {
      let retryAfterMs = Infinity
      for (const url of candidates) {
        signal?.throwIfAborted()
        const startMs = monotonicMs()
        const outcome = await this.#attempt(call, url, budget, hedgeSlots)
        if ('result' in outcome || (outcome.isAnswer && !outcome.error.retry))
          this.#heardMs = monotonicMs()
        if ('result' in outcome) return outcome.result
        if (outcome.mayHaveRun) call.firstRunMs ??= startMs
        if (outcome.isSpoiled) call.spoiledResponses = (call.spoiledResponses ?? 0) + 1
        const isTemporary =
          call.failed(outcome) ||
          (outcome.isSpoiled && (call.spoiledResponses ?? 0) <= SPOILED_RETRIES)
        if (outcome.isAnswer && !isTemporary) return undefined
        this.#urls.delete(url)
        this.#urls.add(url)
        // Another URL may have the API, as while a change of `http-api` is deployed.
        if (!isTemporary) candidates.delete(url)
        else retryAfterMs = Math.min(retryAfterMs, outcome.retryAfterMs ?? 0)
        if (
          (outcome.mayHaveRun && operation.repeat === 'never') ||
          budget.leftMs() < TIMER_SLACK_MS
        )
          return undefined
      }
      const delayMs = retryAfterMs + fullJitter(round, BACKOFF, Math.random)
      if (delayMs + MIN_RETRY_MS >= budget.leftMs()) return undefined
      await sleep(delayMs, signal)
    }
  }

  async #attempt(
    call: Call,
    url: string,
    budget: Budget,
    hedgeSlots: Slots,
    dropsIds = false,
  ): Promise<Outcome> {
    const { name, signal, firstRunMs } = call
    const startMs = monotonicMs()
    const { body, key, count, keepsIds } = call.encode(dropsIds)
    const { onAlive, ...limits } = budget.nextAttempt(operationOf(name))
    const outcome = await sendAttempt(this.#connection, {
      url,
      name,
      count,
      headers: (isHedge) =>
        retryHeaders(key, firstRunMs ?? (isHedge || keepsIds ? startMs : undefined)),
      body,
      signal,
      hedgeSlots,
      ...limits,
      onAlive: () => {
        this.#heardMs = monotonicMs()
        onAlive()
      },
    })
    // A server without ids answers so to any request with a retry age, and does not run it.
    const lacksIds =
      'error' in outcome && outcome.error.code === 'UNKNOWN' && !outcome.error.receivers
    return lacksIds && keepsIds && firstRunMs === undefined
      ? this.#attempt(call, url, budget, hedgeSlots, true)
      : outcome
  }
}

function retryHeaders(
  key: string | undefined,
  firstRunMs: number | undefined,
): Record<string, string> {
  if (key === undefined) return {}
  return {
    'idempotency-key': key,
    ...(firstRunMs !== undefined && {
      [RETRY_AGE_HEADER]: `${Math.ceil(monotonicMs() - firstRunMs)}`,
    }),
  }
}
