import { byteString, utf8Bytes } from '../../../shared/base/bytes.ts'
import { REASON_HEADER } from '../../../shared/protocol/rejection-reason.ts'
import { proxyResponse } from '../../../shared/protocol/texts.ts'
import type { Recorded } from '../imitation/replies.ts'

/** A refusal of the server: `{"error":{"code","message"}}`. */
export interface Refusal {
  readonly status: number
  readonly code: string
  readonly message: string
  readonly retryMs: number | undefined
  /** The response is not in that format: it is from a proxy or another server. */
  readonly isForeign: boolean
  /** The `Respcast-Reason` header, which tells causes with the same code apart. */
  readonly reason?: string | undefined
}

/** The JSON of an event, or of a message in a history response. */
export type EventData = Readonly<Record<string, string | number | null | undefined>>

/** Reads an error response. */
export async function refusalOf(response: Response): Promise<Refusal> {
  const { status } = response
  const retrySeconds = Number(response.headers.get('retry-after') ?? Number.NaN)
  const retryMs = Number.isNaN(retrySeconds) ? undefined : retrySeconds * 1000
  const body = (await response.json().catch(() => null)) as {
    error?: { code?: unknown; message?: unknown } | null
  } | null
  const { code, message } = body?.error ?? {}
  if (typeof code === 'string' && typeof message === 'string') {
    const reason = response.headers.get(REASON_HEADER) ?? undefined
    return { status, code, message, retryMs, isForeign: false, reason }
  }
  const ownCode = [429, 502, 503, 504].includes(status) ? 'TRYAGAIN' : 'ERR'
  return { status, code: ownCode, message: proxyResponse(status), retryMs, isForeign: true }
}

/** The bytes of a member of an event, as a byte string; empty if it is not there. */
export function field(data: EventData, name: string): string {
  const encoded = data[`b64${name}`]
  if (typeof encoded === 'string') return atob(encoded)
  return byteString(utf8Bytes(String(data[name] ?? '')))
}

/** @param bytes Byte string. */
export function percentEncoded(bytes: string): string {
  return bytes.replace(
    /[^\w.~-]/g,
    (unit) => `%${unit.charCodeAt(0).toString(16).padStart(2, '0')}`,
  )
}

/** Reports whether an event has a member, as text or in base64. */
export function has(data: EventData, name: string): boolean {
  return typeof (data[name] ?? data[`b64${name}`]) === 'string'
}

/** Reads a message of a followed channel, or of a history response. */
export function recordedOf(data: EventData): Recorded {
  const { time } = data
  return {
    payload: field(data, 'payload'),
    position: field(data, 'position'),
    sender: has(data, 'sender') ? field(data, 'sender') : undefined,
    time: typeof time === 'number' ? time : undefined,
  }
}
