import { realpathSync } from 'node:fs'
import { dirname } from 'node:path'
import { isLoopback, leavesLoopback } from '../../foundation/base/addresses.ts'
import {
  DIRECTIVES,
  type DirectiveName,
  type LineStart,
} from '../../foundation/config/directives.ts'
import { configuredFiles, statOf } from '../../foundation/config/files.ts'
import { hookLinesOf } from '../../foundation/config/hook-settings.ts'
import { issuersOf, type IssuerSettings } from '../../foundation/config/issuers.ts'
import {
  isAdminExposed,
  isBehindProxy,
  listensOnTcp,
  meetsStrangers,
} from '../../foundation/config/listeners.ts'
import { filesNeeded, maxClientsFor, openFilesLimit } from '../../foundation/config/open-files.ts'
import { ANY_ORIGIN, originRules } from '../../foundation/config/origins.ts'
import type { Config } from '../../foundation/config/store.ts'
import type { Core } from '../core.ts'
import { issuerDirective } from '../../access/token/verify/issuer.ts'
import { tokenWarnings } from '../../access/token/warnings.ts'
import { upstreamOf } from '../../fleet/upstream/settings.ts'
import { writeError } from './written-files.ts'

/** Something that a configuration leaves open, in one line that names the remedy and no secret. */
export interface Opening<Name = LineStart | 'configuration file'> {
  /** The directive to change. */
  readonly directive: Name
  readonly text: string
}

/** Others may neither read nor write it, the group may read it. */
const SECRET = 0o027
/** None but its owner may write it. */
const TRUSTED = 0o022

/** The facts of this machine that a check looks at. */
export interface Machine {
  /** Limit of open files; undefined where it is not known. */
  readonly openFiles: number | undefined
  /** The error code for writing to a path; undefined if it is writable. */
  readonly writeError: (path: string) => string | undefined
}

/** The machine that this process runs on. */
export function thisMachine(): Machine {
  return { openFiles: openFilesLimit(), writeError }
}

/**
 * Lists what a configuration leaves open though the server would start with it: the warnings of `respcast --check`.
 *
 * @param core Made of the configuration, with its users loaded.
 */
export function openingsOf(core: Core, machine: Machine): Opening<string>[] {
  const { config } = core
  return [
    ...fileOpenings(config),
    ...autosaveOpenings(config, machine),
    ...readOnlyStateOpenings(config, machine),
    ...inertOpenings(config),
    ...openFilesOpenings(config, machine),
    ...adminOpenings(config),
    ...respOpenings(core),
    ...issuersOf(config).flatMap(ceilingOpenings),
    ...tokenWarnings(config, core.authenticator.issuers, core.users),
    ...unusableKeyOpenings(core),
    ...browserOpenings(config),
    ...upstreamOpenings(config),
  ]
}

function fileOpenings(config: Config): Opening[] {
  return [
    ...(config.file === undefined
      ? []
      : fileOpening('configuration file', config.file, holdsSecrets(config) ? SECRET : TRUSTED)),
    ...configuredFiles(config).flatMap(({ directive, path, content }) =>
      content ? fileOpening(directive, path, content === 'secret' ? SECRET : TRUSTED) : [],
    ),
  ]
}

/** @param bits Permissions that it must not have. */
function fileOpening(directive: Opening['directive'], path: string, bits: number): Opening[] {
  const me = process.getuid?.()
  // Windows has no such permissions.
  if (me === undefined) return []
  const found = statOf(path)
  if (found === undefined) return []
  const openings: Opening[] = []
  const mode = found.mode & 0o777
  if ((mode & bits) !== 0) {
    const who = (mode & bits & 0o022) === 0 ? 'other users can read' : 'other users can modify'
    openings.push({
      directive,
      text: `${path} has mode ${mode.toString(8)}: ${who} it. Run: chmod ${(mode & ~bits).toString(8)} ${path}`,
    })
  }
  if (found.uid !== me && found.uid !== 0) {
    const text = `${path} is owned by uid ${found.uid}, who can modify it. Change its owner to root or the server's user.`
    openings.push({ directive, text })
  }
  return openings
}

