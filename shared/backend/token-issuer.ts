import { BackendError, badArgument } from '../operations/error.ts'
import { fieldsOf, idAsText } from '../operations/normalize.ts'
import { subjectOf } from '../subject.ts'
import type { MintRequest, SecretKeyOptions } from '../token/mint-types.ts'
import {
  createMint,
  isMintFault,
  MintFault,
  readSecret,
  TokenSizeFault,
  type Signer,
} from '../token/mint.ts'
import { pkcs8Of } from '../token/private-key.ts'
import { KeyFault, keyPairAlgorithm, signerOf } from '../token/signer.ts'
import { LARGE_TOKEN_BYTES } from '../token/status.ts'
import { isRecord } from './checks.ts'
import type { IssueClock } from './issue-clock.ts'
import type { LargerLimit } from './large-tokens.ts'
import type { Grants, SigningSettings, TokenMethod } from './token.ts'

/** Mints the tokens of `token` and `tokenRoute`. */
export interface TokenIssuer {
  readonly token: TokenMethod
  /** Takes the issue time now, for tokens that are minted later. */
  begin(): TokenMethod
}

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
  let keyPairSigner: Signer | undefined

  function signerFor(settings: SigningSettings): Signer {
    if (settings.privateKey !== undefined)
      return (keyPairSigner ??= privateKeySigner(settings.privateKey, settings))
    const { algorithm, material } = readSecret(settings as SecretKeyOptions)
    return signerOf(algorithm, material, settings.kid)
  }

  async function sign(settings: SigningSettings, request: MintRequest<object>): Promise<string> {
    const mint = await failingAs('CONFIG', async () =>
      createMint(settings, signerFor(settings), clock),
    )
    return failingAs('BADREQUEST', () => mint(request))
  }

  async function issue(
    issuedAtMs: number,
    ...[id, grants = {}]: Parameters<TokenMethod>
  ): Promise<string> {
    const sub = checkedUser(id)
    const fields = checkedGrants(typeof grants === 'function' ? await grants() : grants)
    const settings = await settingsOf()
    const request = { ...fields, sub, issuedAtMs }
    try {
      return await sign(settings, request)
    } catch (error) {
      const isLarge = error instanceof BackendError && error.cause instanceof TokenSizeFault
      if (!isLarge || !largerLimit || settings.maxTokenBytes !== undefined) throw error
      const maxTokenBytes = await largerLimit((probe) =>
        sign({ ...settings, maxTokenBytes: LARGE_TOKEN_BYTES }, probe),
      )
      return sign({ ...settings, maxTokenBytes }, request)
    }
  }

  function begin(): TokenMethod {
    const issuedAtMs = clock.issueMs()
    return (user, grants) => issue(issuedAtMs, user, grants)
  }
  return { begin, token: (user, grants) => begin()(user, grants) }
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

function privateKeySigner(pem: string | Uint8Array, settings: SigningSettings): Signer {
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
