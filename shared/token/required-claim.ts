import { lookUp } from './text.ts'
import type { JsonObject } from './text.ts'
import type { RequiredClaim } from './rules.ts'
import { mismatch, TokenFault } from './fault.ts'

/** Claims whose string is a space-separated list. No other is split: a user could put an accepted word into a free-text value. */
const SCOPE_CLAIMS: readonly string[] = ['scope', 'scp']

/**
 * Checks one `require-claim` rule. A list matches if one of its elements does; booleans and numbers are compared as text.
 *
 * @throws TokenFault if the claim is missing or null, or has none of the accepted values.
 */
export function checkRequiredClaim(payload: JsonObject, { claim, values }: RequiredClaim): void {
  const found = lookUp(payload, claim)
  if (typeof found !== 'object' || found.value === null) {
    throw new TokenFault('required-claim', `missing required claim '${claim}'`)
  }
  if (values.length === 0) return
  const texts = textsOf(claim, found.value)
  if (texts.some((text) => values.includes(text))) return
  throw new TokenFault('required-claim', `'${claim}' claim mismatch: ${mismatch(texts, values)}`)
}

function textsOf(claim: string, value: unknown): readonly string[] {
  if (typeof value === 'string' && SCOPE_CLAIMS.includes(claim)) return value.split(' ')
  const elements: readonly unknown[] = Array.isArray(value) ? value : [value]
  return elements.filter((element) => typeof element !== 'object').map(String)
}
