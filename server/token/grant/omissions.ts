import { compileGlob } from '../../../shared/base/glob.ts'
import { parseRolePattern, type OmissionCause } from './placeholders.ts'

/** A channel rule of a role that a token does not get, or not for all its values. Names are byte strings. */
export interface Omission {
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

/** Names the rule, the cause and the remedy, as a byte string. It contains nothing from the token. */
export function describeOmission({ role, pattern, cause }: Omission): string {
  return `&${pattern} of role:${role} is omitted: ${CAUSES[cause]}`
}

/** Reports whether the omitted rule would match a channel for some value of its placeholders. */
export function couldMatch({ pattern }: Omission, channel: string): boolean {
  const parts = parseRolePattern(pattern)
  if (typeof parts === 'string') return false
  return compileGlob(parts.map((part) => (typeof part === 'string' ? part : '*')).join('')).matches(
    channel,
  )
}
