import { Client } from '../../client/client.ts'
import { ClientIndex } from '../../client/client-index.ts'
import type { Registry } from '../../../core/pubsub/registry.ts'
import type { Subscriber } from '../../../core/pubsub/subscriber.ts'
import { compileGlob } from '../../../../shared/base/glob.ts'
import type { CompiledGrant } from '../grant/grants.ts'
import { targetTest } from './channels.ts'
import { ChannelHolders } from './holders.ts'
import { eachName, hasName, isFrom, isInScope } from './revocation.ts'
import type { IdentityKind, RevocationOrder } from './revocation.ts'

/** `ALL` needs no index. */
type IndexedKind = Exclude<IdentityKind, 'all'>

/** Kinds whose names all tokens of one signer have in common. */
type SignerKind = 'kid' | 'key' | 'issuer'

/** The sessions of one issuer, key and `kid`. Signers are few, so a session is in one set for these three names. */
interface Signer {
  /** Of any of them. */
  readonly grant: CompiledGrant
  readonly clients: Set<Client>
}

/**
 * Index of the live token sessions by every name that a revocation can use, so that a revocation costs only the sessions that
 * it hits. All of these names are fixed for the life of a grant: roles are those that the token asks for.
 */
export class SessionIndex {
  /** An edit of a role changes these names: see {@link regrant}. */
  readonly #holders = new ChannelHolders()
  readonly #byKind: Readonly<Record<Exclude<IndexedKind, SignerKind>, ClientIndex>> = {
    jti: new ClientIndex(),
    sub: new ClientIndex(),
    group: new ClientIndex(),
    role: new ClientIndex(),
  }
  readonly #signers = new Map<string, Signer>()
  #size = 0

  get size(): number {
    return this.#size
  }

  add(client: Client, grant: CompiledGrant): void {
    eachName(grant, (kind, name) => {
      if (kind !== 'all' && !isOfSigner(kind)) this.#byKind[kind].add(name, client)
    })
    const name = signerName(grant)
    const signer = this.#signers.get(name)
    if (signer?.clients.has(client)) return
    if (signer) signer.clients.add(client)
    else this.#signers.set(name, { grant, clients: new Set([client]) })
    this.#holders.add(client, grant.user.selectors)
    this.#size++
  }

  /** Follows a session whose grant was compiled again. */
  regrant(client: Client, before: CompiledGrant, after: CompiledGrant): void {
    if (before.user.selectors === after.user.selectors) return
    this.#holders.delete(client, before.user.selectors)
    this.#holders.add(client, after.user.selectors)
  }

  /** @param grant The one from the last {@link add} or {@link regrant}. */
  delete(client: Client, grant: CompiledGrant): void {
    eachName(grant, (kind, name) => {
      if (kind !== 'all' && !isOfSigner(kind)) this.#byKind[kind].delete(name, client)
    })
    const name = signerName(grant)
    const clients = this.#signers.get(name)?.clients
    if (!clients?.delete(client)) return
    if (clients.size === 0) this.#signers.delete(name)
    this.#holders.delete(client, grant.user.selectors)
    this.#size--
  }

  /** At least the sessions whose tokens grant a channel that a pattern matches. */
  holdersOf(pattern: string): Iterable<Client> {
    return this.#holders.of(pattern)
  }

  /** The sessions of a name. */
  find(kind: IndexedKind, name: string): Iterable<Client> {
    return isOfSigner(kind) ? this.#ofSigners(kind, name) : this.#byKind[kind].get(name)
  }

  all(): Client[] {
    return this.#ofSigners('all', '')
  }

  #ofSigners(kind: SignerKind | 'all', name: string): Client[] {
    const found: Client[] = []
    for (const { grant, clients } of this.#signers.values()) {
      if (hasName(grant, kind, name)) clients.forEach((client) => found.push(client))
    }
    return found
  }
}

function isOfSigner(kind: IndexedKind): kind is SignerKind {
  return kind === 'kid' || kind === 'key' || kind === 'issuer'
}

function signerName({ issuerAlias, key, kid }: CompiledGrant): string {
  // Either `kid` may hold any byte, so their lengths tell them apart.
  return `${issuerAlias ?? ''} ${key.thumbprint} ${key.kid?.length} ${kid?.length} ${key.kid}${kid}`
}

/** The live token sessions. */
export interface LiveSessions {
  readonly index: SessionIndex
  clients(): Iterable<Client>
  grantOf(client: Client): CompiledGrant | undefined
  /** Applies a new revocation that leaves a session open, but may call for another token. @param waitMs Before it asks for one. */
  settle(client: Client, waitMs?: number): void
}

/**
 * The live sessions that an order hits: those that it names, regardless of their `iat`; for a channel those in its scope that hold a
 * subscription through which a matching channel may be received.
 */
