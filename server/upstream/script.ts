import { createHash } from 'node:crypto'

/** A Lua script for the upstream, and the SHA-1 by which it is called. */
export interface Script {
  readonly text: string
  readonly sha: string
}

export function scriptOf(text: string): Script {
  return { text, sha: createHash('sha1').update(text).digest('hex') }
}
