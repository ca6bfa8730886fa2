import type { Environment, OnMistake } from '../environment.ts'
import type { Statement } from '../parse.ts'
import type { Settings } from '../settings.ts'
import { Defaults } from './defaults.ts'
import { CEILING, starterUsers } from './users.ts'
import type { Variables } from './variables.ts'

/** These passwords can be tried from the internet. */
const MIN_PASSWORD_BYTES = 16

const DEFAULTS = {
  port: '0',
  'admin-port': '0',
  'http-bind': '* -::*',
  'http-api': 'yes',
  'http-api-users': 'backend',
  // Google's load balancer keeps an idle connection for 600 s.
  'http-proxy-idle-timeout': '620',
  'jwt-ceiling': CEILING,
  'stop-timeout': '4',
  'token-audit-to-log': 'yes',
} as const

/** These platforms append their own addresses to X-Forwarded-For. By a variable that only they set. */
const CLIENT_HEADERS = {
  FLY_APP_NAME: 'fly-client-ip',
  RAILWAY_ENVIRONMENT_ID: 'x-real-ip',
  RENDER: 'true-client-ip',
}

/** The defaults of `--platform`, for the directives and users that the configuration leaves open. */
export function platformStatements(
  given: Settings,
  env: Environment,
  onMistake: OnMistake,
): Statement[] {
  const defaults = new Defaults(given, env, onMistake, 'platform', '--platform')
  const { statements, variables } = defaults

  defaults.set(DEFAULTS)
  defaults.read('http-port', 'PORT')
  defaults.read('upstream', 'REDIS_URL')
  defaults.readIssuer()
  defaults.read('publish-hook-secret', 'RESPCAST_HOOK_SECRET')
  defaults.read('ws-allowed-origins', 'RESPCAST_ORIGINS', () => variables.origins())
  if (defaults.lacksKey) defaults.readSecret()
  if (!defaults.isSet('trusted-proxies', 'trusted-proxy-hops')) {
    const header = Object.entries(CLIENT_HEADERS).find(([variable]) => env[variable])?.[1]
    defaults.set({ 'trusted-proxy-hops': '1', ...(header && { 'client-ip-header': header }) })
  }
  // Standalone instances share no messages, so their clients have to move at once.
  if (given.text('upstream') !== '' || statements.some(({ name }) => name === 'upstream'))
    defaults.set({ 'drain-grace-seconds': '1', 'drain-seconds': '2' })
  // The working directory may be read-only.
  if (!defaults.isSet('dir')) defaults.set({ 'token-log-file': '', 'token-audit-file': '' })

  if (given.text('aclfile') !== '') return statements
  const isOpen = (user = ''): boolean => given.lines('user').every(([name]) => name !== user)
  const password = (user: string): string => passwordRuleOf(user, variables)
  const admin = env[passwordVariableOf('admin')] ? password('admin') : undefined
  const backend = isOpen('backend') ? password('backend') : ''
  const channels = isOpen('backend') || isOpen(CEILING) ? variables.channels() : []
  for (const words of starterUsers({ channels, admin, backend }))
    if (isOpen(words[0])) defaults.add('user', words)
  if (admin) defaults.set({ 'http-admin-users': 'admin' })
  return statements
}

/** The ACL rule that sets the password of `admin` or `backend` from its variable. */
export function passwordRuleOf(user: string, variables: Variables): string {
  return `>${variables.secret(passwordVariableOf(user), '', MIN_PASSWORD_BYTES)}`
}

/** Names the variable with the password of `admin` or `backend`. */
export function passwordVariableOf(user: string | undefined): string {
  return user === 'admin' ? 'RESPCAST_ADMIN_PASSWORD' : 'RESPCAST_PASSWORD'
}

/** Names the variable that a user's channels come from, if they do. */
export function channelVariableOf(settings: Settings, user: string): string | undefined {
  if (user !== 'backend' && user !== CEILING) return undefined
  const at = settings.lines('user').findIndex(([name]) => name === user)
  return at >= 0 && settings.lineSource('user', at).kind === 'platform'
    ? 'RESPCAST_CHANNELS'
    : undefined
}