/** Reports whether the file itself gives a secret. In the URL of a hook, only a query counts as one. */
function holdsSecrets(config: Config): boolean {
  const hasQuery = hookLinesOf(config).some(({ url }) => url.search !== '')
  return DIRECTIVES.some(
    ({ name, sensitive }) =>
      sensitive === true && (name !== 'publish-hook' || hasQuery) && config.isWritten(name, 'file'),
  )
}

function autosaveOpenings(config: Config, machine: Machine): Opening[] {
  const path = config.path('aclfile')
  if (path === '' || !config.boolean('acl-autosave')) return []
  const target = realpathSync(path)
  const ofFile = machine.writeError(target)
  // The file is replaced by a rename, so its own mode does not matter. A read-only mount of the file itself does.
  const code = machine.writeError(dirname(target)) ?? (ofFile === 'EACCES' ? undefined : ofFile)
  if (code === undefined) return []
  const text = `${path} cannot be replaced (${code}), so user changes cannot be saved. Set acl-autosave no, or make its directory writable.`
  return [{ directive: 'acl-autosave', text }]
}

/** Not an error, because a server that replaces the file at its start needs only the directory. */
function readOnlyStateOpenings(config: Config, machine: Machine): Opening[] {
  return configuredFiles(config).flatMap(({ directive, kind, path }) => {
    const code = kind === 'state' && statOf(path) ? machine.writeError(path) : undefined
    if (code === undefined) return []
    return { directive, text: `${path} cannot be written (${code}). Check its owner and mode.` }
  })
}

/** The names are as written, and may be those of a module. */
function inertOpenings({ withoutEffect }: Config): Opening<string>[] {
  const [first] = withoutEffect
  if (first === undefined) return []
  const names = withoutEffect.join(', ')
  return [
    {
      directive: first,
      text: `these directives have no effect in Respcast: ${names}. Remove them.`,
    },
  ]
}

function openFilesOpenings(config: Config, { openFiles }: Machine): Opening[] {
  const wanted = config.integer('maxclients')
  if (openFiles === undefined || maxClientsFor(config, openFiles) >= wanted) return []
  const text =
    `maxclients ${wanted} needs ${filesNeeded(config)} open files, but the limit is ${openFiles}. ` +
    "Raise LimitNOFILE or 'ulimit -n', or lower maxclients."
  return [{ directive: 'maxclients', text }]
}

function adminOpenings(config: Config): Opening[] {
  if (!isAdminExposed(config)) return []
  const openings: Opening[] = []
  if (!config.boolean('http-tls')) {
    openings.push({
      directive: 'admin-insecure',
      text: 'admin logins use unencrypted HTTP on a public interface. Set http-tls yes, or set admin-bind to a loopback address.',
    })
  }
  const isGuarded =
    config.text('metrics-token') !== '' ||
    config.text('metrics-token-file') !== '' ||
    (config.boolean('http-tls') && config.choice('admin-tls-auth-clients') === 'yes')
  if (config.boolean('admin-insecure') && !isGuarded) {
    openings.push({
      directive: 'metrics-token-file',
      text: '/metrics is readable without authentication on admin-bind. Set metrics-token-file.',
    })
  }
  return openings
}

