import { VALUE_UNITS } from '../../fleet/control/codec.ts'

/** Maximum size of the rules of a user that gateways share: the limit of a value in the shared log. */
export const MAX_SHARED_RULE_BYTES = VALUE_UNITS

/**
 * Checks the size of rules for a shared user without applying them. Repeated rules count once. The commit checks the size of the
 * resulting user.
 *
 * @returns The error text after `ERR `, or undefined.
 */
export function oversizedRulesError(rules: readonly string[]): string | undefined {
  const seen = new Set<string>()
  let bytes = 0
  for (const rule of rules) {
    if (seen.has(rule)) continue
    seen.add(rule)
    bytes += rule.length + 1
    if (bytes > MAX_SHARED_RULE_BYTES) {
      return `not committed: the rules of a user exceed ${MAX_SHARED_RULE_BYTES} bytes and cannot be shared: use patterns or placeholders, or split the role`
    }
  }
  return undefined
}
