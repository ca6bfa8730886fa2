import { MAX_INFO_BYTES } from '../../../../shared/token/claims.ts'
import { withoutUnits } from '../../../foundation/config/durations.ts'
import type { TokenRequest } from '../../../access/token/mint.ts'
import type { FlagsOf } from '../syntax/parse.ts'
import type { MINT } from '../syntax/table.ts'

/** Defaults for absent flags of `respcast token mint`. */
export type MintDefaults = Pick<TokenRequest, 'iss' | 'aud' | 'claim'>

/**
 * Reads the flags of `respcast token mint`.
 *
 * @returns The request, or the error as a sentence.
 */
export function readMintFlags(
  flags: FlagsOf<typeof MINT>,
  defaults: MintDefaults,
): TokenRequest | string {
  const claims: [string, unknown][] = []
  for (const value of flags['--claim']) {
    const claim = readClaim(value)
    if (claim === undefined) return `--claim must be <name>=<json>, got '${value}'`
    claims.push(claim)
  }
  const lists = Object.fromEntries(
    Object.entries({
      roles: flags['--role'].map((role) => role.replace(/^role:/, '')),
      channels: flags['--channel'],
      subscribe: flags['--subscribe'],
      publish: flags['--publish'],
      presence: flags['--presence'],
      deny: flags['--deny'],
    }).filter(([, values]) => values.length > 0),
  )
  const sub = flags['--sub']
  if (sub === undefined || sub === '') return '--sub is required'
  const ttl = withoutUnits('seconds', flags['--ttl'] ?? '3600')
  if (!/^[1-9]\d{0,9}$/.test(ttl))
    return `--ttl must be a positive whole number of seconds, or a duration such as 15m, got '${ttl}'`
  const info = readInfo(flags['--info'])
  if (typeof info === 'string') return info
  const group = flags['--group']
  const jti = flags['--jti']
  return {
    iss: flags['--iss'] ?? defaults.iss,
    aud: flags['--aud'] ?? defaults.aud,
    sub,
    lifetimeSeconds: Number(ttl),
    ...(jti === undefined ? {} : { jti }),
    claim: defaults.claim,
    grants: { ...lists, ...info, ...(group === undefined ? {} : { group }) },
    claims: Object.fromEntries(claims),
  }
}

/** @returns The claim's part of the grants, or the error as a sentence. */
function readInfo(text: string | undefined): Pick<TokenRequest['grants'], 'info'> | string {
  if (text === undefined) return {}
  try {
    const info: unknown = JSON.parse(text)
    const bytes = Buffer.byteLength(JSON.stringify(info))
    if (bytes <= MAX_INFO_BYTES) return { info }
    return `--info has ${bytes} bytes of JSON, the maximum is ${MAX_INFO_BYTES}`
  } catch {
    return `--info must be JSON of at most ${MAX_INFO_BYTES} bytes, as in '{"name":"Ann"}'`
  }
}

function readClaim(text: string): [string, unknown] | undefined {
  const end = text.indexOf('=')
  if (end < 1) return undefined
  try {
    return [text.slice(0, end), JSON.parse(text.slice(end + 1))]
  } catch {
    return undefined
  }
}
