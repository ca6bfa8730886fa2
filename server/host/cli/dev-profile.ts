import { randomBytes } from 'node:crypto'
import { existsSync, mkdirSync, readFileSync, statSync, writeFileSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { hashPassword } from '../../access/acl/password.ts'
import { isCovered } from '../../foundation/config/warnings/glob-coverage.ts'
import { MAX_HISTORY_RULES } from '../../foundation/config/history-rules.ts'
import type { Settings } from '../../foundation/config/settings.ts'
import {
  DEV_NAMESPACE_PREFIX,
  MAX_NAMESPACE_LENGTH,
} from '../../foundation/config/tables/control.ts'
import { MAX_PRESENCE_RULES } from '../../foundation/config/tables/presence.ts'
import type { Lines } from '../../foundation/config/values.ts'
import { RespcastError } from '../../foundation/base/errors.ts'
import { upstreamCredentials } from '../../fleet/upstream/settings.ts'
import { servedProblem } from './starter/served.ts'

/** The folder of the development profile, in the folder where the server is started. */
export const DEV_DIR = '.respcast'

/** Claims of tokens of the development profile. */
export const DEV_ISSUER = { iss: 'respcast-dev', aud: 'respcast', claim: 'respcast' } as const

/** The role of the first token: all channels, to subscribe, to publish, and for history and presence. */
export const DEV_ROLE = 'demo'

const KEY_FILE = 'dev-key'

/** Vite's development server serves the other name, but not this one. */
const UNSERVED_KEY_FILE = '.env.dev-key'

/**
 * The command line's own password for the user `default`, because another terminal does not have the upstream's. Vite's development
 * server does not serve a file of this name.
 */
const PASSWORD_FILE = '.env.password'

/** The development profile, which holds when nothing is configured, or an upstream alone. */
export interface DevProfile {
  /** Directives, as on the command line. */
  readonly argv: readonly string[]
  /** Further directives, as environment variables. */
  readonly env: Readonly<Record<string, string>>
  /** The key that signs tokens. */
  readonly secret: Buffer
  /** The password of the user `admin`, new at every start. */
  readonly adminPassword: string
}

/**
 * Prepares the development profile: a folder with a signing key (made once, readable by its owner only), the role
 * `role:demo`, and an administrator with a random password. It listens on loopback only.
 *
 * @param readOnly Create nothing: a key in memory stands in for a missing one.
 * @throws RespcastError `ERR_DATA_DIR` where the folder cannot be written, or others can get at the key.
 */
export function prepareDevProfile(
  cwd: string,
  adminPassword = randomBytes(9).toString('base64url'),
  readOnly = false,
): DevProfile {
  const keyFile = keyFileOf(cwd)
  const standIn = readOnly && !has(cwd, keyFile) ? newKey() : undefined
  return {
    secret: standIn ? Buffer.from(standIn) : secretFile(cwd, keyFile),
    env: standIn ? { RESPCAST_CONF_JWT_SECRET: standIn } : {},
    adminPassword,
    argv: [
      ...directive('dir', DEV_DIR),
      ...directive('http-playground', 'yes'),
      ...directive('jwt-issuer', DEV_ISSUER.iss),
      ...directive('jwt-audience', DEV_ISSUER.aud),
      ...(standIn ? [] : directive('jwt-secret-file', keyFile)),
      // Nobody else would take its clients over.
      ...directive('drain-grace-seconds', '0'),
      ...directive('drain-seconds', '0'),
      ...directive('user', 'admin', 'on', `>${adminPassword}`, '~*', '&*', '+@all'),
      ...directive(
        'user',
        `role:${DEV_ROLE}`,
        'off',
        'allchannels',
        '+subscribe',
        '+psubscribe',
        '+ssubscribe',
        '+publish',
        '+spublish',
        '+@stream',
        '+presence',
      ),
    ],
  }
}

/**
 * The directives that keep a development gateway apart from configured ones at the same upstream: its open `default` user must not become
 * theirs. Development gateways share users among themselves, except `admin`, whose password is new at every start.
 */
export function devIsolation(settings: Settings): string[] {
  const namespace = DEV_NAMESPACE_PREFIX + settings.text('upstream-namespace')
  return [
    ...directive('upstream-namespace', namespace.slice(0, MAX_NAMESPACE_LENGTH)),
    ...directive('upstream-local-users', 'admin', ...settings.list('upstream-local-users')),
  ]
}

/**
 * The directives that close the user `default` if the upstream requires a login, which any local process could otherwise bypass. The user
 * is local, so that no other development gateway opens it.
 *
 * @param settings With the profile's directives.
 * @param readOnly Create nothing.
 * @throws RespcastError `ERR_CONFIG` or `ERR_DATA_DIR`
 */
export function devDefaultUser(settings: Settings, readOnly: boolean): string[] {
  const login = upstreamCredentials(settings)
  if (login === undefined && settings.text('upstream-tls-cert-file') === '') return []
  const own = readOnly ? newKey() : secretFile(settings.cwd, PASSWORD_FILE).toString('latin1')
  const rules = [own, ...(login ? [login.password] : [])].map((each) => `#${hashPassword(each)}`)
  return [
    ...directive('user', 'default', 'on', ...rules, '~*', '&*', '+@all'),
    ...directive('upstream-local-users', 'default', ...settings.list('upstream-local-users')),
  ]
}

/** The password of {@link devDefaultUser} for commands in a folder, as a byte string; empty if there is none. */
export function devPassword(cwd: string): string {
  return has(cwd, PASSWORD_FILE) ? secretFile(cwd, PASSWORD_FILE).toString('latin1') : ''
}

/** The history rule of a standalone development server. The first matching rule applies, so it goes after the user's own rules. */
export function devHistory(settings: Settings): string[] {
  if (!takesCatchAll(settings.lines('history'), MAX_HISTORY_RULES)) return []
  return directive('history', '*', 'sender', 'yes')
}

/** The presence rule of a standalone development server. */
export function devPresence(settings: Settings): string[] {
  return takesCatchAll(settings.lines('presence'), MAX_PRESENCE_RULES)
    ? directive('presence', '*')
    : []
}

/** After rules that cover all channels, a rule for `*` would only cause a warning. */
function takesCatchAll(rules: Lines, most: number): boolean {
  const globs = rules.map(([glob = '']) => glob)
  return rules.length < most && !isCovered('*', globs)
}

/** Reports whether the development profile has been used in a folder. */
export function hasDevKey(cwd: string): boolean {
  return has(cwd, KEY_FILE) || has(cwd, UNSERVED_KEY_FILE)
}

function has(cwd: string, name: string): boolean {
  return existsSync(resolve(cwd, DEV_DIR, name))
}

function keyFileOf(cwd: string): string {
  return servedProblem(resolve(cwd)) === undefined ? KEY_FILE : UNSERVED_KEY_FILE
}

/**
 * The signing key of the development profile, made if there is none yet.
 *
 * @throws RespcastError `ERR_DATA_DIR`
 */
export function devKey(cwd: string): Buffer {
  return secretFile(cwd, keyFileOf(cwd))
}

function secretFile(cwd: string, name: string): Buffer {
  const folder = resolve(cwd, DEV_DIR)
  const path = join(folder, name)
  try {
    mkdirSync(folder, { recursive: true, mode: 0o700 })
    if (!existsSync(path)) {
      writeFileSync(path, newKey(), { mode: 0o600, flag: 'wx' })
    }
    refuseShared(folder, 0o022, 'chmod 700')
    refuseShared(path, 0o077, 'chmod 600')
    return readFileSync(path)
  } catch (error) {
    if (error instanceof RespcastError) throw error
    const { code } = error as NodeJS.ErrnoException
    throw new RespcastError(
      'ERR_DATA_DIR',
      `the development profile cannot write ${path} (${code}). Start the server in a writable directory, or with a ` +
        'configuration: respcast <file> or --directive value.',
      { cause: error },
    )
  }
}

/**
 * Others who can read the key mint tokens; others who can write it, or its folder, put their own there.
 *
 * @param bits Permissions that group and others must not have.
 */
function refuseShared(path: string, bits: number, remedy: string): void {
  const { mode, uid } = statSync(path)
  const me = process.getuid?.()
  // Windows has no such permissions.
  if (me === undefined) return
  const isForeign = uid !== me && uid !== 0
  if ((mode & bits) === 0 && !isForeign) return
  throw new RespcastError(
    'ERR_DATA_DIR',
    isForeign
      ? `${path} is owned by another user, who could mint tokens. Remove it; the next start creates a new one.`
      : `${path} has mode ${(mode & 0o777).toString(8)}, so other users could mint tokens. Remove it to generate a new key, or ` +
          `run: ${remedy} ${path}`,
  )
}

function newKey(): string {
  return randomBytes(32).toString('base64url')
}

function directive(name: string, ...values: readonly string[]): string[] {
  return [`--${name}`, ...values]
}
