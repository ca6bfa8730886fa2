/** The response header that tells apart HTTP rejections with the same status and code. */
export const REASON_HEADER = 'respcast-reason'

/** Its values. */
export const REJECTION_REASONS = {
  revoked: 'revoked',
  tooManyNames: 'too-many-names',
} as const
