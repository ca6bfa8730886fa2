import type { CommandCatalog } from '../acl/catalog.ts'
import type { UserTable } from '../acl/users.ts'
import { CommandLog } from '../../foundation/audit/command-log.ts'
import type { Broker } from '../../fleet/broker/broker.ts'
import type { ClientTable } from '../client/clients.ts'
import type { Clock } from '../../foundation/base/clock.ts'
import { ISSUER_DIRECTIVES, issuersOf } from '../../foundation/config/issuers.ts'
import type { Settings } from '../../foundation/config/settings.ts'
import type { Config } from '../../foundation/config/store.ts'
import type { LocalNode } from '../../fleet/control/local-node.ts'
import type { SharedClock } from '../../fleet/control/shared-clock.ts'
import type { WorkerLink } from '../../foundation/base/worker-link.ts'
import type { DirectoryLock } from '../../foundation/storage/directory-lock.ts'
import type { StateFiles } from '../../foundation/storage/directory-locks.ts'
import { RespcastError } from '../../foundation/base/errors.ts'
import { andThen } from '../../foundation/base/eventually.ts'
import { shown, type Logger, type PeerLog } from '../../foundation/base/log.ts'
import type { Scheduler } from '../../foundation/base/scheduler.ts'
import type { Registry } from '../../core/pubsub/registry.ts'
import { TokenExplainer } from './explain/explain.ts'
import { AuditLog } from './revoke/audit.ts'
import { SharedRevocations } from './revoke/shared-revocations.ts'
import { RevocationTable } from './revoke/table.ts'
import { TokenAuthenticator } from './session/authenticator.ts'
import { TokenSessions } from './session/sessions.ts'
import { configuredIssuers } from './verify/configured-issuers.ts'
import { CACHE_TIMES } from './verify/jwks-cache.ts'
import type { Fetch } from './verify/key-fetch.ts'
import type { PreparedIssuers } from './verify/trusted-issuers.ts'
import { omissionLogger, tokenWarnings } from './warnings.ts'

/** The parts of the core that tokens work with. */
interface TokenHost extends StateFiles {
  readonly worker?: WorkerLink | undefined
  readonly broker: Broker
  readonly clients: ClientTable
  readonly clock: Clock
  readonly scheduler: Scheduler
  readonly config: Config
  readonly log: Logger
  readonly peerLog: PeerLog
  readonly registry: Registry
  readonly table: { readonly catalog: CommandCatalog }
  readonly users: UserTable
  readonly sharedClock: SharedClock
  readonly fetch: Fetch
  readonly node: LocalNode
  readonly random: () => number
}

export interface Tokens {
  authenticator: TokenAuthenticator
  tokens: TokenSessions
  explainer: TokenExplainer
  audit: Pick<AuditLog, 'recent' | 'find' | 'findModeration'>
  /** It shares the directory lock with the revocations. */
  commandLog: CommandLog
  /** The revocations as gateways share them. */
  sharedRevocations: SharedRevocations
  /**
   * Takes the directory, if tokens can log in, and reads the revocations in force.
   *
   * @param readOnly The files may be those of a running server.
   * @throws RespcastError `ERR_DATA_DIR`, `ERR_DIR_IN_USE`
   */
  openRevocations: (readOnly: boolean) => Promise<void>
}

/**
 * Builds the parts that log tokens in and keep their sessions.
 *
 * @throws RespcastError `ERR_CONFIG`: an issuer cannot be used as it is configured.
 */
