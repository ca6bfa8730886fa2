import { bytesOf } from '../client/arguments.ts'
import type { Bytes } from '../client/types.ts'

/** Equal bytes are one name, whatever array they come in. */
export function keyOf(name: Bytes | null | undefined): string | undefined {
  if (name === null || name === undefined) return undefined
  return typeof name === 'string' ? name : `bytes ${bytesOf(name, 'A channel').join()}`
}
