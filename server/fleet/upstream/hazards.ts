import { shown } from '../../foundation/base/log.ts'
import type { Settings } from '../../foundation/config/settings.ts'
import { FULL_SHARE, memoryOf } from './node-memory.ts'
import { FULL_REMEDY, MAXCLIENTS_REMEDY } from './replies.ts'
import { namespaceOf } from './settings.ts'
import { evictingPolicyOf, stepsToPubSubOnly } from './topology/requirements.ts'

/** A state of the upstream that the operator should correct, although the gateway serves. `doctor` of other releases reads it. */
export interface Hazard {
  readonly code: 'eviction' | 'memory' | 'persistence' | 'connections' | 'isolation'
  /** An error fails `doctor`. */
  readonly level: 'error' | 'warn'
  readonly cause: string
  readonly remedy: string
}

/** A gateway's use of its upstream. */
export interface Tenant {
  readonly namespace: string
  readonly hasKeys: boolean
  readonly sharesRevocations: boolean
  /** The most that it opens to one node. */
  readonly connections: number
}

/** The facts that a node reveals. */
export interface NodeState {
  readonly info: ReadonlyMap<string, string>
  /** Its setting `save`; undefined without CONFIG. */
  readonly save: string | undefined
  /** The number of connected gateways, by namespace. */
  readonly gateways: ReadonlyMap<string, number>
}

const NAMED_NEIGHBORS = 5

/** Derives a gateway's use of its upstream from the configuration. */
export function tenantOf(settings: Settings, isCluster: boolean): Tenant {
  const hasControl = settings.boolean('upstream-control')
  const history = settings.lines('history').length > 0 ? 2 : 0
  const presence = settings.lines('presence').length > 0 ? 1 : 0
  return {
    namespace: namespaceOf(settings),
    hasKeys: stepsToPubSubOnly(settings).length > 0,
    sharesRevocations: hasControl,
    connections: 2 + Number(hasControl) + history + presence + Number(isCluster),
  }
}

/** Lists the hazards of one node. A fact that the node does not reveal causes none. */
export function hazardsOf(address: string, state: NodeState, tenant: Tenant): Hazard[] {
  return [eviction, memory, persistence, connections, isolation]
    .flatMap((check) => check(state, tenant) ?? [])
    .map((hazard) => ({ ...hazard, cause: `upstream: ${address} ${hazard.cause}` }))
}

function eviction({ info }: NodeState, { hasKeys }: Tenant): Hazard | undefined {
  const policy = evictingPolicyOf(info)
  if (!hasKeys || policy === undefined) return undefined
  return {
    code: 'eviction',
    level: 'error',
    cause: `has maxmemory-policy ${shown(policy)}, which can evict bans and history`,
    remedy:
      'Set noeviction or a volatile- policy before you restart or deploy: running gateways keep serving, but new ones reject this upstream.',
  }
}

function memory({ info }: NodeState, { hasKeys }: Tenant): Hazard | undefined {
  const { limit, used, isCache } = memoryOf(info)
  if (!hasKeys || !(limit > 0 && used >= limit * FULL_SHARE) || isCache) return undefined
  return {
    code: 'memory',
    level: 'error',
    cause: `is full: it uses ${megabytes(used)} of its maxmemory of ${megabytes(limit)}, above which it rejects writes`,
    remedy: `To make room, ${FULL_REMEDY}.`,
  }
}

function persistence({ info, save }: NodeState, tenant: Tenant): Hazard | undefined {
  const has = (field: string): boolean => Number(info.get(field)) > 0
  if (!tenant.sharesRevocations || info.get('aof_enabled') !== '0') return undefined
  const hasSnapshots =
    save === undefined ? has('rdb_saves') || has('rdb_last_load_keys_loaded') : save !== ''
  if (hasSnapshots || has('connected_slaves')) return undefined
  return {
    code: 'persistence',
    level: 'warn',
    cause: `${save === undefined ? 'shows no sign of' : 'has no'} persistence, so bans survive its restart only in gateways that keep running or have a disk`,
    remedy:
      "Set 'appendonly yes' there, or choose a plan with persistence. Where a failed health check restarts a gateway, use /healthz.",
  }
}

function connections({ info, gateways }: NodeState, tenant: Tenant): Hazard | undefined {
  const limit = Number(info.get('maxclients'))
  const used = ['connected_clients', 'connected_slaves', 'cluster_connections']
    .map((field) => Number(info.get(field) ?? 0))
    .reduce((sum, count) => sum + count)
  const needed = (gateways.get(tenant.namespace) ?? 1) * tenant.connections
  if (!(limit > 0 && used + needed > limit)) return undefined
  return {
    code: 'connections',
    level: 'warn',
    cause: `has ${used} connections at maxclients ${limit}, and an overlapping deploy needs up to ${needed} more (${tenant.connections} per gateway)`,
    remedy: `Before you deploy, ${MAXCLIENTS_REMEDY}.`,
  }
}

function isolation({ gateways }: NodeState, { namespace }: Tenant): Hazard | undefined {
  const others = [...gateways.keys()].filter((name) => name !== namespace).toSorted()
  if (others.length === 0) return undefined
  const names = others.slice(0, NAMED_NEIGHBORS).map((other) => {
    const [name = '', database = '0'] = other.split('/')
    return shown(`namespace ${name} on database ${database}`)
  })
  return {
    code: 'isolation',
    level: 'warn',
    cause: `also serves another deployment (${names.join(', ')}). Pub/Sub ignores database numbers and upstream-namespace, so each one's users receive the other's messages on channels of the same name`,
    remedy:
      'Give each deployment its own Redis server, or its own prefix in every channel name and channel rule.',
  }
}

function megabytes(bytes: number): string {
  return `${(bytes / 1_048_576).toFixed(1)} MB`
}
