// Reads the reply of RESPCAST SUBSCRIPTIONS.

import { byteString, utf8ByteString } from '../base/bytes.ts'
import { compileGlob } from '../base/glob.ts'
import { bytesOf, pairsOf, recordOf } from './resp/shape.ts'
import type { RespValue } from './resp/types.ts'

type Kind = 'channels' | 'patterns' | 'shardchannels' | 'followed'

/** A client's subscriptions of one kind. */
export function subscribedNames(reply: RespValue, kind: Kind): Uint8Array[] {
  return pairsOf(recordOf(reply).get(kind) ?? []).map(([name]) => bytesOf(name))
}

/** Reports whether a subscription matches a PUBLISH to a channel. A shard channel never does. */
export function isSubscribed(reply: RespValue, channel: string): boolean {
  const wanted = utf8ByteString(channel)
  const names = (kind: Kind): string[] => subscribedNames(reply, kind).map(byteString)
  return (
    [...names('channels'), ...names('followed')].includes(wanted) ||
    names('patterns').some((pattern) => compileGlob(pattern).matches(wanted))
  )
}
