const WITH_SECRET = ['HS256', 'HS384', 'HS512'] as const
const WITH_KEY_PAIR = [
  'RS256',
  'RS384',
  'RS512',
  'PS256',
  'PS384',
  'PS512',
  'ES256',
  'ES384',
  'ES512',
  'EdDSA',
  'Ed25519',
] as const

/** Signature algorithms with a shared secret (RFC 7518 section 3.2). */
export type SecretAlgorithm = (typeof WITH_SECRET)[number]

/** Signature algorithms with a key pair (RFC 7518 sections 3.3 to 3.5, RFC 8037, RFC 9864). */
export type KeyPairAlgorithm = (typeof WITH_KEY_PAIR)[number]

/** Every {@link SecretAlgorithm}. */
export const SECRET_ALGORITHMS: readonly string[] = WITH_SECRET

/** Every {@link KeyPairAlgorithm}. */
export const KEY_PAIR_ALGORITHMS: readonly string[] = WITH_KEY_PAIR
