import { existsSync, readFileSync } from 'node:fs'
import { resolve } from 'node:path'
import { TOKEN_REVOKED } from '../../../../shared/protocol/texts.ts'
import { describeUser } from '../../../access/acl/describe.ts'
import { fromByteString, toByteString } from '../../../foundation/base/byte-string.ts'
import { systemClock } from '../../../foundation/base/clock.ts'
import { decodeTextFile } from '../../../foundation/base/text-encoding.ts'
import { issuersOf } from '../../../foundation/config/issuers.ts'
import type { Settings } from '../../../foundation/config/settings.ts'
import type { Core } from '../../core.ts'
import { ArgumentList } from '../../../core/resp/request.ts'
import {
  claimedIssuer,
  EXPLANATION_FIELDS,
  type Explanation,
  type TokenReview,
  FIX_FIELDS,
} from '../../../access/token/explain/explain.ts'
import type { Question } from '../../../access/token/explain/fix.ts'
import { questionAbout } from '../../../access/token/explain/question.ts'
import { mintToken } from '../../../access/token/mint.ts'
import { readSecretFile } from '../../../access/token/verify/key-set.ts'
import { looksLikeToken } from '../../../access/token/verify/verify.ts'
import { withOfflineCore } from '../configuration.ts'
import { DEV_ISSUER, DEV_ROLE, hasDevKey } from '../dev-profile.ts'
import { misuse, parse, type FlagsOf } from '../syntax/parse.ts'
import { EXPLAIN, MINT, VERIFY } from '../syntax/table.ts'
import { readMintFlags, type MintDefaults } from './mint-flags.ts'
import { jsonText, linesText } from '../terminal.ts'
import { tokenConfiguration } from './configuration.ts'
import { effectiveChannels, reviewWarnings } from './review.ts'

/** Reads `<token> [file] ...`, or `<file> <token> ...`: every other command takes its file first. */
function tokenAndOthers([first, ...others]: readonly string[]): [string, readonly string[]] {
  if (first === undefined) throw misuse('missing token')
  const [second = '', ...rest] = others
  if (looksLikeToken(second) && existsSync(resolve(process.cwd(), first)))
    return [second, [first, ...rest]]
  return [first === '-' ? decodeTextFile(readFileSync(0), 'standard input') : first, others]
}

function isDevToken(token: string): boolean {
  return claimedIssuer(token, Infinity) === DEV_ISSUER.iss
}

/** Reports whether the flags of mint, or the current directory, suggest a token for the development profile. */
function mintsForDev({ '--iss': iss, '--role': roles }: FlagsOf<typeof MINT>): boolean {
  if (iss !== undefined) return iss === DEV_ISSUER.iss
  return roles.includes(DEV_ROLE) || hasDevKey(process.cwd())
}

/** `respcast token mint`. @returns The exit code: 1 if the server would reject the token. */
export async function mint(args: readonly string[]): Promise<number> {
  const { flags, words } = parse(MINT, args)
  const given = [...words.map(({ text }) => text), ...(flags['--platform'] ? ['--platform'] : [])]
  const { argv, note, isAmbiguous } = tokenConfiguration(given, mintsForDev(flags))
  if (note !== undefined && isAmbiguous) report('mint', note)
  return withOfflineCore(argv, async (core) => {
    const signer = signerOf(core.config, flags['--iss'])
    if (typeof signer === 'string') return failed('mint', signer, 1)
    const request = readMintFlags(flags, signer)
    if (typeof request === 'string') throw misuse(request)
    const token = await mintToken(signer.secret, request, systemClock)
    const inspected = await judge(core, token)
    if (!inspected.accepted) {
      return failed('mint', `the server would reject this token: ${inspected.detail}`, 1)
    }
    warn('mint', await core.explainer.reviewToken(token))
    process.stdout.write(`${token}\n`)
    return 0
  })
}

function report(action: string, text: string): void {
  process.stderr.write(`respcast token ${action}: ${text.trimEnd()}\n`)
}

function warn(action: string, review: TokenReview | undefined): void {
  for (const text of review ? reviewWarnings(review) : []) report(action, `warning: ${text}`)
}

/** @returns The exit code. */
function failed(action: string, reason: string, code: number): number {
  report(action, reason)
  return code
}

/** What `respcast token mint` signs with, and what it fills in. */
interface Signer extends MintDefaults {
  readonly secret: Uint8Array
}

/**
 * Finds an issuer that signs with a secret.
 *
 * @param iss Its name; by default the first one is taken.
 * @returns The error as a sentence if there is none.
 * @throws RespcastError `ERR_CONFIG`: its secret cannot be read.
 */
