import type { Clock } from '../foundation/base/clock.ts'
import type { HistoryRule } from '../foundation/config/history-rules.ts'
import { CHANNEL_OVERHEAD_BYTES, MESSAGE_OVERHEAD_BYTES } from './tail.ts'

/** The part of `history-max-memory` that all guests have together. */
const GUESTS_PART = 0.1

/** A guest's message to a channel with history. */
export interface GuestMessage {
  readonly channel: string
  readonly rule: HistoryRule
  readonly payloadBytes: number
  readonly senderBytes: number
}

/** The guests' messages that one channel may still keep, oldest first. Times are monotonic. */
interface Account {
  readonly messages: { payloadBytes: number; bytes: number; endsMs: number }[]
  payloadBytes: number
  bytes: number
  endsMs: number
}

/** The parts of a server that {@link GuestHistory} uses. */
export interface GuestHistoryParts {
  readonly clock: Pick<Clock, 'monotonicMs'>
  /** The `history-max-memory` in effect. */
  readonly maxMemoryBytes: () => number
  readonly gateways: () => number
}

/**
 * Limits what guests add to the history, so that a crowd cannot evict other channels. A store does not know who is a guest, so this counts
 * each message until its rule would have removed it. Each gateway has an equal part, so none needs to know what the others have added.
 */
export class GuestHistory {
  readonly #parts: GuestHistoryParts
  /** By the rule's age, and then by channel in the order in which they expire. */
  readonly #accounts = new Map<number, Map<string, Account>>()
  #bytes = 0

  constructor(parts: GuestHistoryParts) {
    this.#parts = parts
  }

  hasRoom(messages: readonly GuestMessage[]): boolean {
    const { clock, maxMemoryBytes, gateways } = this.#parts
    this.#expire(clock.monotonicMs())
    let bytes = this.#bytes
    for (const message of messages) {
      const isKnown = this.#accounts.get(message.rule.ageMs)?.has(message.channel)
      bytes += bytesOf(message) + (isKnown ? 0 : CHANNEL_OVERHEAD_BYTES + message.channel.length)
    }
    return bytes * gateways() <= maxMemoryBytes() * GUESTS_PART
  }

  add(message: GuestMessage): void {
    const { channel, rule, payloadBytes } = message
    const nowMs = this.#parts.clock.monotonicMs()
    const endsMs = nowMs + rule.ageMs
    const accounts = this.#accounts.get(rule.ageMs) ?? new Map<string, Account>()
    const known = accounts.get(channel)
    const account = known ?? {
      messages: [],
      payloadBytes: 0,
      bytes: CHANNEL_OVERHEAD_BYTES + channel.length,
      endsMs,
    }
    this.#bytes -= known?.bytes ?? 0
    accounts.delete(channel)
    this.#accounts.set(rule.ageMs, accounts.set(channel, account))
    account.endsMs = endsMs
    const { messages } = account
    const bytes = bytesOf(message)
    if (bytes > 0) {
      messages.push({ payloadBytes, bytes, endsMs })
      account.payloadBytes += payloadBytes
      account.bytes += bytes
    }
    for (let oldest = messages[0]; oldest; oldest = messages[0]) {
      const fits = messages.length <= rule.count && account.payloadBytes <= rule.bytes
      if (fits && oldest.endsMs > nowMs) break
      messages.shift()
      account.payloadBytes -= oldest.payloadBytes
      account.bytes -= oldest.bytes
    }
    this.#bytes += account.bytes
  }

  #expire(nowMs: number): void {
    for (const accounts of this.#accounts.values()) {
      for (const [channel, { bytes, endsMs }] of accounts) {
        if (endsMs > nowMs) break
        accounts.delete(channel)
        this.#bytes -= bytes
      }
    }
  }
}

/** A message that is too large to keep takes nothing, and removes no other. */
function bytesOf({ rule, payloadBytes, senderBytes }: GuestMessage): number {
  return payloadBytes > rule.bytes ? 0 : MESSAGE_OVERHEAD_BYTES + payloadBytes + senderBytes
}
