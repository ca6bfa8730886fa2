import { fullJitter } from '../backoff.ts'
import { BackendError, unknownOutcome } from '../operations/error.ts'
import type { CallOptions } from '../operations/methods.ts'
import type { Operation } from '../operations/operation.ts'
import { operationOf, type OperationName } from '../operations/table.ts'
import { NOT_PUBLISHED, RETRY_AGE_HEADER } from '../retry-window.ts'
import { sendAttempt, type Attempt } from './attempt.ts'
import { Budget } from './budget.ts'
import { checkCall, isRecord } from './checks.ts'
import { monotonicMs, sleep } from './clock.ts'
import type { Failure } from './outcome.ts'
import type { Connection } from './settings.ts'
import { Slots } from './slots.ts'

const BACKOFF = { baseMs: 100, maxMs: 1_000 }

/** A retry with less time than this would mostly turn a certain failure into an unknown outcome. */
const MIN_RETRY_MS = 100

/** A timer can fire a little early. The rest is too short to give the next URL a chance. */
const TIMER_SLACK_MS = 5

/** The part of its time that a call may spend in the queue. The rest is for its request. */
const QUEUED_SHARE = 0.9

type Fields = Record<string, unknown>

/** Runs operations over HTTP, with retries and failover. */
export class Transport {
  readonly #connection: Connection
  /** The URLs in the order to try. One that fails moves to the end. */
  readonly #urls: Set<string>
  readonly #slots: Slots
  /** The last answer of a server, to a request or a probe. */
  #heardMs = 0

  constructor(connection: Connection) {
    this.#connection = connection
    this.#urls = new Set(connection.urls)
    this.#slots = new Slots(connection.concurrency)
  }

  /** @throws {BackendError} Or the reason of the signal. */
  async invoke(name: OperationName, input: Fields, options: CallOptions): Promise<Fields> {
    checkCall(input, options)
    const { signal, timeoutMs } = options
    const body = JSON.stringify(input)
    const calledMs = monotonicMs()
    // While the server answers earlier calls, waiting behind them does not use up the default timeout.
    const startMs = (): number =>
      timeoutMs === undefined ? Math.max(calledMs, this.#heardMs) : calledMs
    const send = (): Promise<Fields> => {
      const waitMs = operationOf(name).waitMs?.(input)
      return this.#send(
        { name, body, signal },
        input,
        new Budget(this.#connection, timeoutMs, waitMs, startMs()),
      )
    }
    // A long poll keeps its connection.
    if (name === 'read' && input['waitMs']) return send()
    const queuedMs = (timeoutMs ?? this.#connection.timeoutMs) * QUEUED_SHARE
    return this.#slots.run(send, () => startMs() + queuedMs, signal)
  }

  async #send(
    { name, body, signal }: Pick<Attempt, 'name' | 'body' | 'signal'>,
    input: Fields,
    budget: Budget,
  ): Promise<Fields> {
    const operation = operationOf(name)
    const key = operation.repeat === 'with-id' ? crypto.randomUUID() : undefined
    const candidates = new Set(this.#urls)
    const failures: Failure[] = []
    let firstRunMs: number | undefined
    for (let round = 0; ; round++) {
      let retryAfterMs = Infinity
      for (const url of candidates) {
        const startMs = monotonicMs()
        const headers = key === undefined ? {} : retryHeaders(key, startMs, firstRunMs)
        const { onAlive, ...limits } = budget.nextAttempt()
        const outcome = await sendAttempt(this.#connection, {
          url,
          name,
          headers,
          body,
          signal,
          ...limits,
          onAlive: () => {
            this.#heardMs = monotonicMs()
            onAlive()
          },
        })
        if ('result' in outcome || (outcome.isAnswer && !outcome.error.retry))
          this.#heardMs = monotonicMs()
        if ('result' in outcome) return outcome.result
        failures.push(outcome)
        if (outcome.mayHaveRun) firstRunMs ??= startMs
        if (outcome.isAnswer && !outcome.error.retry) throw errorOf(operation, input, failures)
        this.#urls.delete(url)
        this.#urls.add(url)
        // Another gateway may have the API, as in a rolling upgrade.
        if (!outcome.error.retry) candidates.delete(url)
        else retryAfterMs = Math.min(retryAfterMs, outcome.retryAfterMs ?? 0)
        if (
          (outcome.mayHaveRun && operation.repeat === 'never') ||
          budget.leftMs() < TIMER_SLACK_MS
        )
          throw errorOf(operation, input, failures)
      }
      const delayMs = retryAfterMs + fullJitter(round, BACKOFF, Math.random)
      if (delayMs + MIN_RETRY_MS >= budget.leftMs()) throw errorOf(operation, input, failures)
      await sleep(delayMs, signal)
    }
  }
}

function retryHeaders(
  key: string,
  nowMs: number,
  firstRunMs: number | undefined,
): Record<string, string> {
  return {
    'idempotency-key': key,
    ...(firstRunMs !== undefined && { [RETRY_AGE_HEADER]: `${Math.ceil(nowMs - firstRunMs)}` }),
  }
}

/** Picks the most telling failure of a call, and keeps the caller from repeating what is not safe to repeat. */
function errorOf({ repeat }: Operation, input: Fields, failures: readonly Failure[]): BackendError {
  const last = failures.at(-1) as Failure
  if (repeat === 'never' && last.mayHaveRun) {
    return new BackendError(
      last.isAnswer ? { ...last.error, retry: false } : unknownOutcome(last.error.message),
    )
  }
  const { error } =
    failures.findLast((each) => each.isAnswer) ??
    failures.findLast((each) => each.error.retry) ??
    last
  // A new call has a new key, so only the caller's own ids make it safe.
  const hasIds = [input['messages'] ?? input].flat().every((each) => isRecord(each) && 'id' in each)
  const isSettled =
    error.code === 'UNKNOWN' || error.code === 'BADREQUEST' || (error.retry && hasIds)
  if (repeat !== 'with-id' || isSettled || !failures.some(mayHavePublished))
    return new BackendError(error)
  return new BackendError(
    { ...error, ...unknownOutcome(error.message) },
    { cause: new BackendError(error) },
  )
}

function mayHavePublished({ error, isAnswer, mayHaveRun }: Failure): boolean {
  if (!isAnswer) return mayHaveRun
  if (error.receivers) return error.retry
  return error.code === 'TRYAGAIN' && !`${error.code} ${error.message}`.startsWith(NOT_PUBLISHED)
}
