import type { RespValue } from '../../../../shared/protocol/resp/types.ts'
import { fieldsOf, listOf, recordOf, textOf } from '../reply.ts'

interface EffectivePermissions {
  /** Each action with its channels. A channel must match all globs of one entry. */
  readonly actions: readonly (readonly [action: string, entries: readonly string[][]])[]
  /** A sentence for each grant that a ceiling takes away. */
  readonly removals: readonly string[]
}

/** Reads the reply of RESPCAST PERMISSIONS. */
export function readPermissions(reply: RespValue): EffectivePermissions {
  const fields = recordOf(reply)
  const removed = new Map<string, string[]>()
  for (const text of listOf(fields.get('removals')).map(fieldsOf)) {
    const verb = text('partial') === '1' ? 'narrows' : 'removes'
    const start = `The ceiling ${text('ceiling')} ${verb} ${text('pattern')}`
    removed.set(start, [...(removed.get(start) ?? []), text('action')])
  }
  return {
    actions: [...recordOf(fields.get('channels'))].map(([action, entries]) => [
      action,
      listOf(entries).map((entry) => textOf(entry).split(' & ')),
    ]),
    removals: [...removed].map(([start, actions]) => `${start} (${actions.join(', ')}).`),
  }
}
