import { setTimeout as wait } from 'node:timers/promises'
import { keySlot } from '../../../server/foundation/base/key-slot.ts'
import type { RespValue } from '../../../shared/protocol/resp/types.ts'
import { textOf, waitUntil } from '../../support/topologies/ask-node.ts'
import type { GatewayProcess } from '../../support/topologies/gateway.ts'
import type { Node } from '../../support/topologies/node.ts'
import type { TcpProxy } from '../../support/topologies/tcp-proxy.ts'
import { EVERYWHERE, FAULTS, replaced, type Fault } from '../faults.ts'
import type { PresenceRun } from '../presence/presence-run.ts'
import { LAPSE_MS, type Disturbance } from '../presence/trace.ts'
import type { Stage } from '../stage.ts'
import type { Cast } from './actors.ts'
import { revokeStalledReplay } from './revocations.ts'
import { dataNode, membersSince, NAMES, RECOVERY_MS, type Roles } from './stage.ts'
import { now, type Impact } from './trace.ts'

/** The state in which a fault strikes. */
export interface Scene extends Cast {
  readonly roles: Roles
  readonly presence: PresenceRun | undefined
  /** The built program of the previous release. */
  readonly previous: string | undefined
}

/** A failure that is over when its promise settles. */
export interface HistoryFault {
  readonly impact: Impact
  /** All by default. */
  readonly topologies?: Fault['topologies']
  /** The topologies on which it takes so long that a mixed run draws it less often. */
  readonly slowOn?: Fault['topologies']
  /** The gateways that it disturbs; all by default. */
  readonly targets?: Targets
  /** What it means for presence; `delay` by default. A `failover` is a `loss` where there is a replica. */
  readonly effect?: Disturbance['kind'] | 'failover'
  run(scene: Scene): Promise<unknown>
}

type Targets = readonly (keyof Roles)[]

/** Long enough for an isolated gateway's members to lapse. */
export const ISOLATION_MS = LAPSE_MS + 500

const RECORDERS: Targets = ['writer', 'standby']
export const REPLICATED = ['sentinel', 'cluster'] as const

/** Ends gateways with a signal, and starts them again. */
function restart(signal: NodeJS.Signals, targets: Targets): HistoryFault {
  return {
    impact: targets === RECORDERS ? 'recording' : 'connections',
    targets,
    effect: 'exit',
    run: async ({ roles }) => {
      await Promise.all(targets.map((role) => roles[role].kill(signal)))
      await Promise.all(targets.map((role) => roles[role].start(true)))
    },
  }
}

/** Lets a fault of gateways last a moment, or until their leases have lapsed and the spare records. */
async function outlast(
  { stage, dice, roles }: Scene,
  targets: Targets,
  isLong: boolean,
): Promise<void> {
  if (!isLong || targets.includes('spare')) return wait(100 + dice.below(900))
  const [sinceMs, spare] = [now(), `g${stage.gateways.indexOf(roles.spare)}`]
  const isRecording = async (): Promise<boolean> =>
    (await membersSince(stage, sinceMs)).some(
      ({ name, state }) => name === spare && (state === 'standby' || state === 'writing'),
    )
  await waitUntil('the spare gateway records', isRecording, RECOVERY_MS)
}

/** Suspends gateways with SIGSTOP. */
function suspend(targets: Targets, isLong: boolean): HistoryFault {
  return {
    impact: targets === RECORDERS && isLong ? 'recording' : 'connections',
    targets,
    run: async (scene) => {
      for (const role of targets) scene.roles[role].pause()
      try {
        await outlast(scene, targets, isLong)
      } finally {
        for (const role of targets) scene.roles[role].resume()
      }
    },
  }
}

function proxyOf(stage: Stage, gateway: GatewayProcess): TcpProxy {
  return stage.proxies[stage.gateways.indexOf(gateway)] as TcpProxy
}

/** Breaks the links of gateways, after losing one direction's traffic for a while if they are to fall silent. */
function cut(targets: Targets, isSilent: boolean): HistoryFault {
  return {
    impact: targets === RECORDERS ? 'recording' : 'connections',
    topologies: ['standalone'],
    targets,
    run: async (scene) => {
      const { stage, roles, dice } = scene
      const proxies = targets.map((role) => proxyOf(stage, roles[role]))
      if (isSilent) {
        for (const proxy of proxies) proxy.hold(dice.pick(['up', 'down']))
        await outlast(scene, targets, dice.oneIn(2))
      }
      for (const proxy of proxies) proxy.cutAll()
      for (const proxy of proxies) proxy.release()
    },
  }
}

/** Keeps a gateway from the upstream until a promise resolves: by losing what it sends, or else by suspending it. */
export async function isolate(
  stage: Stage,
  gateway: GatewayProcess,
  until: Promise<unknown>,
): Promise<void> {
  const proxy = stage.proxies[stage.gateways.indexOf(gateway)]
  if (proxy) proxy.hold('up')
  else gateway.pause()
  await until
  proxy?.cutAll()
  if (proxy) proxy.release()
  else gateway.resume()
}

