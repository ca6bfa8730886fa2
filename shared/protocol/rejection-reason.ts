import { isTooManyNames, TOKEN_REVOKED } from './texts.ts'

/** The response header that tells apart HTTP rejections with the same status and code. */
export const REASON_HEADER = 'respcast-reason'

/** Its values. */
export const REJECTION_REASONS = {
  revoked: 'revoked',
  tooManyNames: 'too-many-names',
} as const

/** The header's value for an error reply. */
export function rejectionReasonOf(line: string): string | undefined {
  if (line === TOKEN_REVOKED) return REJECTION_REASONS.revoked
  return isTooManyNames(line) ? REJECTION_REASONS.tooManyNames : undefined
}
