import { LEASE_EXPIRED } from '../../../../shared/protocol/texts.ts'
import type { Clock } from '../../../foundation/base/clock.ts'
import type { Logger } from '../../../foundation/base/log.ts'
import type { ControlLine } from '../../upstream/control-line.ts'
import { NO_REPLY } from '../../upstream/reply-queue.ts'
import type { ControlNames } from '../names.ts'
import type { KnownNode } from '../membership/node.ts'
import type { Signature } from '../signature.ts'
import { decodeCall, decodeResponse, encodeCall, encodeResponse, seal, unseal } from './message.ts'
import { Responder, type Procedure } from './responder.ts'

/** What one gateway returned, as a byte string, or why it returned nothing. */
export type CallResult = { readonly node: KnownNode } & Outcome
type Outcome = { readonly body: string } | { readonly failure: string }

/** How long a call waits for responses, in ms. */
export const CALL_TIMEOUT_MS = 1_000

/** Bytes of all responses to one call, and of one. They queue in the upstream's output buffer. */
const TOTAL_BYTES = 8_388_608
const RESPONSE_BYTES = 2_097_152

/** Bytes of the encoded call. */
const CALL_BYTES = 262_144

const MAX_AGE_MS = 10_000

interface CallsParts {
  readonly clock: Clock
  readonly log: Logger
  readonly line: ControlLine
  readonly names: ControlNames
  readonly signature: Signature
  /** Of this gateway. */
  readonly id: string
  readonly fleet: {
    readonly number: number
    /** The other gateways. */
    readonly nodes: readonly KnownNode[]
    readonly upstreamMs: number
  }
}

/** Read-only remote procedure calls between the gateways of a namespace, through the upstream. */
export class Calls {
  readonly #parts: CallsParts
  readonly #responder: Responder
  /** The outcome is undefined for a gateway that has stopped. */
  readonly #pending = new Map<number, (node: string, outcome?: Outcome) => void>()
  /** Gateways that missed a deadline. Calls do not wait for them until they respond again, so that one stalled gateway does not slow every call. */
  #silent = new Set<string>()
  #number = 0

  constructor(parts: CallsParts) {
    this.#parts = parts
    this.#responder = new Responder(parts.clock, parts.log)
  }

  serve(name: string, procedure: Procedure): void {
    this.#responder.serve(name, procedure)
  }

  /**
   * Calls a procedure on the other gateways. Never rejects.
   *
   * @param to The number of one gateway; 0 for all.
   * @returns One result for each gateway, by number.
   */
  async call(procedure: string, args: readonly string[], to = 0): Promise<readonly CallResult[]> {
    const { clock, line, names, id, fleet } = this.#parts
    const nodes = fleet.nodes
      .filter(({ number }) => to === 0 || number === to)
      .sort((one, other) => one.number - other.number)
    if (nodes.length === 0) return []
    const number = ++this.#number
    const maxBytes = Math.min(RESPONSE_BYTES, Math.floor(TOTAL_BYTES / nodes.length))
    const atMs = Math.floor(fleet.upstreamMs)
    const text = encodeCall({ from: id, number, atMs, to, maxBytes, procedure, args })
    const failAll = (failure: string): CallResult[] => nodes.map((node) => ({ node, failure }))
    if (!line.isUp) return failAll('this gateway is disconnected from the upstream')
    if (text.length > CALL_BYTES) return failAll(`the request exceeds ${CALL_BYTES} bytes`)

    const nowMs = clock.monotonicMs()
    const hasLease = ({ leaseEndsMs }: KnownNode): boolean => leaseEndsMs > nowMs
    const awaited = nodes.filter((node) => hasLease(node) && !this.#silent.has(node.id))
    const collected = this.#collect(number, nodes, awaited)
    this.#publish(names.questions, text)
    const outcomes = await collected
    const known = new Set(fleet.nodes.map((node) => node.id))
    const listed = nodes.filter((node) => known.has(node.id) || outcomes.has(node.id))
    return listed.map((node) => ({
      node,
      ...(outcomes.get(node.id) ?? {
        failure: hasLease(node) ? 'no response' : LEASE_EXPIRED,
      }),
    }))
  }

  /** Stops waiting for a gateway that has stopped. */
  stopped(node: string): void {
    for (const settle of this.#pending.values()) settle(node)
  }

  /** Takes a call or a response from the upstream. */
  message(channel: string, payload: Buffer): void {
    if (channel === this.#parts.names.questions) void this.#respond(channel, payload)
    else this.#receive(channel, payload)
  }

  #collect(
    number: number,
    nodes: readonly KnownNode[],
    awaited: readonly KnownNode[],
  ): Promise<ReadonlyMap<string, Outcome>> {
    const { clock, fleet } = this.#parts
    const outcomes = new Map<string, Outcome>()
    const called = new Set(nodes.map(({ id }) => id))
    const waiting = new Set(awaited.map(({ id }) => id))
    if (waiting.size === 0) return Promise.resolve(outcomes)
    return new Promise((resolve) => {
      const finish = (): void => {
        timer.cancel()
        this.#pending.delete(number)
        resolve(outcomes)
      }
      const timer = clock.after(CALL_TIMEOUT_MS, () => {
        const known = fleet.nodes.map(({ id }) => id)
        this.#silent = new Set(known.filter((id) => waiting.has(id) || this.#silent.has(id)))
        finish()
      })
      this.#pending.set(number, (node, outcome) => {
        if (outcome && called.has(node)) outcomes.set(node, outcome)
        if (waiting.delete(node) && waiting.size === 0) finish()
      })
    })
  }

  #receive(channel: string, payload: Buffer): void {
    const text = unseal(this.#parts.signature, channel, payload)
    const response = text === undefined ? undefined : decodeResponse(text)
    if (response === undefined) return
    const { from, number, isError, body } = response
    this.#silent.delete(from)
    this.#pending.get(number)?.(from, isError ? { failure: body } : { body })
  }

  async #respond(channel: string, payload: Buffer): Promise<void> {
    const { names, signature, id, fleet } = this.#parts
    if (payload.length > 2 * CALL_BYTES || !this.#responder.admit()) return
    const text = unseal(signature, channel, payload)
    const call = text === undefined ? undefined : decodeCall(text)
    if (call === undefined || call.from === id) return
    if (call.to !== 0 && call.to !== fleet.number) return
    if (Math.abs(fleet.upstreamMs - call.atMs) > MAX_AGE_MS) return
    const maxBytes = Math.min(call.maxBytes, RESPONSE_BYTES)
    const result = await this.#responder.run({ ...call, maxBytes })
    this.#publish(
      names.acknowledgementsOf(call.from),
      encodeResponse({ from: id, number: call.number, ...result }),
    )
  }

  #publish(channel: string, text: string): void {
    const { line, signature } = this.#parts
    if (line.isUp) line.ask(NO_REPLY, line.publishCommand, channel, seal(signature, channel, text))
  }
}
