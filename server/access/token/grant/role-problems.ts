import { quoteList } from '../../../../shared/token/fault.ts'
import { roleHint } from '../../../../shared/protocol/texts.ts'
import type { User } from '../../acl/user.ts'
import { fromByteString } from '../../../foundation/base/byte-string.ts'
import { mayNameRole } from '../verify/issuer.ts'
import type { CompiledGrant } from './grants.ts'

/** The roles of a token that do not exist, or that its issuer may not grant. Byte strings. */
export function unknownRoles(
  { roles, token }: CompiledGrant,
  findUser: (userName: string) => User | undefined,
): string[] {
  return roles.filter(
    (role) => !mayNameRole(token.issuer, role) || findUser(`role:${role}`) === undefined,
  )
}

/** Reports whether a token has no role, no channel list and no default permission: only the commands of every token. */
export function hasNoGrants({ roles, user }: CompiledGrant): boolean {
  return roles.length === 0 && user.selectors.length === 1
}

/**
 * Describes a missing or misspelt role. The token's holder may read it: it quotes only the token, and does not distinguish a role
 * that is not stored from one that the issuer may not grant.
 */
export function describeRoleProblem(
  grant: CompiledGrant,
  findUser: (userName: string) => User | undefined,
): string | undefined {
  if (hasNoGrants(grant)) return roleHint('no role and grants no channels')
  const unknown = [...new Set(unknownRoles(grant, findUser))].map(fromByteString)
  if (unknown.length === 0) return undefined
  const noun = unknown.length === 1 ? 'an unknown role' : 'unknown roles'
  return roleHint(`${noun}: ${quoteList(unknown, ', ')}`)
}
