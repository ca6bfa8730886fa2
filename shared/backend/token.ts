import { byteString, utf8Bytes } from '../bytes.ts'
import { BackendError, badArgument } from '../operations/error.ts'
import { fieldsOf, idAsText } from '../operations/normalize.ts'
import { subjectOf } from '../subject.ts'
import type { MintRequest, SecretKeyOptions, TokenSettings } from '../token/mint-types.ts'
import { createMint, isMintFault, readSecret, type Signer } from '../token/mint.ts'
import { checkOptions, isRecord } from './checks.ts'
import type { IssueClock } from './issue-clock.ts'

/** The permissions, lifetime and further claims of a token. */
export type Grants = Omit<MintRequest<object>, 'sub' | 'issuedAtMs'>

/**
 * Mints a token for a subject, such as `42`, without a request to the server.
 *
 * @param grants Pass a function to look them up. The issue time is taken first, so a removal during the lookup covers the token.
 */
export type TokenMethod = (
  user: string,
  grants?: Grants | (() => Grants | PromiseLike<Grants>),
) => Promise<string>

/** Options of `tokenRoute`. */
export interface TokenRouteOptions<Incoming> {
  /** Returns the signed-in user's id, which becomes the subject. Null gives status 401. */
  user(request: Incoming): string | null | undefined | PromiseLike<string | null | undefined>
  grants(user: string, request: Incoming): Grants | PromiseLike<Grants>
}

/** Makes the handler of a token route. The issue time precedes both lookups, so a sign-out or removal during them covers the token. */
export type TokenRouteMethod = <Incoming = Request>(
  options: TokenRouteOptions<Incoming>,
) => (request: Incoming) => Promise<Response>

/** The issuer and its secret. */
export type SigningSettings = TokenSettings & Omit<SecretKeyOptions, 'privateKey'>

/** Builds `token` and `tokenRoute`. @param settingsOf Called for each token, since a secret can be rotated. */
export function tokenMethods(
  settingsOf: () => SigningSettings | Promise<SigningSettings>,
  clock: IssueClock,
): { readonly token: TokenMethod; readonly tokenRoute: TokenRouteMethod } {
  async function issue(
    issuedAtMs: number,
    ...[id, grants = {}]: Parameters<TokenMethod>
  ): Promise<string> {
    const user = idAsText(id)
    if (typeof user !== 'string') throw badArgument('user', 'must be a string')
    // Stripping the prefix would give ann's identity to a user who names herself jwt:ann.
    if (subjectOf(user))
      throw badArgument('user', 'must be the subject, such as 42, without the prefix jwt:')
    const fields = checkedGrants(typeof grants === 'function' ? await grants() : grants)
    const settings = await settingsOf()
    const mint = await failingAs('CONFIG', async () =>
      createMint(settings, signerOf(settings), clock),
    )
    return failingAs('BADREQUEST', () => mint({ ...fields, sub: user, issuedAtMs }))
  }

  return {
    token: (user, grants) => issue(clock.issueMs(), user, grants),
    tokenRoute(options) {
      checkOptions(options, { user: 'a function', grants: 'a function' })
      for (const name of ['user', 'grants'] as const)
        if (!options[name]) throw badArgument(name, 'is required')
      return async (request, response?: unknown) => {
        // Express would ignore the result, and never respond.
        if ('writeHead' in Object(response))
          throw badArgument(
            'tokenRoute',
            'returns a Response. In Express, send the result of token()',
          )
        const issuedAtMs = clock.issueMs()
        const headers = { 'cache-control': 'no-store' }
        const user = await options.user(request)
        if (!user) return new Response(null, { status: 401, headers })
        return new Response(await issue(issuedAtMs, user, () => options.grants(user, request)), {
          headers,
        })
      }
    },
  }
}

function checkedGrants(grants: unknown): Grants {
  // A promise is a lookup that began before the issue time.
  if (!isRecord(grants)) {
    throw badArgument(
      'grants',
      "must be an object such as { channels: ['room:7'] }, or a function that returns one",
    )
  }
  for (const name of ['sub', 'issuedAtMs']) {
    if (name in grants) throw badArgument(name, 'is set by token(), and cannot be in the grants')
  }
  return fieldsOf(grants)
}

function signerOf(settings: SigningSettings): Signer {
  const { algorithm, material } = readSecret(settings)
  const hmac = { name: 'HMAC', hash: algorithm.replace('HS', 'SHA-') }
  return {
    algorithm,
    kid: settings.kid,
    async sign(...parts) {
      const signed = parts.map((part) => base64url(utf8Bytes(JSON.stringify(part)))).join('.')
      const key = await crypto.subtle.importKey('raw', new Uint8Array(material), hmac, false, [
        'sign',
      ])
      const signature = await crypto.subtle.sign('HMAC', key, new Uint8Array(utf8Bytes(signed)))
      return `${signed}.${base64url(new Uint8Array(signature))}`
    },
  }
}

function base64url(bytes: Uint8Array): string {
  return btoa(byteString(bytes)).replaceAll('+', '-').replaceAll('/', '_').replaceAll('=', '')
}

function failingAs<Result>(code: string, run: () => Promise<Result>): Promise<Result> {
  return run().catch((error: unknown) => {
    if (!isMintFault(error)) throw error
    throw new BackendError({ code, message: `cannot mint token: ${error.message}`, retry: false })
  })
}