export function createTokens(server: TokenHost): Tokens {
  const { config, sharedClock: clock, log, users, clients, registry, fetch, node, random } = server
  const { catalog } = server.table
  const authenticator = new TokenAuthenticator({
    issuers: configuredIssuers(config),
    maxTokenBytes: config.memory('jwt-max-token-size'),
    clock,
    fetch,
    catalog,
    findUser: (name) => users.get(name),
    usersVersion: () => users.version,
    pubsubDefault: () => config.choice('acl-pubsub-default'),
    separators: config.text('placeholder-separators'),
    cacheTimes: config.cached((now) => ({
      longestBackoffMs: CACHE_TIMES.longestBackoffMs,
      coolDownMs: now.seconds('jwt-jwks-cooldown') * 1000,
      refreshMs: now.seconds('jwt-jwks-refresh') * 1000,
      staleMs: now.seconds('jwt-jwks-max-stale') * 1000,
    })),
    events: {
      keysFailed: (issuer, detail) => {
        log.warn({ issuer: shown(issuer.iss), detail }, 'failed to load issuer keys')
      },
      keySkipped: (issuer, detail) => {
        log.warn({ issuer: shown(issuer.iss), detail }, 'ignoring an unusable key of the key set')
      },
      keysLoaded: () => sessions.revocation.followKeys(),
      keysRemoved: (_issuer, keyIds) => sessions.keysRemoved(keyIds),
    },
  })
  const path = (): string => server.statePath(config.path('token-log-file'))
  const auditPath = (): string => server.statePath(config.path('token-audit-file'))
  // Finding them resolves symbolic links, so they are kept from the start on, when the paths are final.
  let finalLocks: DirectoryLock[] | undefined
  const locks = (): DirectoryLock[] => finalLocks ?? server.locks.of([path(), auditPath()])
  // Not the same as `isHeld`, because `history-save` takes the lock too.
  let isTaken = locks().length === 0
  const confirm = async (): Promise<void> => {
    for (const lock of locks()) await lock.confirm()
    isTaken = true
  }
  const terms = config.cached((now) => ({ issuers: issuersOf(now) }))
  const revocations = new RevocationTable({
    scheduler: server.scheduler,
    clock,
    terms: () => terms.issuers,
    graceMs: () => config.seconds('token-expiry-grace') * 1000,
    path,
    confirm,
    nodeNumber: node.number,
    idOffset: node.idOffset,
    isClockSet: () => clock.isSet,
    isStandalone: config.text('upstream') === '' || !config.boolean('upstream-control'),
    onDurable: (isDurable, error) => {
      if (isDurable) log.info({ path: path() }, 'revocations are durable again')
      else log.error({ err: error, path: path() }, 'revocations are in effect but not durable')
    },
    onUnfinished: ({ offset, bytes }) => {
      log.warn(
        { path: path(), offset, bytes, directives: ['token-log-file'] },
        'truncated token-log-file: its last record was incomplete and never acknowledged',
      )
    },
  })
  clock.onSet(() => revocations.followClock())
  const auditOptions = {
    path: auditPath,
    clock,
    confirm,
    log: server.peerLog,
    maxBytes: () => config.memory('token-audit-max'),
  }
  const audit = new AuditLog(auditOptions)
  const commandLog = new CommandLog(auditOptions)
  let opening = Promise.resolve()
  const sessions: TokenSessions = new TokenSessions({
    scheduler: server.scheduler,
    config,
    clock,
    log,
    random,
    catalog,
    authenticator,
    users,
    broker: server.broker,
    clients,
    registry,
    revocations,
    audit,
    commandLog,
    locks,
    filesOpened: () => opening,
  })
  const logOmissions = omissionLogger(authenticator.grants, log, server.peerLog)
  sessions.onChange(({ before, after }) => {
    if (after !== undefined && after.token !== before?.token) logOmissions(after)
  })
  const logWarnings = (): void => {
    for (const { directive, text } of tokenWarnings(config, authenticator.issuers, users))
      log.warn({ directive }, text)
  }
  const explainer = new TokenExplainer({
    authenticator,
    catalog,
    findUser: (name) => users.get(name),
    grantOf: (client) => sessions.grantOf(client),
    revocations,
  })
  const openFiles = async (mustBeWritable: boolean, readOnly = false): Promise<void> => {
    const tookOver = locks().some((lock) => lock.tookOver)
    await revocations.open(mustBeWritable, readOnly, tookOver)
    sessions.revocation.followKeys()
    if (mustBeWritable) for (const each of [audit, commandLog]) await each.open()
  }
  const open = async (readOnly: boolean): Promise<void> => {
    finalLocks = locks()
    // A worker locks its directory even without an issuer, so that a second server on the same `dir` fails at once.
    const mustBeWritable = (authenticator.enabled || server.worker !== undefined) && !readOnly
    if (mustBeWritable) for (const lock of locks()) await lock.take()
    isTaken ||= mustBeWritable
    await openFiles(mustBeWritable, readOnly)
    if (revocations.size > 0) log.info({ revocations: revocations.size }, 'revocations loaded')
    if ((server.worker?.index ?? 0) === 0) logWarnings()
  }
  reloadIssuers(server, authenticator, sessions, {
    take: () => {
      if (isTaken) return false
      for (const lock of locks()) lock.takeNow()
      isTaken = true
      return true
    },
    openFiles: () => {
      opening = openFiles(true).catch((error: unknown) => {
        log.error({ err: error }, 'cannot use the revocation log or the audit log')
      })
    },
  })
  config.afterChange(ISSUER_DIRECTIVES, logWarnings)
  return {
    authenticator,
    tokens: sessions,
    explainer,
    audit,
    commandLog,
    sharedRevocations: new SharedRevocations(revocations, sessions.revocation),
    openRevocations: open,
  }
}

/**
 * Lets CONFIG SET and SIGHUP change issuers. The new issuers are prepared while the change is checked, so that unusable
 * ones are refused with a reason and change nothing. They come into force after everything else has accepted the change:
 * old keys verify nothing from then on, and sessions whose token would now be refused are closed.
 */
function reloadIssuers(
  { config, log }: Pick<TokenHost, 'config' | 'log'>,
  authenticator: TokenAuthenticator,
  sessions: TokenSessions,
  directory: {
    /** @returns False if it was held before. @throws RespcastError */
    readonly take: () => boolean
    readonly openFiles: () => void
  },
): void {
  let candidate: PreparedIssuers | undefined
  let isNewlyTaken = false
  const discard = (): void => {
    if (candidate !== undefined) authenticator.issuers.discard(candidate)
    candidate = undefined
  }

  config.addValidator(ISSUER_DIRECTIVES, (settings) => {
    // Another validator refused the change for which the last candidate was prepared.
    discard()
    if (!isTouched(config, settings)) return undefined
    try {
      candidate = authenticator.issuers.prepare(configuredIssuers(settings))
      // The first issuer of a server that was started without one: from now on it keeps revocations.
      if (issuersOf(settings).length > 0) isNewlyTaken = directory.take() || isNewlyTaken
      return undefined
    } catch (error) {
      discard()
      if (error instanceof RespcastError) return error.message
      throw error
    }
  })
  config.afterChange(ISSUER_DIRECTIVES, () => {
    if (candidate === undefined) return
    const aliases = authenticator.issuers.replace(candidate)
    candidate = undefined
    if (isNewlyTaken) {
      isNewlyTaken = false
      directory.openFiles()
    }
    sessions.revocations.followTerms()
    sessions.revocation.followKeys()
    const issuers = [...aliases].map((alias) => alias ?? 'default')
    const closed = sessions.issuersChanged(({ issuerAlias }) => aliases.has(issuerAlias))
    void andThen(closed, (cut) => log.info({ issuers, cut }, 'issuers changed'))
  })
}

/** Reports whether a candidate sets any directive of issuers, even to its present value: key files are read again then. */
function isTouched(current: Settings, candidate: Settings): boolean {
  return ISSUER_DIRECTIVES.some((name) => candidate.source(name) !== current.source(name))
}
