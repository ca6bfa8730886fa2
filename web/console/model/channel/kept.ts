import type { RespValue } from '../../../../shared/protocol/resp/types.ts'
import { bytesOf, fieldsOf, listOf, recordOf } from '../reply.ts'

export interface KeptMessage {
  readonly position: string
  readonly atMs: number
  /** Empty unless a token session published it under `sender yes`. */
  readonly sender: string
  /** The full size; `payload` may be truncated. */
  readonly bytes: number
  readonly payload: Uint8Array
}

interface KeptPage {
  readonly total: number
  /** Kept messages before this page. */
  readonly older: number
  readonly messages: readonly KeptMessage[]
}

/** Reads the reply of RESPCAST MESSAGES. */
export function readKeptPage(reply: RespValue): KeptPage {
  const text = fieldsOf(reply)
  return {
    total: Number(text('total')),
    older: Number(text('older')),
    messages: listOf(recordOf(reply).get('messages')).map(readMessage),
  }
}

function readMessage(record: RespValue): KeptMessage {
  const text = fieldsOf(record)
  return {
    position: text('position'),
    atMs: Number(text('at')),
    sender: text('sender'),
    bytes: Number(text('bytes')),
    payload: bytesOf(recordOf(record).get('payload')),
  }
}
