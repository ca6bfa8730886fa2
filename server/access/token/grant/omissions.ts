import { compileGlob } from '../../../../shared/base/glob.ts'
import { NAME_RULE } from '../../../../shared/token/claims.ts'
import type { ClaimedGrant } from '../../../../shared/token/claims.ts'
import { quoteList } from '../../../../shared/token/fault.ts'
import { toByteString } from '../../../foundation/base/byte-string.ts'
import { parseRolePattern, type OmissionCause } from './placeholders.ts'

/** A grant that a token asks for and does not get. */
export type Omission = RuleOmission | NameOmission

/** An invalid name in the token's `literal` lists. */
interface NameOmission {
  /** Text as in the token. Untrusted. */
  readonly name: string
  readonly cause: 'name'
}

/** A channel rule of a role that a token does not get, or not for all its values. Names are byte strings. */
interface RuleOmission {
  /** Without `role:`. */
  readonly role: string
  /** As stored, with its placeholders. */
  readonly pattern: string
  readonly cause: OmissionCause
}

const CAUSES: Readonly<Record<OmissionCause, string>> = {
  missing: 'the token lacks the claim. Add it to the token, or correct the path',
  type: 'the claim is not an integer or a non-empty string without whitespace. An array needs {claim.<path>[]}, a single value {claim.<path>}',
  separator:
    'the value contains one of the placeholder-separators. Use another claim or a literal name, or change placeholder-separators',
  length: 'the pattern would be longer than 256 bytes. Use a shorter claim',
}

/** Lists the invalid names of a token's `literal` lists, each once. */
export function nameOmissions({ omitted = [] }: ClaimedGrant): NameOmission[] {
  return [...new Set(omitted.map(({ name }) => name))].map((name) => ({ name, cause: 'name' }))
}

/** Names the rule, the cause and the remedy, as a byte string. Of the token it contains only a quoted name. */
export function describeOmission(omission: Omission): string {
  if (omission.cause === 'name') {
    return toByteString(
      `the literal grant ${quoteList([omission.name], '')} is omitted: a name must be ${NAME_RULE}. Use an id, or encode the name`,
    )
  }
  const { role, pattern, cause } = omission
  return `&${pattern} of role:${role} is omitted: ${CAUSES[cause]}`
}

/** Reports whether the omitted rule would match a channel for some value of its placeholders. */
export function couldMatch(omission: Omission, channel: string): boolean {
  if (omission.cause === 'name') return toByteString(omission.name) === channel
  const parts = parseRolePattern(omission.pattern)
  if (typeof parts === 'string') return false
  return compileGlob(parts.map((part) => (typeof part === 'string' ? part : '*')).join('')).matches(
    channel,
  )
}
