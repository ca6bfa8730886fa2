import type { CallOptions } from '../call-options.ts'
import type { ReplyError, RespcastError } from '../errors.ts'

/** Options of `publish`. */
export interface PublishOptions extends CallOptions {
  /**
   * Queues the message while offline, and resends it after a failure without delivering it twice. `signal` and `timeoutMs` then limit
   * the whole publish, and `timeoutMs` defaults to two minutes. Default: `retry` of the client.
   */
  readonly retry?: boolean | undefined
  /**
   * For cursors and drags: a newer message replaces the unsent one of this channel and event, which resolves to 0. The client stays under
   * the server's rate, and sends the last message even after an outage. It takes the place of `retry`.
   */
  readonly latest?: boolean | undefined
}

/** A message in the outbox. Times are by `elapsedMs`. */
export interface Outgoing {
  readonly id: string
  readonly channel: Uint8Array
  readonly payload: Uint8Array
  /** The end of its time limit. */
  readonly limitMs: number
  /** The same, or the end of the time in which it may be resent. */
  deadlineMs: number
  /** When it was first attempted with its id. */
  firstSentMs?: number | undefined
  /** The token that its next attempt waits for. */
  token?: Promise<ReplyError | undefined> | undefined
  /** It waits for its reply. */
  isInFlight?: boolean
  /** An attempt that has ended had an unknown outcome. */
  mayBePublished: boolean
  /** The hook has passed it in an XCHECK. */
  isChecked?: true
  /** The failure of the last attempt. */
  failure?: RespcastError
  /** Takes the number of receivers, or the error. */
  settle(result: number | RespcastError): void
}

/** 128 random bits in hex. `getRandomValues` needs no secure context, but React Native lacks it. */
export function randomId(random: () => number): string {
  const bytes = Uint8Array.from({ length: 16 }, () => random() * 256)
  ;(globalThis as Partial<typeof globalThis>).crypto?.getRandomValues(bytes)
  return Array.from(bytes, (byte) => byte.toString(16).padStart(2, '0')).join('')
}