/** One of the delivery faults, aimed at the history's master or at another one. */
function atMaster(name: string, which: 'data' | 'other' = 'data'): HistoryFault {
  const fault = FAULTS[name] as Fault
  return {
    impact: 'recording',
    topologies: which === 'data' ? fault.topologies : ['cluster'],
    run: async (scene) => {
      const { stage, dice } = scene
      const target = await (which === 'data' ? dataNode(stage) : otherMaster(scene))
      const flood = (): Promise<void> => Promise.resolve()
      await fault.run({ stage, dice, target, flood, shardChannels: [], longMs: 0, round: 1 })
    },
  }
}

async function otherMaster({ stage, dice }: Scene): Promise<Node> {
  const { upstream } = stage
  if (upstream.kind !== 'cluster') throw new Error('only a cluster has several masters')
  const owner = await dataNode(stage)
  return dice.pick((await upstream.servers.masters()).filter((node) => node !== owner))
}

function command(impact: Impact, ...args: string[]): HistoryFault {
  return { impact, run: async ({ stage }) => (await dataNode(stage)).ask(...args) }
}

/** Promotes a replica that lacks the newest recorded messages. */
async function loseTail({ stage }: Scene): Promise<void> {
  let master = await dataNode(stage)
  let replicas: RespValue[][] = []
  // A failover that an earlier pause set off may still be in progress.
  const hasReplica = async (): Promise<boolean> => {
    master = await dataNode(stage)
    const role = (await master.ask('ROLE')) as [RespValue, RespValue, RespValue[][]]
    replicas = textOf(role[0]) === 'master' ? role[2] : []
    return replicas.length > 0
  }
  await waitUntil('a master with a replica', hasReplica, RECOVERY_MS)
  const replica = stage.upstream.servers.nodes.find(
    ({ port }) => `${port}` === textOf(replicas[0]?.[1]),
  )
  if (replica === undefined) throw new Error('the master has no replica')
  const head = async (): Promise<number> =>
    Number(textOf(await master.ask('HGET', NAMES.state, 'head')))
  await waitUntil('the replica is in sync', async () =>
    textOf(await replica.ask('INFO', 'replication')).includes('master_link_status:up'),
  )
  replica.pause()
  try {
    await master.ask('CLIENT', 'KILL', 'TYPE', 'replica')
    const replicated = await head()
    await waitUntil('a tail that the replica lacks', async () => (await head()) >= replicated + 10)
    await master.kill()
  } finally {
    replica.resume()
  }
  await replaced(stage, master)
  await master.start()
}

async function moveSlot(scene: Scene): Promise<void> {
  const { upstream } = scene.stage
  if (upstream.kind !== 'cluster') throw new Error('only a cluster has slots')
  await upstream.servers.moveSlot(keySlot(NAMES.state), await otherMaster(scene))
}

/** All faults by name. */
export const HISTORY_FAULTS: Readonly<Record<string, HistoryFault>> = {
  'kill-writer': restart('SIGKILL', ['writer']),
  'kill-standby': restart('SIGKILL', ['standby']),
  'kill-spare': restart('SIGKILL', ['spare']),
  'kill-recorders': restart('SIGKILL', RECORDERS),
  'restart-writer': restart('SIGTERM', ['writer']),
  'restart-standby': restart('SIGTERM', ['standby']),
  'restart-spare': restart('SIGTERM', ['spare']),
  'restart-recorders': restart('SIGTERM', RECORDERS),
  'stop-writer': suspend(['writer'], false),
  'stop-writer-long': suspend(['writer'], true),
  'stop-standby': suspend(['standby'], false),
  'stop-spare': suspend(['spare'], false),
  'stop-recorders': suspend(RECORDERS, false),
  'stop-recorders-long': suspend(RECORDERS, true),
  'cut-writer': cut(['writer'], false),
  'cut-spare': cut(['spare'], false),
  'cut-recorders': cut(RECORDERS, false),
  'silence-writer': cut(['writer'], true),
  'silence-standby': cut(['standby'], true),
  'silence-recorders': cut(RECORDERS, true),
  'isolate-spare': {
    impact: 'connections',
    targets: ['spare'],
    effect: 'isolation',
    slowOn: EVERYWHERE,
    run: ({ stage, roles }) => isolate(stage, roles.spare, wait(ISOLATION_MS)),
  },
  'client-kill': atMaster('kill-subscribers'),
  'script-flush': command('nothing', 'SCRIPT', 'FLUSH'),
  flushall: { ...command('recording', 'FLUSHALL'), effect: 'loss' },
  'kill-upstream': { ...atMaster('kill'), effect: 'loss' },
  'pause-upstream': { ...atMaster('pause'), effect: 'failover' },
  failover: { ...atMaster('failover'), effect: 'failover', slowOn: ['sentinel'] },
  'kill-other-master': atMaster('kill', 'other'),
  'lose-tail': { impact: 'recording', topologies: REPLICATED, effect: 'loss', run: loseTail },
  'move-slot': { impact: 'recording', topologies: ['cluster'], run: moveSlot },
  'revoke-replay': { impact: 'nothing', run: revokeStalledReplay },
}
