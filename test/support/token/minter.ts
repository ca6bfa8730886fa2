import { signerOf } from '../../../server/backend/signing/signer.ts'
import type { SecretKeyOptions, TokenSettings } from '../../../shared/token/mint-types.ts'
import { createMint, readSecret } from '../../../shared/token/mint.ts'

/** Signs validated tokens. */
export interface TokenMinter {
  readonly mint: ReturnType<typeof createMint>
}

/** Mints as `token` of the backend library does, but lets a test choose the clock and the issue time. */
export function tokenMinter(
  options: SecretKeyOptions & TokenSettings,
  clock = { wallMs: () => Date.now() },
): TokenMinter {
  const { algorithm, material } = readSecret(options)
  return { mint: createMint(options, signerOf(algorithm, material, options.kid), clock) }
}
