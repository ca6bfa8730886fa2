import { createSecureContext, type SecureContextOptions } from 'node:tls'
import type { NameOf } from '../../foundation/config/directives.ts'
import type { Settings } from '../../foundation/config/settings.ts'
import type { Config } from '../../foundation/config/store.ts'
import { RespcastError } from '../../foundation/base/errors.ts'
import { lastGood } from '../../foundation/base/last-good.ts'
import type { Logger } from '../../foundation/base/log.ts'
import { normalizePem } from '../../foundation/base/pem.ts'
import { findTextMistake } from '../../foundation/base/text-mistakes.ts'
import { readNamedFile } from '../../foundation/storage/files.ts'
import { parseUpstream, type UpstreamAddress } from './address.ts'

/** A login; byte strings. */
export interface Credentials {
  /** Undefined: the user `default`. */
  readonly user: string | undefined
  readonly password: string
}

/** Options of a TLS connection to the upstream, beside its host and port. */
export interface UpstreamTls extends SecureContextOptions {
  /** The name to ask for (SNI) and to verify; undefined: the host. */
  readonly servername: string | undefined
  readonly rejectUnauthorized?: boolean
}

type TextName = NameOf<'string'>

const CREDENTIALS: readonly TextName[] = [
  'upstream-user',
  'upstream-password',
  'upstream-password-file',
]
const OF_SENTINELS: readonly TextName[] = [
  'upstream-sentinel-user',
  'upstream-sentinel-password-file',
]
const TLS: readonly TextName[] = [
  'upstream-tls-ca-cert-file',
  'upstream-tls-cert-file',
  'upstream-tls-key-file',
  'upstream-tls-server-name',
]

/** The upstream of a configuration that was checked; undefined where the gateway is alone. */
export function upstreamOf(settings: Settings): UpstreamAddress | undefined {
  const text = settings.text('upstream')
  if (text === '') return undefined
  const address = parseUpstream(text)
  if (typeof address === 'string')
    throw new RespcastError('ERR_CONFIG', `upstream: ${address}`, { directives: ['upstream'] })
  return address
}

/** The namespace in the names of keys and channels. Channels span all databases, so each database needs names of its own. */
export function namespaceOf(settings: Settings): string {
  const database = upstreamOf(settings)?.database
  return settings.text('upstream-namespace') + (database === undefined ? '' : `/${database}`)
}

/**
 * The login for the upstream, of `upstream-user`, and of `upstream-password-file` or `upstream-password`. The file is read at
 * each call, so that a new password counts from the next connect on.
 *
 * @returns Undefined where no password is set.
 * @throws RespcastError `ERR_CONFIG` names the directive and the file, and never repeats what is in it.
 */
export function upstreamCredentials(settings: Settings): Credentials | undefined {
  const fromFile = readPassword(settings, 'upstream-password-file')
  const password = fromFile ?? settings.text('upstream-password')
  return password === '' ? undefined : { user: userOf(settings, 'upstream-user'), password }
}

/** Names the place of the upstream's password, for errors. */
export function passwordSource(settings: Settings): string {
  if (settings.text('upstream-password') === '') return 'upstream-password-file'
  return `upstream-password (${settings.source('upstream-password').where})`
}

/** The login for the sentinels. See {@link upstreamCredentials}. */
export function sentinelCredentials(settings: Settings): Credentials | undefined {
  const password = readPassword(settings, 'upstream-sentinel-password-file')
  if (password === undefined) return undefined
  return { user: userOf(settings, 'upstream-sentinel-user'), password }
}

/**
 * The TLS options for nodes and sentinels; the files are read at each call, so that a new certificate counts from the next connect on.
 *
 * @throws RespcastError `ERR_CONFIG` names the directive and the file at fault.
 */
export function upstreamTls(settings: Settings): UpstreamTls {
  const options: UpstreamTls = {
    ca: readAuthorities(settings),
    cert: readPem(settings, 'upstream-tls-cert-file'),
    key: readPem(settings, 'upstream-tls-key-file'),
    servername: settings.text('upstream-tls-server-name') || undefined,
    minVersion: 'TLSv1.2',
    ...(!settings.boolean('upstream-tls-verify') && { rejectUnauthorized: false }),
  }
  try {
    createSecureContext(options)
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException
    throw new RespcastError(
      'ERR_CONFIG',
      `upstream-tls-cert-file: cannot load the upstream-tls-* files (${code}). ` +
        'Use PEM files, and a key that matches the certificate.',
      { cause: error, directives: ['upstream-tls-cert-file'] },
    )
  }
  return options
}

/** Makes a reader of {@link upstreamTls} that keeps the last usable files, so that a bad renewal does not prevent reconnects. */
export function upstreamTlsReader(settings: Settings, log: Logger): () => UpstreamTls {
  return lastGood(
    () => upstreamTls(settings),
    (message) => log.warn(`${message} The previous files stay in use.`),
  )
}

/**
 * Reads the files that links to the upstream need, as each connect does.
 *
 * @throws RespcastError `ERR_CONFIG`: one cannot be used.
 */
export function checkUpstreamFiles(settings: Settings): void {
  const address = upstreamOf(settings)
  if (address === undefined) return
  upstreamCredentials(settings)
  sentinelCredentials(settings)
  if (address.tls) upstreamTls(settings)
}

/**
 * Refuses an `upstream` that cannot be used, and what would be set beside it without effect: an operator who set a certificate
 * or a password believes that it is used.
 */
