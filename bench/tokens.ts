/** The keys of the servers under load, and tokens for them. */
import { compact, hmac, makeKey, SECRET } from '../test/support/token/tokens.ts'

export type Algorithm = 'HS256' | 'ES256'

const PAIR = makeKey('ES256', 'bench')

/** The public key, for the file `bench.pem` in the server's `dir`. */
export const PUBLIC_KEY = PAIR.pem

/** An issuer for each algorithm. */
export const ISSUER_DIRECTIVES = [
  'jwt-issuer bench',
  'jwt-audience bench',
  `jwt-secret ${SECRET.toString()}`,
  'issuer pair issuer pair',
  'issuer pair audience bench',
  'issuer pair roles bench',
  'issuer pair algorithms ES256',
  'issuer pair public-key-file bench.pem',
]

/** A token of the role `bench`. */
export function benchToken(alg: Algorithm = 'HS256', claims: object = { sub: 'bench' }): string {
  const iat = Math.floor(Date.now() / 1000)
  const [iss, sign] = alg === 'HS256' ? ['bench', hmac()] : ['pair', PAIR.sign]
  const respcast = { roles: ['bench'] }
  return compact(
    { alg },
    { respcast, iss, aud: 'bench', ...claims, iat, exp: iat + 6 * 3600 },
    sign,
  )
}