export function findTargets(
  order: RevocationOrder,
  sessions: LiveSessions,
  registry: Registry,
): Client[] {
  const { kind, target, scope } = order
  if (kind !== 'channel') {
    const found = kind === 'all' ? sessions.clients() : sessions.index.find(kind, target)
    const ofKeys = order.keys?.flatMap((key) => [...sessions.index.find('key', key)])
    const named = ofKeys ? [...new Set([...found, ...ofKeys])] : [...found]
    // This runs in one turn, for however many: no session is looked up without need.
    if (order.issuer === undefined) return named
    return named.filter((client) => {
      const grant = sessions.grantOf(client)
      return grant && isFrom(order, grant)
    })
  }
  if (order.only === 'publish') return []
  const counts = (client: Client): boolean => {
    const grant = sessions.grantOf(client)
    return grant !== undefined && isInScope(order, grant)
  }
  return scope
    ? [...reachedAmong(sessions.index.find(scope.kind, scope.name), target)].filter(counts)
    : reachedOf(registry, target, counts)
}

/** The sessions among `blocked` whose XREAD waits on a channel that an order revokes. */
export function blockedTargets(
  order: RevocationOrder,
  sessions: LiveSessions,
  blocked: ReadonlySet<Client>,
): Client[] {
  if (order.kind !== 'channel' || order.only === 'publish' || blocked.size === 0) return []
  const matches = targetTest(order.target)
  return [...blocked].filter((client) => {
    const grant = sessions.grantOf(client)
    return grant && isInScope(order, grant) && some(client.blocked?.channels ?? [], matches)
  })
}

/** The live sessions in the scope of a channel's revocation, whatever they are subscribed to. It may omit those that lack the channel. */
export function sessionsOfScope(order: RevocationOrder, sessions: LiveSessions): Client[] {
  const { scope, target } = order
  const { index } = sessions
  const clients = scope ? index.find(scope.kind, scope.name) : index.holdersOf(target)
  return [...clients].filter((client) => {
    const grant = sessions.grantOf(client)
    return grant && isInScope(order, grant)
  })
}

/** The latest issue time among the tokens of some clients; 0 without any. */
export function newestTokenMs(clients: Iterable<Client>, sessions: LiveSessions): number {
  let newestMs = 0
  for (const client of clients) {
    newestMs = Math.max(newestMs, sessions.grantOf(client)?.issuedAtMs ?? 0)
  }
  return newestMs
}

/** The spaces whose names are channels. */
const CHANNEL_SPACES = ['channel', 'shard', 'follow', 'watch'] as const

/** The clients among `clients` that hold a subscription through which a channel that `target` matches may be received. */
function* reachedAmong(clients: Iterable<Client>, target: string): IterableIterator<Client> {
  const glob = compileGlob(target)
  const matches = targetTest(target)
  // Clients of one scope tend to hold the same patterns.
  const overlaps = new Map<string, boolean>()
  const meter = { steps: 0 }
  const mayOverlap = (pattern: string): boolean => {
    let overlap = overlaps.get(pattern)
    if (overlap === undefined) {
      overlap = compileGlob(pattern).mayOverlap(glob, meter)
      overlaps.set(pattern, overlap)
    }
    return overlap
  }
  for (const client of clients) {
    const { subscriptions } = client
    const isReached =
      CHANNEL_SPACES.some((space) => some(subscriptions.names(space).keys(), matches)) ||
      some(subscriptions.names('pattern').keys(), mayOverlap)
    if (isReached) yield client
  }
}

function some(names: Iterable<string>, test: (name: string) => boolean): boolean {
  for (const name of names) if (test(name)) return true
  return false
}

/** All clients that hold such a subscription and count, each once. */
export function reachedOf(
  registry: Registry,
  target: string,
  counts: (client: Client) => boolean,
): Client[] {
  const glob = compileGlob(target)
  const matches = targetTest(target)
  const found: Client[] = []
  let names = 0
  const add = (subscribers: Iterable<Subscriber>): void => {
    const before = found.length
    for (const one of subscribers) if (one instanceof Client && counts(one)) found.push(one)
    if (found.length > before) names++
  }
  for (const space of CHANNEL_SPACES) {
    for (const name of glob.isLiteral ? [glob.literalHead] : registry.channelNames(space)) {
      if (matches(name)) add(registry.subscribersOf(space, name))
    }
  }
  const meter = { steps: 0 }
  for (const entry of registry.patterns(glob.isLiteral ? glob.literalHead : undefined)) {
    if (entry.glob.mayOverlap(glob, meter)) add(entry.subscribers())
  }
  return names > 1 ? [...new Set(found)] : found
}
