import type { RespValue } from '../../../../shared/protocol/resp/types.ts'
import { fieldsOf } from '../../upstream/replies.ts'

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
  return [...fieldsOf(reply)]
    .map(([setting, value]) => ({ setting, bytes: Number(value) }))
    .filter(({ setting, bytes }) => SIZE_SETTINGS.includes(setting) && bytes > 0)
    .toSorted((a, b) => a.bytes - b.bytes)[0]
}
