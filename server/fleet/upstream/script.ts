import { createHash } from 'node:crypto'
import { toByteString } from '../../foundation/base/byte-string.ts'

/** A Lua script for the upstream, and the SHA-1 by which it is called. */
export interface Script {
  readonly text: string
  readonly sha: string
}

export function scriptOf(text: string): Script {
  return { text: toByteString(text), sha: createHash('sha1').update(text).digest('hex') }
}
