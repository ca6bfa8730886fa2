/** The texts that clients get for a loss of access if no moderator gave a message. The bindings replace them with a sentence. */
export const REVOCATION_TEXTS = {
  channel: 'channel revoked',
  token: 'token revoked',
  permissions: 'permissions changed',
  user: 'the user was deleted',
  key: 'token signing key removed',
  issuer: 'token issuer changed',
} as const
