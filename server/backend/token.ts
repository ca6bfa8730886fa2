import type {
  KeyPairAlgorithm,
  MintRequest,
  SecretAlgorithm,
  SecretKeyOptions,
  TokenSettings,
} from '../../shared/token/mint-types.ts'
import type { Added } from './added-members.ts'
import type { Handler } from './http/handler.ts'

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

/** The handler of `tokenRoute` without declared channels. */
export type TokenRoute<Incoming = Request> = ((request: Incoming) => Promise<Response>) &
  Added<Pick<Handler, 'fastify'>>

/** Makes the handler of a token route. The issue time precedes both lookups, so a sign-out or removal during them covers the token. */
export type TokenRouteMethod = <Incoming = Request>(
  options: TokenRouteOptions<Incoming>,
) => TokenRoute<Incoming>

/** The issuer, and its secret or private key. */
export type SigningSettings = TokenSettings &
  Partial<Pick<SecretKeyOptions, 'secret' | 'kid'>> & {
    /** In place of `secret`: an unencrypted PEM key, whose public half the server has. It needs `algorithm`. */
    readonly privateKey?: string | Uint8Array | undefined
    readonly algorithm?: SecretAlgorithm | KeyPairAlgorithm | undefined
  }