function respOpenings({ config, users }: Core): Opening[] {
  const openings: Opening[] = []
  const onSocket = config.text('unixsocket') !== ''
  if (users.defaultIsOpen && (listensOnTcp(config) || onSocket)) {
    openings.push({
      directive: 'requirepass',
      text: 'the default user has no password. Set requirepass, or set user default off and define other users.',
    })
    if (!config.boolean('protected-mode')) {
      const text = 'protected mode is disabled and the default user has no password. Set it to yes.'
      openings.push({ directive: 'protected-mode', text })
    }
  }
  if (config.integer('port') !== 0 && leavesLoopback(config.list('bind'))) {
    openings.push({
      directive: 'port',
      text: 'passwords and messages are sent unencrypted on a public interface. Set port 0 and tls-port, or bind to loopback.',
    })
  }
  if (onSocket && (config.integer('unixsocketperm') & 0o002) !== 0) {
    const text = 'any local user can connect to the Unix socket. Set it to 770 or 700.'
    openings.push({ directive: 'unixsocketperm', text })
  }
  if (config.choice('enable-protected-configs') !== 'no') {
    const text = 'CONFIG SET can change where files are written. Set it to no.'
    openings.push({ directive: 'enable-protected-configs', text })
  }
  return openings
}

function ceilingOpenings(issuer: IssuerSettings): Opening[] {
  if (issuer.ceiling !== '') return []
  const who = issuer.alias === undefined ? 'the default issuer' : `the issuer ${issuer.alias}`
  return [
    {
      directive: issuerDirective(issuer, 'ceiling'),
      text: `no ceiling limits what tokens from ${who} can grant. Create an ACL user with the maximum permissions, and set its name here.`,
    },
  ]
}

/** A running server logs these when it loads the key set. */
function unusableKeyOpenings({ authenticator }: Core): Opening[] {
  return [...authenticator.issuers.byIss.values()].flatMap(({ issuer, keys }) =>
    (keys.unusable ?? [])
      .filter(({ isForOtherUse }) => !isForOtherUse)
      .map(({ problem }) => ({
        directive: issuerDirective(issuer, issuer.keys.kind),
        text: `${problem}. Its tokens are rejected, so correct or remove it.`,
      })),
  )
}

function browserOpenings(config: Config): Opening[] {
  const openings: Opening[] = []
  const add = (directive: DirectiveName, text: string): void =>
    void openings.push({ directive, text })
  if (originRules(config.list('ws-allowed-origins')).some(({ origin }) => origin === ANY_ORIGIN)) {
    add(
      'ws-allowed-origins',
      '* allows connections from any website. List the origins of your application.',
    )
  }
  if (config.boolean('ws-token-query')) {
    add('ws-token-query', 'tokens in URLs end up in proxy logs. Set it to no.')
  }
  if (config.list('trusted-proxies').some((network) => /\/0+$/.test(network))) {
    add(
      'trusted-proxies',
      'any client can spoof its IP address. List only the addresses of your proxies.',
    )
  }
  if (!meetsStrangers(config)) return openings
  if (config.boolean('http-api') && config.list('http-api-users').length === 0) {
    add(
      'http-api-users',
      "every password user, including administrators, can use the backend API on a public interface. List only your backend's users.",
    )
  }
  if (!config.boolean('http-tls') && !isBehindProxy(config)) {
    add(
      'http-tls',
      `${config.boolean('http-api') ? 'backend passwords and ' : ''}tokens are sent over unencrypted HTTP on a public interface. Set http-tls yes, or trusted-proxies if a proxy terminates TLS.`,
    )
  }
  if (config.choice('acl-pubsub-default') === 'allchannels') {
    add(
      'acl-pubsub-default',
      'a token that lists no channels can subscribe to all channels. Set it to resetchannels.',
    )
  }
  for (const { name, beyondLoopback } of DIRECTIVES) {
    if (beyondLoopback !== undefined && config.get([name])[0]?.[1] === '0') {
      add(
        name,
        `0 disables this limit for untrusted clients. Remove it to use the default for public interfaces, ${beyondLoopback}.`,
      )
    }
  }
  return openings
}

function upstreamOpenings(config: Config): Opening[] {
  const address = upstreamOf(config)
  if (address === undefined || address.tls) return []
  if (address.nodes.every(({ host }) => isLoopback(host))) return []
  const text =
    'passwords and messages are sent unencrypted to a remote upstream. Use the rediss scheme instead of redis.'
  return [{ directive: 'upstream', text }]
}
