import { MIN_SECRET_BYTES } from '../../../shared/token/secret.ts'
import { toByteString } from '../../base/byte-string.ts'
import { findTextMistake, unwrap } from '../../base/text-mistakes.ts'
import type { DirectiveName } from '../directives.ts'
import type { Environment, OnMistake } from '../environment.ts'
import { ConfigError, type Statement } from '../parse.ts'
import type { Settings } from '../settings.ts'
import { CEILING, listItems, readChannels, starterUsers } from './users.ts'

/** These passwords can be tried from the internet. */
const MIN_PASSWORD_BYTES = 16

const GENERATE = 'Generate one with: respcast init --env'

const DEFAULTS = {
  port: '0',
  'admin-port': '0',
  'http-bind': '* -::*',
  'http-playground': 'no',
  'http-api': 'yes',
  'http-api-users': 'backend',
  // Google's load balancer keeps an idle connection for 600 s.
  'http-proxy-idle-timeout': '620',
  'jwt-issuer': 'respcast',
  'jwt-audience': 'respcast',
  'jwt-ceiling': CEILING,
  'stop-timeout': '4',
  'tcp-token-limits': 'yes',
  'token-audit-to-log': 'yes',
  'token-merge-revocations': 'yes',
} as const

/** These platforms append their own addresses to X-Forwarded-For. By a variable that only they set. */
const CLIENT_HEADERS = {
  FLY_APP_NAME: 'fly-client-ip',
  RAILWAY_ENVIRONMENT_ID: 'x-real-ip',
  RENDER: 'true-client-ip',
}

const OTHER_KEYS = [
  'jwt-secret',
  'jwt-secret-file',
  'jwt-public-key-file',
  'jwt-jwks-file',
  'jwt-jwks-url',
] as const

/** The defaults of `--platform`, for the directives and users that the configuration leaves open. */
export function platformStatements(
  given: Settings,
  env: Environment,
  onMistake: OnMistake,
): Statement[] {
  const isSet = (...names: readonly DirectiveName[]): boolean =>
    names.some((name) => given.source(name).kind !== 'default')
  const variables = new Variables(env, onMistake)
  const statements: Statement[] = []
  const add = (name: DirectiveName, words: readonly string[], variable?: string): void => {
    const where = variable ? `environment ${variable}` : '--platform'
    statements.push({
      name,
      words,
      hashes: [],
      text: [name, ...words].join(' '),
      kind: 'platform',
      where,
    })
  }
  const setDefaults = (values: Partial<Record<DirectiveName, string>>): void => {
    for (const [name, value] of Object.entries(values) as [DirectiveName, string][])
      if (!isSet(name)) add(name, value.split(' '))
  }
  const read = (
    name: DirectiveName,
    variable: string,
    valueOf = () => variables.text(variable),
  ): void => {
    const value = isSet(name) ? '' : valueOf()
    if (value !== '') add(name, [value], variable)
  }

  setDefaults(DEFAULTS)
  read('http-port', 'PORT')
  read('upstream', 'REDIS_URL')
  read('jwt-issuer', 'RESPCAST_JWT_ISSUER')
  read('jwt-audience', 'RESPCAST_JWT_AUDIENCE')
  read('publish-hook-secret', 'RESPCAST_HOOK_SECRET')
  read('ws-allowed-origins', 'RESPCAST_ORIGINS', () => variables.origins())
  if (
    !isSet(...OTHER_KEYS) &&
    given.list('jwt-algorithms').every((name) => name.startsWith('HS'))
  ) {
    read('jwt-secret', 'RESPCAST_JWT_SECRET', () =>
      variables.secret('RESPCAST_JWT_SECRET', 'jwt-secret', MIN_SECRET_BYTES),
    )
  }
  if (!isSet('trusted-proxies', 'trusted-proxy-hops')) {
    const header = Object.entries(CLIENT_HEADERS).find(([variable]) => env[variable])?.[1]
    setDefaults({ 'trusted-proxy-hops': '1', ...(header && { 'client-ip-header': header }) })
  }
  // Standalone instances share no messages, so their clients have to move at once.
  if (given.text('upstream') !== '' || statements.some(({ name }) => name === 'upstream'))
    setDefaults({ 'drain-grace-seconds': '1', 'drain-seconds': '2' })
  // The working directory may be read-only.
  setDefaults(
    isSet('dir') ? { 'history-save': 'yes' } : { 'token-log-file': '', 'token-audit-file': '' },
  )

  if (given.text('aclfile') !== '') return statements
  const isOpen = (user = ''): boolean => given.lines('user').every(([name]) => name !== user)
  const password = (variable: string): string =>
    `>${variables.secret(variable, '', MIN_PASSWORD_BYTES)}`
  const admin = env['RESPCAST_ADMIN_PASSWORD'] ? password('RESPCAST_ADMIN_PASSWORD') : undefined
  const backend = isOpen('backend') ? password('RESPCAST_PASSWORD') : ''
  const channels = isOpen('backend') || isOpen(CEILING) ? variables.channels() : []
  for (const words of starterUsers({ channels, admin, backend }))
    if (isOpen(words[0])) add('user', words)
  if (admin) setDefaults({ 'http-admin-users': 'admin' })
  return statements
}

/** Names the variable that a user's channels come from, if they do. */
export function channelVariableOf(settings: Settings, user: string): string | undefined {
  if (user !== 'backend' && user !== CEILING) return undefined
  const at = settings.lines('user').findIndex(([name]) => name === user)
  return at >= 0 && settings.lineSource('user', at).kind === 'platform'
    ? 'RESPCAST_CHANNELS'
    : undefined
}

/** Reads variables as byte strings. One with a mistake is reported, and read as empty. */
class Variables {
  readonly #env: Environment
  readonly #onMistake: OnMistake

  constructor(env: Environment, onMistake: OnMistake) {
    this.#env = env
    this.#onMistake = onMistake
  }

  text(variable: string): string {
    return toByteString(unwrap(this.#env[variable] ?? ''))
  }

  origins(): string {
    const remedy = 'List the origins of your pages, such as https://app.example.com.'
    return (
      listItems(this.text('RESPCAST_ORIGINS')).join(' ') ||
      this.#report('RESPCAST_ORIGINS', 'ws-allowed-origins', 'it is not set', remedy)
    )
  }

  channels(): string[] {
    const channels = readChannels(this.text('RESPCAST_CHANNELS'))
    if (typeof channels !== 'string') return channels
    this.#report(
      'RESPCAST_CHANNELS',
      '',
      channels,
      'List patterns with commas, such as room:*,user:*.',
    )
    return []
  }

  /** Drops line ends and rejects quotes, as `respcast/backend` does with the same variable. */
  secret(variable: string, directive: string, minBytes: number): string {
    const bytes = Buffer.from(this.#env[variable]?.replace(/[\r\n]+$/, '') ?? '')
    const mistake = findTextMistake(bytes)
    if (mistake)
      return this.#report(variable, directive, `it ${mistake}`, 'Set only the secret itself.')
    if (bytes.length >= minBytes) return bytes.toString('latin1')
    return this.#report(
      variable,
      directive,
      bytes.length === 0 ? 'it is not set' : `it is shorter than ${minBytes} bytes`,
      GENERATE,
    )
  }

  #report(variable: string, directive: string, reason: string, remedy: string): '' {
    this.#onMistake(new ConfigError(`environment ${variable}`, '', directive, reason, remedy))
    return ''
  }
}
