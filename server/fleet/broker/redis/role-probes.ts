import type { RespValue } from '../../../../shared/protocol/resp/types.ts'
import { fieldsOf, infoFields, textOf } from '../../upstream/replies.ts'

/** A command that reveals the replication role of a node. */
export interface RoleProbe {
  readonly command: readonly string[]
  /** @returns Empty or undefined if the reply has no role. */
  readonly roleOf: (reply: RespValue) => string | undefined
  /** The probe for a node that lacks this one. */
  readonly fallback?: RoleProbe
}

const INFO: RoleProbe = {
  command: ['INFO', 'replication'],
  roleOf: (reply) => infoFields(reply).get('role'),
}

const HELLO: RoleProbe = {
  command: ['HELLO', '3'],
  roleOf: (reply) => fieldsOf(reply).get('role'),
  fallback: INFO,
}

/** The preferred probe. Redis Cloud and Redis Software lack it. */
export const ROLE_PROBE: RoleProbe = {
  command: ['ROLE'],
  roleOf: (reply) => (Array.isArray(reply) ? textOf((reply as readonly RespValue[])[0]) : ''),
  fallback: HELLO,
}
