import { isTagged, type RespValue } from '../../../shared/resp/types.ts'
import { textOf } from '../../upstream/replies.ts'

/** Settings of the upstream that bound a message. It closes the connection for a larger one, usually without a reply. */
export const SIZE_SETTINGS: readonly string[] = ['proto-max-bulk-len', 'client-query-buffer-limit']

/** The lowest value that those settings accept, in bytes. */
export const LOWEST_SIZE_LIMIT = 1_048_576

/** The largest message that a node accepts, and the setting that says so. */
export interface SizeLimit {
  readonly setting: string
  readonly bytes: number
}

/** Reads the reply of CONFIG GET for {@link SIZE_SETTINGS}. @returns Undefined if the node does not reveal them. */
export function readSizeLimit(reply: RespValue): SizeLimit | undefined {
  if (!isTagged(reply) || reply.type !== 'map') return undefined
  return reply.entries
    .map(([name, value]) => ({ setting: textOf(name), bytes: Number(textOf(value)) }))
    .filter(({ setting, bytes }) => SIZE_SETTINGS.includes(setting) && bytes > 0)
    .toSorted((a, b) => a.bytes - b.bytes)[0]
}
