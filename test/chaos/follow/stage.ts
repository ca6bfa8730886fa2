import { readMember, type Member } from '../../../server/history/upstream/members.ts'
import { historyNames } from '../../../server/history/upstream/names.ts'
import { keySlot } from '../../../server/foundation/base/key-slot.ts'
import type { RespValue } from '../../../shared/protocol/resp/types.ts'
import { textOf, waitUntil } from '../../support/topologies/ask-node.ts'
import type { GatewayProcess, Setup } from '../../support/topologies/gateway.ts'
import type { Node } from '../../support/topologies/node.ts'
import { GRACE_MS, LEASE_MS as UPSTREAM_LEASE_MS } from '../presence/trace.ts'
import { startStage, type Stage, type StageOptions } from '../stage.ts'

/** The keys and shard channels of the history under test. */
export const NAMES = historyNames('default')
/** Followed channels. In a cluster of three masters, they belong to different ones. */
export const ROOMS = ['room:1', 'room:2', 'room:3'] as const
/** A channel with more kept bytes than a socket's buffers hold. */
export const VAULT = 'vault:1'
/** A channel whose rule operations change. */
export const NOTES = 'notes:1'
/** The name and password of a user without a token. */
export const BACKEND = ['backend', 'chaos-password'] as const

/** The lease of a membership in the history, which gives the time of its last check-in. */
const LEASE_MS = 3_000
/** The longest wait for a recovery, on a busy machine. */
export const RECOVERY_MS = 60_000

/** The gateways by their part in the recording. */
export type Roles = Readonly<Record<'writer' | 'standby' | 'spare', GatewayProcess>>

/** The two sets of rules between which a run changes. They have the same globs, so a change begins no epoch. */
export const RULE_SETS = [ruleSet(2_000, 5), ruleSet(1_500, 8)] as const

function ruleSet(roomCount: number, noteCount: number) {
  const rules = [
    `room:* count ${roomCount} age 3600 sender yes`,
    'vault:* count 128 age 3600 bytes 16mb',
    `notes:* count ${noteCount} age 3600`,
  ]
  return { rules, noteCount }
}

/** A gateway's setup with other history rules. They end its command line. */
export function withRules({ dist, directives }: Setup, rules: readonly string[]): Setup {
  const others = directives.slice(0, directives.indexOf('--history'))
  return {
    dist,
    directives: [...others, ...rules.flatMap((rule) => ['--history', ...rule.split(' ')])],
  }
}

/** Starts an upstream and three gateways whose limits no follower of a run exceeds. */
export function startHistoryStage(
  options: Pick<StageOptions, 'topology' | 'program' | 'dist'>,
): Promise<Stage> {
  return startStage({
    ...options,
    gateways: 3,
    outputLimitKb: 32_768,
    acl: `user default on nopass &* +@all\nuser ${BACKEND[0]} on >${BACKEND[1]} &* +@all\n`,
    directives: [
      `--presence lobby:* --presence-grace ${GRACE_MS / 1_000} --notify-events members`,
      `--upstream-lease ${UPSTREAM_LEASE_MS / 1_000}`,
      '--drain-grace-seconds 0 --drain-seconds 0',
      ...RULE_SETS[0].rules.map((rule) => `--history ${rule}`),
    ].flatMap((line) => line.split(' ')),
  })
}

/** The master that stores the history. */
export async function dataNode({ upstream }: Stage): Promise<Node> {
  if (upstream.kind === 'standalone') return upstream.servers.node
  if (upstream.kind === 'sentinel') return upstream.servers.master()
  return upstream.servers.ownerOf(keySlot(NAMES.state))
}

/** The gateways that have checked in since a time, as they describe themselves. */
export async function membersSince(stage: Stage, sinceMs: number): Promise<Member[]> {
  const node = await dataNode(stage)
  const lines = (await node.ask('HVALS', `${NAMES.state}:members`)) as readonly RespValue[]
  return lines.flatMap((line) => {
    const [, endsMs, record = ''] = /^(\d+) \S+ (.*)$/s.exec(textOf(line)) ?? []
    return Number(endsMs) - LEASE_MS >= sinceMs ? (readMember(record) ?? []) : []
  })
}

/** Waits until all gateways are ready and exactly two record, by check-ins since a time. */
export async function steady(stage: Stage, sinceMs: number): Promise<Roles> {
  let members: Member[] = []
  await waitUntil(
    'three ready gateways, of which two record',
    async () => {
      members = await membersSince(stage, sinceMs)
      const states = members.flatMap(({ state }) => state ?? [])
      if (members.length !== 3 || states.length !== 2 || states.includes('joining')) return false
      const answers = await Promise.all(stage.gateways.map((gateway) => gateway.readiness()))
      const unready = answers.find(({ isReady }) => !isReady)
      if (unready) throw new Error(unready.body)
      return true
    },
    RECOVERY_MS,
  )
  const rank = ({ state }: Member): number => ['writing', 'standby', undefined].indexOf(state)
  const [writer, standby, spare] = members
    .toSorted((a, b) => rank(a) - rank(b))
    .map(({ name }) => stage.gateways[Number(name.slice(1))])
  if (!writer || !standby || !spare) throw new Error('a member is none of the gateways')
  return { writer, standby, spare }
}
