import type { RespValue } from '../../../../shared/protocol/resp/types.ts'
import type { Answer } from '../answers.ts'
import { fieldsOf, listOf } from '../reply.ts'

/** A record of RESPCAST AUDIT, with the sessions that it hit on all gateways that were asked. */
export interface AuditRecord {
  readonly record: RespValue
  readonly hit: number
}

/** Merges the gateways' replies to RESPCAST AUDIT, newest first. Every gateway logs each revocation, with its own hits. */
export function mergeAudit(answers: readonly Answer[]): readonly AuditRecord[] {
  const merged = new Map<string, AuditRecord & { readonly atMs: number }>()
  for (const { reply } of answers) {
    // A revocation is logged again when it is extended to further keys.
    const repeats = new Map<string, number>()
    for (const record of listOf(reply)) {
      const text = fieldsOf(record)
      const event = `${text('action')} ${text('id')}`
      const repeat = (repeats.get(event) ?? 0) + 1
      repeats.set(event, repeat)
      const key = `${event} ${repeat}`
      const known = merged.get(key) ?? { record, atMs: Number(text('at')), hit: 0 }
      merged.set(key, { ...known, hit: known.hit + Number(text('hit')) })
    }
  }
  return [...merged.values()].sort((one, other) => other.atMs - one.atMs)
}

/** A record of ACL LOG, and the gateway that logged it. */
export interface AclLogRecord {
  readonly gateway: Answer['gateway']
  readonly record: RespValue
}

/** Merges the gateways' replies to ACL LOG, newest first. */
export function mergeAclLog(answers: readonly Answer[]): readonly AclLogRecord[] {
  return answers
    .flatMap(({ gateway, reply }) =>
      listOf(reply).map((record) => ({
        gateway,
        record,
        age: Number(fieldsOf(record)('age-seconds')),
      })),
    )
    .sort((one, other) => one.age - other.age)
}
