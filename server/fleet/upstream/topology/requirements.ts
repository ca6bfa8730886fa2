import type { Settings } from '../../../foundation/config/settings.ts'
import type { NodeFacts } from '../handshake.ts'
import { nodeText } from '../node.ts'

/** Script flags (`#!lua`) and shard channels arrived with Redis 7.0. */
const LOWEST_MAJOR_VERSION = 7

/** The changes that would leave a gateway without keys and scripts in the upstream. Empty if it only uses Pub/Sub. */
export function stepsToPubSubOnly(settings: Settings): string[] {
  const rules = (['history', 'presence'] as const).filter((name) => settings.lines(name).length > 0)
  return [
    ...(settings.boolean('upstream-control') ? ["set 'upstream-control no'"] : []),
    ...rules.map((name) => `remove the ${name} rules`),
  ]
}

/** The `maxmemory-policy` of a node, if it can evict keys that have no TTL. */
export function evictingPolicyOf(info: NodeFacts['info']): string | undefined {
  const policy = info.get('maxmemory_policy')
  return policy?.startsWith('allkeys-') && info.get('maxmemory') !== '0' ? policy : undefined
}

/**
 * Checks that a node can run the gateway's scripts and keep its keys.
 *
 * @param steps See {@link stepsToPubSubOnly}.
 * @param wasAccepted This gateway has used the node before. Leaving it over a changed policy would stop all delivery, and nothing would
 *   restore evicted bans.
 * @returns The cause and the remedy if it cannot.
 */
export function storageProblemOf(
  { node, version, info }: NodeFacts,
  steps: readonly string[],
  wasAccepted = false,
): string | undefined {
  if (steps.length === 0) return undefined
  const address = nodeText(node)
  const remedy = `use Redis 7.0 or later, or Valkey. For Pub/Sub only, ${steps.join(' and ')}`
  if (info.has('dragonfly_version')) {
    return `upstream: ${address} is Dragonfly, which cannot run the gateway's Lua scripts: ${remedy}`
  }
  const [shortVersion, major] = /^(\d+)[\d.]{0,16}/.exec(version) ?? []
  if (Number(major) < LOWEST_MAJOR_VERSION) {
    return `upstream: ${address} is Redis ${shortVersion}, which cannot run the gateway's Lua scripts: ${remedy}`
  }
  const policy = evictingPolicyOf(info)
  if (policy !== undefined && !wasAccepted) {
    return `upstream: ${address} has maxmemory-policy ${policy}, which can evict shared gateway state: set noeviction or a volatile- policy`
  }
  return undefined
}
