// Keeps a page from making another tab skip its event. Every subscriber can read a tab's id in `socket`, so the id is the hash of a
// secret. The tab ends its own events with that secret as `proof`. The server removes it, and marks a page's event without it.

import { byteString, concatBytes, utf8Bytes, utf8Text } from '../base/bytes.ts'
import { shortSha256 } from '../base/sha256.ts'
import { isNamedEvent } from './named-events.ts'

/** A tab skips only events that spell the key like this, so the server need not parse other messages. */
export const SOCKET_KEY = '"socket"'

const SOCKET_ID = /^[\da-f]{32}$/
const PROOF_BYTES = ',"proof":""}'.length + 32
const ENDING = /^,"socket":"([\da-f]{32})","proof":"([\da-f]{32})"\}$/
const ENDING_BYTES = ',"socket":""'.length + 32 + PROOF_BYTES

const [QUOTE, CLOSING_BRACE] = [0x22, 0x7d]
const MARK = utf8Bytes(',"unverified":true')

/** A page's message without its proof. */
export interface Proven {
  readonly payload: Uint8Array
  /** The id that the proof fits, if any. */
  readonly socket?: string
}

/** The id of the tab that has a secret. Both are 32 hex digits. */
export function socketIdOf(secret: string): string {
  return shortSha256(secret).slice(0, 32)
}

/** Removes the proof. A message without a valid one stays as it is. */
export function withoutProof(payload: Uint8Array): Proven {
  if (payload.at(-2) !== QUOTE || payload.at(-35) !== QUOTE) return { payload }
  const [, socket, proof = ''] = ENDING.exec(byteString(payload.subarray(-ENDING_BYTES))) ?? []
  if (socket === undefined || socketIdOf(proof) !== socket) return { payload }
  return { payload: concatBytes([payload.subarray(0, -PROOF_BYTES), payload.subarray(-1)]), socket }
}

/**
 * The bytes to publish for a token session's message: the argument itself, unless it has a proof or needs the mark.
 *
 * @param replacement A hook's.
 */
export function pagePayload(sent: Uint8Array, replacement?: Uint8Array): Uint8Array {
  const proven = withoutProof(sent)
  // The proof's `socket` is the last member, which wins over an earlier one.
  if (proven.socket && !replacement) return proven.payload
  const payload = replacement ?? sent
  const socket = socketIn(payload)
  if (socket === undefined || socket === proven.socket) return payload
  const end = payload.lastIndexOf(CLOSING_BRACE)
  return concatBytes([payload.subarray(0, end), MARK, payload.subarray(end)])
}

/** The id of the tab that would skip a message. */
function socketIn(payload: Uint8Array): string | undefined {
  const text = utf8Text(payload)
  if (!text.includes(SOCKET_KEY)) return undefined
  try {
    const message: unknown = JSON.parse(text)
    const socket = isNamedEvent(message) ? message.socket : undefined
    return typeof socket === 'string' && SOCKET_ID.test(socket) ? socket : undefined
  } catch {
    return undefined
  }
}
