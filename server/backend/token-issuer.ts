import { BackendError, badArgument } from '../../shared/operations/error.ts'
import { fieldsOf, idAsText } from '../../shared/operations/normalize.ts'
import { subjectOf } from '../../shared/protocol/subject.ts'
import { claimsOf } from '../../shared/token/decode.ts'
import type { MintRequest, SecretKeyOptions, TokenGrants } from '../../shared/token/mint-types.ts'
import {
  createMint,
  DEFAULT_CLAIM,
  isMintFault,
  MintFault,
  readSecret,
  TokenSizeFault,
} from '../../shared/token/mint.ts'
import { pkcs8Of } from './signing/private-key.ts'
import { KeyFault, keyPairAlgorithm, signerOf, type VerifyingSigner } from './signing/signer.ts'
import { isRecord } from './checks.ts'
import type { IssueClock } from './issue-clock.ts'
import type { LargerLimit } from './large-tokens.ts'
import type { Grants, SigningSettings, TokenMethod } from './token.ts'

/** Mints the tokens of `token` and `tokenRoute`. */
export interface TokenIssuer {
  readonly token: TokenMethod
  /** Takes the issue time now, for tokens that are minted later. @param ageMs Dates them back by this much. */
  begin(ageMs?: number): TokenMethod
  /** Undefined unless the token has the current key, issuer and audience. It may have expired. */
  read(token: string): Promise<OwnToken | undefined>
}

type Payload = Readonly<
  Record<string, unknown> & { sub: string; jti: string; iat: number; exp: number }
>

/** A token that this issuer has signed. */
export interface OwnToken {
  readonly payload: Payload
  readonly grants: TokenGrants
  leftMs(): number
  /** Mints other grants under this token's key, subject, id and times. */
  readonly extend: (grants: Grants) => Promise<string>
}

/** Rounding must not date a request before a cutoff that preceded it. */
const ROUNDING_MS = 3

/**
 * @param settingsOf Called for each token, since a secret can be rotated.
 * @param largerLimit Used only if the settings have no `maxTokenBytes`.
 */
export function tokenIssuer(
  settingsOf: () => SigningSettings | Promise<SigningSettings>,
  clock: IssueClock,
  largerLimit?: LargerLimit,
): TokenIssuer {
  /** Importing a private key costs more than signing with it, and only a secret can change. */
  let keyPairSigner: VerifyingSigner | undefined

  function signerFor(settings: SigningSettings): VerifyingSigner {
    if (settings.privateKey !== undefined)
      return (keyPairSigner ??= privateKeySigner(settings.privateKey, settings))
    const { algorithm, material } = readSecret(settings as SecretKeyOptions)
    return signerOf(algorithm, material, settings.kid)
  }

  async function sign(settings: SigningSettings, request: MintRequest<object>): Promise<string> {
    // An extension may keep the issue time of a host whose clock is ahead.
    const wallMs = (): number => Math.max(clock.wallMs(), request.issuedAtMs ?? 0)
    const mint = await failingAs('CONFIG', async () =>
      createMint(settings, signerFor(settings), { wallMs }),
    )
    return failingAs('BADREQUEST', () => mint(request))
  }

  async function issue(
    issuedAtMs: number,
    ...[id, grants = {}]: Parameters<TokenMethod>
  ): Promise<string> {
    const sub = checkedUser(id)
    const fields = checkedGrants(typeof grants === 'function' ? await grants() : grants)
    return signAnySize(await settingsOf(), { ...fields, sub, issuedAtMs })
  }

  async function signAnySize(
    settings: SigningSettings,
    request: MintRequest<object>,
  ): Promise<string> {
    try {
      return await sign(settings, request)
    } catch (error) {
      const isLarge = error instanceof BackendError && error.cause instanceof TokenSizeFault
      if (!isLarge || !largerLimit || settings.maxTokenBytes !== undefined) throw error
      return sign({ ...settings, maxTokenBytes: await largerLimit() }, request)
    }
  }

  async function read(token: string): Promise<OwnToken | undefined> {
    // The extension is signed with these settings too: a rotation meanwhile must not move old grants to the new key.
    const settings = await settingsOf()
    if (!(await failingAs('CONFIG', async () => signerFor(settings).hasSigned(token))))
      return undefined
    const payload = Object(claimsOf(token)) as Payload
    const { iss, aud, sub, jti, iat, exp } = payload
    if (iss !== settings.issuer || String(aud) !== String(settings.audience)) return undefined
    const kept = {
      sub,
      jti,
      issuedAtMs: Math.round(iat * 1000),
      lifetimeSeconds: exp - Math.floor(iat),
    }
    return {
      payload,
      grants: Object(payload[settings.claim ?? DEFAULT_CLAIM]) as TokenGrants,
      leftMs: () => exp * 1000 - clock.wallMs(),
      extend: (grants) => signAnySize(settings, { ...grants, ...kept }),
    }
  }

  function begin(ageMs = 0): TokenMethod {
    const issuedAtMs = clock.issueMs() - Math.max(Math.floor(ageMs) - ROUNDING_MS, 0)
    return (user, grants) => issue(issuedAtMs, user, grants)
  }
  return { begin, read, token: (user, grants) => begin()(user, grants) }
}

/** The subject for a user's id. @throws {BackendError} */
export function checkedUser(id: unknown): string {
  const user = idAsText(id)
  if (typeof user !== 'string') throw badArgument('user', 'must be a string')
  // Stripping the prefix would give ann's identity to a user who names herself jwt:ann.
  if (subjectOf(user))
    throw badArgument('user', 'must be the subject, such as 42, without the prefix jwt:')
  return user
}

/** A plain copy of an application's grants. @throws {BackendError} */
export function checkedGrants(grants: unknown): Grants {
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

function privateKeySigner(pem: string | Uint8Array, settings: SigningSettings): VerifyingSigner {
  if (settings.secret !== undefined) throw new MintFault('set secret or privateKey, not both')
  const algorithm = keyPairAlgorithm(settings.algorithm)
  return signerOf(algorithm, pkcs8Of(pem, algorithm), settings.kid)
}

function failingAs<Result>(usualCode: string, run: () => Promise<Result>): Promise<Result> {
  return run().catch((error: unknown) => {
    if (!isMintFault(error)) throw error
    const code = error instanceof KeyFault ? 'CONFIG' : usualCode
    const message = `cannot mint token: ${error.message}`
    throw new BackendError({ code, message, retry: false }, { cause: error })
  })
}
