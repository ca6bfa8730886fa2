import { bytesOf } from '../../client/arguments.ts'
import type { Bytes } from '../../client/types.ts'

/** Equal bytes are one name, whatever array they come in. */
export function keyOf(name: Bytes | readonly string[] | null | undefined): string | undefined {
  if (name === null || name === undefined) return undefined
  if (Array.isArray(name)) return `list ${JSON.stringify(name)}`
  return typeof name === 'string' ? name : `bytes ${bytesOf(name, 'A channel').join()}`
}
