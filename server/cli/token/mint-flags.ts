import { MAX_INFO_BYTES } from '../../../shared/token/claims.ts'
import { withoutUnits } from '../../config/durations.ts'
import type { TokenRequest } from '../../token/mint.ts'

/** Defaults for absent flags of `respcast token mint`. */
export type MintDefaults = Pick<TokenRequest, 'iss' | 'aud' | 'claim'>

type ListName = 'roles' | 'channels' | 'subscribe' | 'publish' | 'presence' | 'deny'

const LISTS: ReadonlyMap<string, ListName> = new Map([
  ['--role', 'roles'],
  ['--channel', 'channels'],
  ['--subscribe', 'subscribe'],
  ['--publish', 'publish'],
  ['--presence', 'presence'],
  ['--deny', 'deny'],
])

/** One line per flag, for `respcast token mint --help`. */
export const MINT_FLAGS: readonly (readonly [flag: string, text: string])[] = [
  ['--sub <text>', 'subject; required'],
  ['--ttl <seconds>', 'token lifetime, also as 15m or 1h; 3600 by default'],
  ['--role <name>', 'role name, such as member; may be repeated'],
  ['--channel <pattern>', 'allow subscribing and publishing; may be repeated'],
  ['--subscribe <pattern>', 'allow subscribing only; may be repeated'],
  ['--publish <pattern>', 'allow publishing only; may be repeated'],
  ['--presence <pattern>', 'allow the PRESENCE commands; may be repeated'],
  ['--deny <pattern>', 'deny a channel, overriding any grant; may be repeated'],
  ['--group <name>', 'group name, for revoking many tokens at once'],
  ['--info <json>', `what presence shows about the user, at most ${MAX_INFO_BYTES} bytes`],
  ['--jti <id>', 'token ID'],
  ['--iss <text>', 'issuer, the configured one by default'],
  ['--aud <text>', 'audience, the configured one by default'],
  ['--claim <name>=<json>', 'custom claim, for placeholders in roles; may be repeated'],
]

/**
 * Reads the flags of `respcast token mint`, each followed by its value.
 *
 * @returns The request, or the error as a sentence.
 */
export function readMintFlags(
  args: readonly string[],
  defaults: MintDefaults,
): TokenRequest | string {
  const lists: Partial<Record<ListName, string[]>> = {}
  const claims: [string, unknown][] = []
  const single = new Map<string, string>()
  for (let at = 0; at < args.length; at += 2) {
    const flag = args[at] as string
    const value = args[at + 1]
    if (value === undefined) return `${flag} requires a value`
    const list = LISTS.get(flag)
    if (list !== undefined)
      (lists[list] ??= []).push(list === 'roles' ? value.replace(/^role:/, '') : value)
    else if (flag === '--claim') {
      const claim = readClaim(value)
      if (claim === undefined) return `--claim must be <name>=<json>, got '${value}'`
      claims.push(claim)
    } else if (['--sub', '--ttl', '--group', '--info', '--jti', '--iss', '--aud'].includes(flag)) {
      single.set(flag, value)
    } else return `unknown flag '${flag}'`
  }

  const sub = single.get('--sub')
  if (sub === undefined || sub === '') return '--sub is required'
  const ttl = withoutUnits('seconds', single.get('--ttl') ?? '3600')
  if (!/^[1-9]\d{0,9}$/.test(ttl))
    return `--ttl must be a positive whole number of seconds, or a duration such as 15m, got '${ttl}'`
  const info = readInfo(single.get('--info'))
  if (typeof info === 'string') return info
  const group = single.get('--group')
  const jti = single.get('--jti')
  return {
    iss: single.get('--iss') ?? defaults.iss,
    aud: single.get('--aud') ?? defaults.aud,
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
