import { MAX_TOKEN_BYTES } from '../../../shared/token/fault.ts'
import type { SharedUsers } from '../../access/acl/shared-users.ts'
import { createHash } from 'node:crypto'
import { hostname } from 'node:os'
import { hostAndPort, isLoopback, splitAddress } from '../../foundation/base/addresses.ts'
import type { ClientTable } from '../../access/client/clients.ts'
import type { Drain } from '../../access/client/drain.ts'
import type { Clock } from '../../foundation/base/clock.ts'
import { hookLinesOf } from '../../foundation/config/hook-settings.ts'
import { issuersOf, type IssuerSettings } from '../../foundation/config/issuers.ts'
import type { Settings } from '../../foundation/config/settings.ts'
import type { Config } from '../../foundation/config/store.ts'
import type { NodeFacts } from '../../fleet/control/shared-control.ts'
import type { Registry } from '../../core/pubsub/registry.ts'
import type { TokenSessions } from '../../access/token/session/sessions.ts'
import { RESPCAST_VERSION } from '../../foundation/base/version.ts'
import type { WorkerLink } from '../../foundation/base/worker-link.ts'
import type { TrustedIssuers } from '../../access/token/verify/trusted-issuers.ts'

/** Where clients reach a gateway that has opened its listeners: `host:port`, empty where one is closed. */
export type NodeAddresses = NodeFacts['addresses']

/** An address that a listener is open at: a host, as it was bound, and its port. */
export interface Bound {
  readonly host: string
  readonly port: number
}

/** The open addresses of each listener, in the order of their directives; Unix sockets are not among them. */
export type BoundListeners = Readonly<Record<keyof NodeAddresses, readonly Bound[]>>

/**
 * The addresses to show to others. An address that is this machine's own gives way to one that others reach. Where a listener is open on
 * every address, it is the announced host (`cluster-announce-hostname`, `cluster-announce-ip`), else the name of the machine; of the
 * administrators' listener, the first of `admin-hosts`.
 */
export function nodeAddresses(
  config: Described['config'],
  { resp, http, admin }: BoundListeners,
): NodeAddresses {
  const machine =
    config.text('cluster-announce-hostname') || config.text('cluster-announce-ip') || hostname()
  const [adminHost = machine] = config.list('admin-hosts')
  return { resp: shown(resp, machine), http: shown(http, machine), admin: shown(admin, adminHost) }
}

/** @param everywhere The host to show for all addresses of the machine. */
function shown(bound: readonly Bound[], everywhere: string): string {
  const reached = bound.find(({ host }) => !isLoopback(host)) ?? bound[0]
  if (reached === undefined) return ''
  const { host, port } = reached
  return hostAndPort(host === '0.0.0.0' || host === '::' ? everywhere : host, port)
}

/** The parts of a server that its entry in the registry of gateways is about. */
interface Described {
  readonly issuers: TrustedIssuers
  readonly clients: ClientTable
  readonly clock: Clock
  readonly config: Config
  readonly drain: Drain
  readonly registry: Registry
  readonly sharedUsers: SharedUsers
  readonly tokens: TokenSessions
  readonly worker?: WorkerLink | undefined
}

type SettingsDigests = Pick<NodeFacts['digests'], 'issuers' | 'acl'>

/** The digests of the settings that gateways have to share: they change with the configuration alone. */
export function nodeDigests(config: Settings): SettingsDigests {
  return {
    issuers: digestOf(issuerTerms(config)),
    acl: digestOf(aclTerms(config)) + hookSuffix(config),
  }
}

/**
 * `-<digest>` of the `publish-hook` lines; empty without any. It is a part of the ACL digest, where the previous release compares
 * it. Hosts and ports may differ between machines, and a query may hold a secret.
 */
function hookSuffix(config: Settings): string {
  const terms = hookLinesOf(config).map(({ pattern, url }) => [pattern, url.pathname])
  return terms.length === 0 ? '' : `-${digestOf(JSON.stringify(terms))}`
}

/**
 * Describes a gateway for the others.
 *
 * @param startedAtMs In ms since 1970, on the upstream's clock.
 * @param digests See {@link nodeDigests}.
 */
export function nodeFacts(
  { clients, config, drain, issuers, registry, sharedUsers, tokens, worker }: Described,
  addresses: NodeAddresses,
  startedAtMs: number,
  digests: SettingsDigests,
): NodeFacts {
  const name = config.text('node-name') || nameOf(config, addresses)
  return {
    // Peers are recognized by name. The first worker has the state of a single process, so it keeps that name.
    name: worker && worker.index > 0 ? `${name}/${worker.index}` : name,
    version: RESPCAST_VERSION,
    addresses,
    startedAtMs,
    clients: clients.size,
    sessions: tokens.size,
    subscriptions:
      registry.listing.channelCount('channel') +
      registry.channelCount('shard') +
      registry.patternCount,
    isDraining: drain.isDraining,
    // 0.6.0 reads both digests. It takes a missing `users` for other users, and holds back a deploy's edits.
    digests: { ...digests, keys: keysDigest(issuers), users: sharedUsers.digest },
    differingUsers: { names: sharedUsers.differing, count: sharedUsers.differing.length },
  }
}

/**
 * Covers the keys that verify tokens now, so a previous secret counts until it expires. The thumbprint of a secret is a slow hash. Keys
 * from a URL are left out, because each gateway refreshes them at its own time.
 */
function keysDigest({ byIss }: TrustedIssuers): string {
  const terms = [...byIss].flatMap(([iss, { issuer, keys }]) =>
    issuer.keys.kind === 'jwks-url'
      ? []
      : keys.thumbprints().map((thumbprint) => `${thumbprint} ${iss}`),
  )
  return digestOf(JSON.stringify([...new Set(terms)].toSorted()))
}

/** The machine, and the port that was opened, or that will be. */
function nameOf(config: Described['config'], { resp, http, admin }: NodeAddresses): string {
  const open = resp || http || admin
  return hostAndPort(hostname(), open === '' ? config.integer('port') : splitAddress(open).port)
}

/** Keys and paths, which differ from machine to machine; and no fast hash of a secret leaves this one. */
const KEYS = new Set([
  'secret',
  'previousSecret',
  'secretFile',
  'previousSecretFile',
  'jwksFile',
  'jwksCaFile',
  'publicKeyFile',
])

/** What decides which user a token becomes. */
function issuerTerms(config: Settings): string {
  const maxTokenBytes = config.memory('jwt-max-token-size')
  // Omitted at 8 KB, so that the digest equals that of the previous release.
  const size = maxTokenBytes === MAX_TOKEN_BYTES ? [] : [maxTokenBytes]
  return JSON.stringify(
    [...issuersOf(config), ...size],
    (name, value: IssuerSettings[keyof IssuerSettings]) => (KEYS.has(name) ? undefined : value),
  )
}

function aclTerms(config: Settings): string {
  return JSON.stringify([
    config.choice('acl-pubsub-default'),
    config.text('placeholder-separators'),
    config.choice('ws-revocation'),
  ])
}

function digestOf(text: string): string {
  return createHash('sha256').update(text).digest('hex').slice(0, 16)
}