export function addUpstreamValidators(config: Config): void {
  const read = (settings: Settings): UpstreamAddress | string | undefined => {
    const text = settings.text('upstream')
    return text === '' ? undefined : parseUpstream(text)
  }
  /** The first of these directives that is set. */
  const firstSet = (settings: Settings, names: readonly TextName[]): TextName | undefined =>
    names.find((name) => settings.text(name) !== '')
  // Links read these files themselves, so a reload only has to reject unusable ones.
  config.onReload([...CREDENTIALS, ...OF_SENTINELS, ...TLS], checkUpstreamFiles)
  config.addValidator(['upstream'], (settings) => {
    const address = read(settings)
    return typeof address === 'string' ? address : undefined
  })
  config.addValidator([...CREDENTIALS, ...OF_SENTINELS, ...TLS], (settings) => {
    const name = firstSet(settings, [...CREDENTIALS, ...OF_SENTINELS, ...TLS])
    if (name === undefined || settings.text('upstream') !== '') return undefined
    return `${name} is set but upstream is not, so this gateway would run standalone; set upstream, or remove ${name}`
  })
  config.addValidator(['upstream-max-lag'], (settings) => {
    const ms = settings.integer('upstream-max-lag')
    if (ms === 0 || ms >= 100) return undefined
    return 'upstream-max-lag is in milliseconds; set at least 100, or 0 for no limit'
  })
  config.addValidator(TLS, (settings) => {
    const address = read(settings)
    const name = firstSet(settings, TLS)
    if (name === undefined || typeof address !== 'object' || address.tls) return undefined
    return `${name} is set but upstream does not use TLS, so messages would be unencrypted; use the rediss scheme in upstream, or remove ${name}`
  })
  config.addValidator(OF_SENTINELS, (settings) => {
    const address = read(settings)
    const name = firstSet(settings, OF_SENTINELS)
    if (name === undefined || typeof address !== 'object' || address.kind === 'sentinel') {
      return undefined
    }
    return `${name} is set but upstream is not a Sentinel URL; use redis+sentinel:// in upstream, or remove ${name}`
  })
  config.addValidator(['upstream-password', 'upstream-password-file'], (settings) => {
    const both =
      settings.text('upstream-password') !== '' && settings.text('upstream-password-file') !== ''
    return both
      ? 'upstream-password and upstream-password-file are both set; remove one of them'
      : undefined
  })
  config.addValidator(['upstream-user'], (settings) => {
    if (settings.text('upstream-user') === '') return undefined
    if (firstSet(settings, ['upstream-password', 'upstream-password-file'])) return undefined
    return 'upstream-user requires a password; set upstream-password-file'
  })
  config.addValidator(['upstream-sentinel-user'], (settings) => {
    if (settings.text('upstream-sentinel-user') === '') return undefined
    if (settings.text('upstream-sentinel-password-file') !== '') return undefined
    return 'upstream-sentinel-user requires a password; set upstream-sentinel-password-file'
  })
  config.addValidator(['upstream-tls-cert-file', 'upstream-tls-key-file'], (settings) => {
    const [cert, key] = [
      settings.text('upstream-tls-cert-file'),
      settings.text('upstream-tls-key-file'),
    ]
    return (cert === '') === (key === '')
      ? undefined
      : 'a client certificate requires its key; set both upstream-tls-cert-file and upstream-tls-key-file, or neither'
  })
}

function userOf(settings: Settings, name: TextName): string | undefined {
  return settings.text(name) || undefined
}

/** Spaces and line ends around a password; of its bytes, not of what Unicode calls white space. */
const AROUND = /^[ \t\r\n]+|[ \t\r\n]+$/g

/** @returns A byte string; undefined where no file is set. */
function readPassword(settings: Settings, name: TextName): string | undefined {
  return settings.text(name) === '' ? undefined : readPasswordFile(name, settings.path(name))
}

/**
 * Reads a file that holds only a password, as a byte string.
 *
 * @param name The directive or flag that names the file.
 * @throws RespcastError `ERR_CONFIG`: the file cannot be read, is empty or has several lines.
 */
export function readPasswordFile(name: string, path: string): string {
  const password = readNamedFile(name, path).toString('latin1').replace(AROUND, '')
  if (password !== '' && !/[\r\n]/.test(password)) return password
  const problem =
    password === ''
      ? 'is empty'
      : (findTextMistake(Buffer.from(password, 'latin1')) ?? 'has more than one line')
  throw new RespcastError(
    'ERR_CONFIG',
    `${name} ${path}: ${problem}. The file must contain only the password.`,
    { directives: [name] },
  )
}

/** The runtime takes a file without a certificate for no authority at all, and then trusts nobody. */
function readAuthorities(settings: Settings): Buffer | undefined {
  const name = 'upstream-tls-ca-cert-file'
  const pem = readPem(settings, name)
  if (pem === undefined || pem.includes('CERTIFICATE-----')) return pem
  throw new RespcastError(
    'ERR_CONFIG',
    `${name} ${settings.path(name)}: contains no certificate. Use a PEM file.`,
    { directives: [name] },
  )
}

function readPem(settings: Settings, name: TextName): Buffer | undefined {
  const path = settings.path(name)
  if (path === '') return undefined
  const pem = normalizePem(readNamedFile(name, path), `${name} ${path}`)
  if (pem.length > 0) return pem
  throw new RespcastError('ERR_CONFIG', `${name} ${path}: is empty. Use a PEM file.`, {
    directives: [name],
  })
}
