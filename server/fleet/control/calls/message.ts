import { asciiJson } from '../../../foundation/base/ascii-json.ts'
import type { Signature } from '../signature.ts'

/** A request to other gateways. */
export interface Call {
  /** Id of the calling gateway. */
  readonly from: string
  /** Unique at the calling gateway. */
  readonly number: number
  /** By the upstream's clock. A stale call is dropped, so that a signed one cannot be replayed later. */
  readonly atMs: number
  /** Number of the only gateway that is to answer; 0 for all. */
  readonly to: number
  readonly maxBytes: number
  readonly procedure: string
  /** Byte strings. */
  readonly args: readonly string[]
}

/** A gateway's response to a call. */
export interface CallResponse {
  /** Id of the responding gateway. */
  readonly from: string
  readonly number: number
  readonly isError: boolean
  /** A byte string: the result, or the reason for an error. */
  readonly body: string
}

/** Marks calls and responses on the channels that they share with questions and confirmations. */
const MARK = '!'

const CALL = /^([0-9a-f]{16}) (\d{1,15}) (\d{1,15}) (\d{1,4}) (\d{1,10}) ([a-z-]+)\n/
const RESPONSE = /^([0-9a-f]{16}) (\d{1,15}) (ok|error)\n/

export function isCallMessage(payload: Buffer): boolean {
  return payload[0] === MARK.charCodeAt(0)
}

/** Signs a message for one channel, which names the namespace and, for a response, the recipient. */
export function seal(signature: Signature, channel: string, text: string): Buffer {
  return Buffer.from(`${MARK}${signature.sign(signedText(channel, text))} ${text}`, 'latin1')
}

/** The text of a message; undefined if its signature is not valid. */
export function unseal(signature: Signature, channel: string, payload: Buffer): string | undefined {
  const space = payload.indexOf(' ')
  if (space < 0) return undefined
  const mac = payload.toString('latin1', MARK.length, space)
  const text = payload.toString('latin1', space + 1)
  return signature.problemOf(signedText(channel, text), mac) === undefined ? text : undefined
}

function signedText(channel: string, text: string): string {
  return `call:${channel}:${text}`
}

export function encodeCall({ from, number, atMs, to, maxBytes, procedure, args }: Call): string {
  return `${from} ${number} ${atMs} ${to} ${maxBytes} ${procedure}\n${asciiJson(args)}`
}

/** Undefined if the text is malformed. */
export function decodeCall(text: string): Call | undefined {
  const [head, from, number, atMs, to, maxBytes, procedure] = CALL.exec(text) ?? []
  if (head === undefined || from === undefined || procedure === undefined) return undefined
  const args = parseStrings(text.slice(head.length))
  if (args === undefined) return undefined
  return {
    from,
    number: Number(number),
    atMs: Number(atMs),
    to: Number(to),
    maxBytes: Number(maxBytes),
    procedure,
    args,
  }
}

function parseStrings(json: string): readonly string[] | undefined {
  try {
    const value: unknown = JSON.parse(json)
    return Array.isArray(value) && value.every((each) => typeof each === 'string')
      ? value
      : undefined
  } catch {
    return undefined
  }
}

export function encodeResponse({ from, number, isError, body }: CallResponse): string {
  return `${from} ${number} ${isError ? 'error' : 'ok'}\n${body}`
}

/** Undefined if the text is malformed. */
export function decodeResponse(text: string): CallResponse | undefined {
  const [head, from, number, state] = RESPONSE.exec(text) ?? []
  if (head === undefined || from === undefined) return undefined
  return { from, number: Number(number), isError: state === 'error', body: text.slice(head.length) }
}
