import type { CallOptions } from '../../shared/operations/methods.ts'
import { operationOf, type OperationName } from '../../shared/operations/table.ts'
import { Batcher } from './batching/batcher.ts'
import { RequestSize } from './batching/request-size.ts'
import { checkCall, isRecord } from './checks.ts'
import { monotonicMs } from '../../shared/base/clock.ts'
import type { Failure } from './outcome.ts'
import { errorOf } from './requests/call-error.ts'
import { generatedId } from './requests/generated-id.ts'
import { isRequestScoped } from './requests/runtime.ts'
import { Sender, type Call } from './requests/sender.ts'
import type { Connection } from './settings.ts'
import { Slots } from './slots.ts'

/** If requests are only slow, a second copy of each would add to the overload. */
const MAX_HEDGES = 4

/** By then a revocation is in effect, and only waits for other gateways to confirm it. A stalled one must not hold up the next revocation. */
const REVOCATION_LEASE_MS = 100

type Fields = Record<string, unknown>

/** All that makes one call wait for another. */
interface Queues {
  readonly slots: Slots
  /** A ban must not wait behind a backlog of publishes. */
  readonly revocationSlots: Slots
  readonly hedgeSlots: Slots
  readonly batcher: Batcher
}

/** Runs operations over HTTP, each in the queue of its kind. */
export class Transport {
  readonly #connection: Connection
  readonly #sender: Sender
  readonly #size = new RequestSize()
  /** The ids of messages that `publishBatch` may send again in smaller parts. Each call has its own copies of its messages. */
  readonly #rejectedIds = new WeakMap<Fields, string>()
  #queues: Queues | undefined

  constructor(connection: Connection) {
    this.#connection = connection
    this.#sender = new Sender(connection)
  }

  /** @throws {BackendError} Or the reason of the signal. */
  async invoke(name: OperationName, input: Fields, options: CallOptions): Promise<Fields> {
    checkCall(input, options)
    const { signal, timeoutMs } = options
    const { slots, revocationSlots, hedgeSlots, batcher } = (this.#queues ??= this.#newQueues())
    if (name === 'publish' && !('messages' in input)) return batcher.publish(input, options)
    const operation = operationOf(name)
    const body = JSON.stringify(input)
    const key = operation.repeat === 'with-id' ? generatedId() : undefined
    const messages = Array.isArray(input['messages'])
      ? input['messages'].filter(isRecord)
      : undefined
    const ids = this.#rejectedIds
    let keepsIds = messages?.some((each) => ids.has(each)) ?? false
    const failures: Failure[] = []
    const call: Call = {
      name,
      signal,
      timeoutMs,
      waitMs: operation.waitMs?.(input),
      calledMs: monotonicMs(),
      encode: (dropsIds) => {
        if (dropsIds) keepsIds = false
        const request = { body, key, count: messages?.length, keepsIds }
        if (!keepsIds) return request
        const withIds = messages?.map((each) => ({ id: ids.get(each), ...each }))
        return { ...request, body: JSON.stringify({ ...input, messages: withIds }) }
      },
      failed: (failure) => {
        failures.push(failure)
        return failure.error.retry
      },
    }
    const isRevocation = operation.commands.some((each) =>
      /^token\|(revoke|lift|unrevoke)\b/.test(each),
    )
    // A long poll keeps its connection.
    const queue =
      name === 'read' && call.waitMs ? undefined : isRevocation ? revocationSlots : slots
    const result = await this.#sender.send(call, queue, hedgeSlots)
    if (result !== undefined) return result
    if (failures.some(({ isRejection }) => isRejection))
      messages?.forEach((each, at) => ids.set(each, ids.get(each) ?? `${key}/${at}`))
    throw errorOf(operation, input, failures)
  }

  #newQueues(): Queues {
    const { concurrency } = this.#connection
    // Calls before the next microtask come from the same incoming request.
    if (isRequestScoped()) void Promise.resolve().then(() => (this.#queues = undefined))
    const slots = new Slots(concurrency)
    const hedgeSlots = new Slots(MAX_HEDGES)
    return {
      slots,
      hedgeSlots,
      revocationSlots: new Slots(concurrency, REVOCATION_LEASE_MS),
      batcher: new Batcher({
        ...this.#connection,
        size: this.#size,
        send: (batch) => this.#sender.send(batch, slots, hedgeSlots),
        waitFor: (earlier, batch) => this.#sender.waitFor(earlier, batch),
      }),
    }
  }
}
