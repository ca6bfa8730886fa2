import { utf8Text } from '../../../shared/base/bytes.ts'
import type { RespValue } from '../../../shared/protocol/resp/types.ts'
import type { Message, SubscriptionKind } from '../types.ts'

/** Commands and pushes of a kind of subscription. */
interface SubscriptionCommands {
  readonly subscribe: string
  readonly unsubscribe: string
  /** Kind of the push that carries a message. */
  readonly message: string
}

/** The three families of Redis Pub/Sub. */
export const COMMANDS: Record<SubscriptionKind, SubscriptionCommands> = {
  channel: family(''),
  pattern: family('P'),
  shard: family('S'),
}

/** Subscriptions that follow the history of a channel. */
export const FOLLOW = family('X')

function family(letter: string): SubscriptionCommands {
  return {
    subscribe: `${letter}SUBSCRIBE`,
    unsubscribe: `${letter}UNSUBSCRIBE`,
    message: `${letter.toLowerCase()}message`,
  }
}

/** Every kind of subscription. */
export const KINDS = ['channel', 'pattern', 'shard'] as const

/**
 * Reads the push of a message.
 *
 * @param items `message channel payload`, `pmessage pattern channel payload`, or `smessage channel payload`.
 * @returns Undefined for anything else.
 * @see Redis `SUBSCRIBE`, `PSUBSCRIBE`, `SSUBSCRIBE`
 */
export function messageOf(
  kind: SubscriptionKind,
  items: readonly RespValue[],
): Message | undefined {
  const [channel, payload] = items.slice(-2)
  const pattern = kind === 'pattern' ? items[1] : undefined
  if (items.length !== (kind === 'pattern' ? 4 : 3)) return undefined
  if (!(channel instanceof Uint8Array) || !(payload instanceof Uint8Array)) return undefined
  return {
    kind,
    channel: utf8Text(channel),
    channelBytes: channel,
    pattern: pattern instanceof Uint8Array ? utf8Text(pattern) : undefined,
    payload,
    data: payload,
    text: () => utf8Text(payload),
  }
}

/** The text of a bulk string; empty for anything else. */
export function textOf(value: RespValue): string {
  return value instanceof Uint8Array ? utf8Text(value) : ''
}

/** A server accepts 128 arguments in one command of a browser; batches use half of that. */
export const MAX_BATCH_NAMES = 64