export function signerOf(settings: Settings, iss: string | undefined): Signer | string {
  const issuers = issuersOf(settings).filter(
    ({ issuer }) => iss === undefined || fromByteString(issuer) === iss,
  )
  const found = issuers.find(({ secret, secretFile }) => secret !== '' || secretFile !== '')
  if (found === undefined) {
    return iss !== undefined && issuers.length === 0
      ? `no issuer '${iss}' is configured`
      : 'no issuer with a secret is configured. For a public-key issuer, mint tokens with its private key: see docs/guides/permissions.md#with-a-key-pair'
  }
  const { issuer, audience, claim, secret, secretFile, alias } = found
  const directive = alias === undefined ? 'jwt-secret-file' : `issuer ${alias} secret-file`
  return {
    iss: fromByteString(issuer),
    aud: fromByteString(audience[0] ?? ''),
    claim: fromByteString(claim),
    secret:
      secret === ''
        ? readSecretFile({ directive, path: secretFile })
        : Buffer.from(secret, 'latin1'),
  }
}

type TokenInspection =
  | {
      readonly accepted: true
      readonly user: string
      readonly deny: readonly string[]
      readonly expiresAt: string
    }
  | { readonly accepted: false; readonly reply: string; readonly detail: string }

/** Judges a token as a login does. */
async function judge(core: Core, token: string): Promise<TokenInspection> {
  const result = await core.authenticator.authenticate(token)
  if ('refused' in result) {
    const { reply, detail } = result.refused
    return { accepted: false, reply, detail }
  }
  // Circumstances outside the token may refuse it too.
  const { allowed, revocation, ceiling } = await core.explainer.explainToken(token)
  if (allowed) {
    const { user, deny, expiresAtMs } = result.ok
    return {
      accepted: true,
      user: describeUser(user),
      deny: deny.map(({ pattern }) => pattern),
      expiresAt: new Date(expiresAtMs).toISOString(),
    }
  }
  const reply = revocation === undefined ? 'WRONGPASS invalid token' : TOKEN_REVOKED
  const detail = revocation === undefined ? `the ceiling user ${ceiling} is disabled` : revocation
  return { accepted: false, reply, detail: fromByteString(detail) }
}

/** `respcast token verify`. @returns The exit code: 0 if the token is accepted, 1 if not. */
export function verify(line: readonly string[]): Promise<number> {
  const [token, args] = tokenAndOthers(parse(VERIFY, line).argv)
  const { argv, note } = tokenConfiguration(args, isDevToken(token))
  if (note !== undefined) report('verify', note)
  return withOfflineCore(argv, async (core) => {
    const { accepted, ...details } = await judge(core, token)
    const review = accepted ? await core.explainer.reviewToken(token) : undefined
    const result = { accepted, effective: review && effectiveChannels(review), ...details }
    process.stdout.write(jsonText(result, 2))
    warn('verify', review)
    return accepted ? 0 : 1
  })
}

/** `respcast token explain`. @returns The exit code: 0 for allowed, 1 for denied, 2 for a command that is not understood. */
export function explain(line: readonly string[]): Promise<number> {
  const [token, args] = tokenAndOthers(parse(EXPLAIN, line).argv)
  const end = args.indexOf('--')
  const given = end < 0 ? args : args.slice(0, end)
  const { argv, note } = tokenConfiguration(given, isDevToken(token))
  const words = end < 0 ? [] : args.slice(end + 1)
  return withOfflineCore(argv, async (core) => {
    const question = words.length === 0 ? undefined : questionOf(core, words)
    if (typeof question === 'string') return failed('explain', question, 2)
    if (note !== undefined) report('explain', note)
    const explanation = await core.explainer.explainToken(token, question)
    process.stdout.write(explanationText(explanation))
    return explanation.allowed ? 0 : 1
  })
}

/**
 * Reads a command line that is to be explained.
 *
 * @returns The command, or the error as a sentence.
 */
export function questionOf(core: Core, words: readonly string[]): Question | string {
  const request = ArgumentList.of(...words.map(toByteString))
  const command = core.table.find(request)
  if (command === undefined) return `unknown command '${words[0] ?? ''}'`
  const { name, syntax } = command.spec
  const usage = request.count > 1 && typeof syntax === 'string' ? `: ${name} ${syntax}` : ''
  return questionAbout(command, request, core) ?? `${name} requires a channel${usage}`
}

/** An explanation for people: one line for each field that applies. */
export function explanationText(explanation: Explanation): string {
  const lines = [['allowed', explanation.allowed ? 'yes' : 'no']]
  const fields = EXPLANATION_FIELDS.flatMap((field) =>
    field === 'fix' ? [field, ...FIX_FIELDS] : [field],
  )
  for (const field of fields) {
    const value = explanation[field]
    const label = field.endsWith('-admits') ? '  admits' : field
    if (value !== undefined) lines.push([label, fromByteString(value)])
  }
  return linesText(lines.map(([name = '', value = '']) => `${name.padEnd(10)} ${value}`))
}
