import { setTimeout as wait } from 'node:timers/promises'
import { isDeepStrictEqual } from 'node:util'
import type { RespValue } from '../../../shared/protocol/resp/types.ts'
import { askNode, textOf, waitUntil } from '../../support/topologies/ask-node.ts'
import type { GatewayProcess, Setup } from '../../support/topologies/gateway.ts'
import { replaced, settled } from '../faults.ts'
import { publishAt, settle } from './actors.ts'
import type { Guarantee } from './checker.ts'
import { Connection } from './connection.ts'
import { HISTORY_FAULTS, isolate, REPLICATED, type HistoryFault, type Scene } from './faults.ts'
import { dataNode, NOTES, RECOVERY_MS, ROOMS, RULE_SETS, steady, withRules } from './stage.ts'
import { now, type Publish } from './trace.ts'

/** The time in which clients and `/readyz` have to show a change, on a busy machine. */
const NOTICE_MS = 10_000
/** The time in which rules that all gateways have take effect. */
const AGREEMENT_MS = 30_000
/** Longer than a gateway's membership in the history lasts without a check-in. */
const OUTAGE_MS = 4_000

/** Repeats a probe until it finds no problem, and records the last one as a violation if the time runs out. */
async function demand(
  { trace }: Scene,
  guarantee: Guarantee,
  patienceMs: number,
  probe: () => Promise<string | undefined> | string | undefined,
): Promise<void> {
  for (const deadlineMs = now() + patienceMs; ; await wait(200)) {
    const text = await Promise.resolve(probe()).catch(String)
    if (text === undefined) return
    if (now() < deadlineMs) continue
    trace.findings.push({ guarantee, atMs: now(), text })
    return
  }
}

/** @returns The first problem that a probe finds at any gateway. */
async function atEach(
  { stage }: Scene,
  probe: (gateway: GatewayProcess) => Promise<string | undefined>,
): Promise<string | undefined> {
  const problems = await Promise.all(stage.gateways.map(probe))
  const at = problems.findIndex((problem) => problem !== undefined)
  return at < 0 ? undefined : `g${at} ${problems[at]}`
}

/** Stops a gateway with SIGTERM, and starts it with a setup. It waits only for `/readyz`, as an orchestrator does. */
async function redeploy(
  { presence }: Scene,
  gateway: GatewayProcess,
  setup: Setup,
  whileDown?: () => Promise<void>,
): Promise<void> {
  const disturbance = presence?.disturbSome('exit', [gateway])
  await gateway.kill('SIGTERM')
  await whileDown?.()
  gateway.setup = setup
  await gateway.start()
  if (disturbance) disturbance.endedMs = now()
}

/** The payloads that a gateway returns for a channel. */
async function keptAt(gateway: GatewayProcess, channel: string): Promise<string[]> {
  const reply = await askNode(gateway, 'XREVRANGE', channel, '+', '-', 'COUNT', '1000')
  return (reply as [RespValue, RespValue[]][]).map(([, fields]) => textOf(fields[1]))
}

async function publishSome(
  { stage, trace }: Scene,
  channel: string,
  count: number,
): Promise<Publish[]> {
  const node = await dataNode(stage)
  const publishes: Publish[] = []
  while (publishes.length < count) publishes.push(await publishAt(node, trace, channel))
  return publishes
}

/** Stores messages in a room and in the notes. @returns A check that every gateway still returns them. */
async function keepSome(scene: Scene): Promise<() => Promise<void>> {
  const publishes = [
    ...(await publishSome(scene, ROOMS[0], 5)),
    ...(await publishSome(scene, NOTES, 5)),
  ]
  const check = (): Promise<void> =>
    demand(scene, 'kept messages survive', NOTICE_MS, () =>
      atEach(scene, async (gateway) => {
        const kept = [...(await keptAt(gateway, ROOMS[0])), ...(await keptAt(gateway, NOTES))]
        const lost = publishes.filter(({ payload }) => !kept.includes(payload))
        return lost.length > 0 ? `lacks ${lost.length} of ${publishes.length} messages` : undefined
      }),
    )
  await check()
  return check
}

/** Checks that the limit of a rule set applies to new messages at every gateway. */
function demandRules(scene: Scene, { noteCount }: RuleSet, patienceMs: number): Promise<void> {
  return demand(scene, 'rules change by agreement', patienceMs, async () => {
    await publishSome(scene, NOTES, 1)
    return atEach(scene, async (gateway) => {
      const { length } = await keptAt(gateway, NOTES)
      return length === noteCount ? undefined : `keeps ${length} notes instead of ${noteCount}`
    })
  })
}

type RuleSet = (typeof RULE_SETS)[number]

/** The rule set that the gateways have, and the other one. */
function ruleSets({ roles: { spare } }: Scene): readonly [RuleSet, RuleSet] {
  const [first, second] = RULE_SETS
  const hasFirst = isDeepStrictEqual(spare.setup, withRules(spare.setup, first.rules))
  return hasFirst ? [first, second] : [second, first]
}

/** Fails over while a backend publishes at the old master, until that closes the connection or, in a cluster, has handed over. */
async function manualFailover(scene: Scene): Promise<void> {
  const { stage, trace, dice } = scene
  const backend = await Connection.open({ port: (await dataNode(stage)).port })
  let lastMs = now()
  const publishing = (async () => {
    for (; backend.isOpen; await wait(100)) {
      const publish = trace.publish(
        { publisher: 'a backend at the old master', sender: undefined },
        dice.pick(ROOMS),
        '',
      )
      settle(publish, await backend.ask('PUBLISH', publish.channel, publish.payload))
      if (publish.outcome === 'accepted') lastMs = publish.sentMs
    }
  })()
  try {
    await HISTORY_FAULTS['failover']?.run(scene)
    await settled(stage)
    if (stage.upstream.kind === 'cluster') await steady(stage, now())
    else await waitUntil('the old master closes the connection', () => !backend.isOpen, RECOVERY_MS)
  } finally {
    backend.close()
    await publishing
  }
  if (stage.upstream.kind === 'cluster') return
  // Gateways need a moment to see the demotion. The checker reports the losses if no gap comes.
  const hasLastGap = (): boolean =>
    trace.followed.every(({ events }) =>
      events.some(({ kind, atMs }) => kind === 'gap' && atMs > lastMs),
    )
  await waitUntil('a gap after the last publish', hasLastGap, NOTICE_MS).catch(() => {})
}

/** Users join while the master is suspended and leave after the takeover. The old master then runs their queued joins. */
async function pausedMasterReturns(scene: Scene): Promise<void> {
  const { stage, presence } = scene
  const master = await dataNode(stage)
  // A gateway has one write in flight, so other members rest to let the joins be that one.
  if (presence) presence.members.isResting = true
  await wait(700)
  master.pause()
  try {
    const takeover = replaced(stage, master).then(() =>
      demand(scene, 'gateways follow a takeover', NOTICE_MS, () =>
        atEach(scene, async (gateway) => {
          const { isReady, body } = await gateway.readiness()
          return isReady ? undefined : `answers /readyz with ${body}`
        }),
      ),
    )
    await (presence?.members.passThrough(takeover) ?? takeover)
    // Their leaves reach the watchers first.
    await wait(500)
  } finally {
    master.resume()
    if (presence) presence.members.isResting = false
  }
}

/** One gateway gets smaller rules. All lose the upstream, and that one returns first. */
async function canary(scene: Scene): Promise<void> {
  const { stage, dice, presence } = scene
  const [current] = ruleSets(scene)
  const gateway = dice.pick(stage.gateways)
  const { setup } = gateway
  await publishSome(scene, NOTES, current.noteCount)
  const checkKept = await keepSome(scene)
  await redeploy(scene, gateway, withRules(setup, ['room:* count 2 sender yes']))
  await steady(stage, now())
  const disturbance = presence?.disturbSome('delay', stage.gateways)
  const headStart = isolate(stage, gateway, wait(OUTAGE_MS)).then(() => wait(2_000))
  const others = stage.gateways.filter((other) => other !== gateway)
  await Promise.all(others.map((other) => isolate(stage, other, headStart)))
  await steady(stage, now())
  if (disturbance) disturbance.endedMs = now()
  await checkKept()
  await demandRules(scene, current, NOTICE_MS)
  await redeploy(scene, gateway, setup)
}

async function ruleChange(scene: Scene): Promise<void> {
  const [, next] = ruleSets(scene)
  const checkKept = await keepSome(scene)
  for (const gateway of scene.stage.gateways)
    await redeploy(scene, gateway, withRules(gateway.setup, next.rules))
  await checkKept()
  await publishSome(scene, NOTES, next.noteCount)
  await demandRules(scene, next, AGREEMENT_MS)
}

/** Keeps the history's master above `maxmemory` until a second after all have noticed. */
async function fullUpstream(scene: Scene): Promise<void> {
  const { stage, trace } = scene
  const guarantee = 'paused recording is reported'
  const node = await dataNode(stage)
  const stillReady = (): Promise<string | undefined> =>
    atEach(scene, async (gateway) =>
      (await gateway.readiness()).isReady ? 'answers /readyz with 200' : undefined,
    )
  const sinceMs = now()
  const unaware = (): string | undefined => {
    const one = trace.followed.find(
      ({ follower }) => (trace.interruptedMs.get(follower) ?? 0) < sinceMs,
    )
    return one && `${one.follower} got no gap, error or close`
  }
  await node.ask('CONFIG', 'SET', 'maxmemory', '1')
  try {
    await Promise.all(
      [stillReady, unaware].map((probe) => demand(scene, guarantee, NOTICE_MS, probe)),
    )
    await wait(1_000)
    await demand(scene, guarantee, 0, stillReady)
  } finally {
    await node.ask('CONFIG', 'SET', 'maxmemory', '0')
  }
}

async function rollingRestart(scene: Scene): Promise<void> {
  const { stage, dice } = scene
  const revokeAt = async (gateway: GatewayProcess): Promise<undefined> => {
    await askNode(gateway, 'TOKEN', 'REVOKE', 'SUB', `unused${gateway.port}-${Math.round(now())}`)
  }
  // A process that was killed left no tombstone. Each gateway that knew it waits until its lease ends.
  await waitUntil(
    'a revocation is confirmed at every gateway',
    () => Promise.all(stage.gateways.map(revokeAt)).then(() => true),
    RECOVERY_MS,
  )
  for (const gateway of stage.gateways) {
    const other = dice.pick(stage.gateways.filter((one) => one !== gateway))
    const probe = () =>
      gateway.exitCode === 0
        ? revokeAt(other).catch(
            (error) => `after the stop of g${stage.gateways.indexOf(gateway)}: ${error}`,
          )
        : `SIGTERM gave the exit code ${gateway.exitCode}`
    await redeploy(scene, gateway, gateway.setup, () =>
      demand(scene, 'a clean stop blocks no revocation', 0, probe),
    )
  }
}

/** Rolls one gateway back for some seconds, and upgrades it again. */
async function previousRelease(scene: Scene): Promise<void> {
  const { stage, dice, previous, presence } = scene
  if (previous === undefined) throw new Error('previous-release needs --previous FOLDER')
  const gateway = dice.pick(stage.gateways)
  const { setup } = gateway
  await redeploy(scene, gateway, { ...setup, dist: previous })
  // Its watchers are held to the guarantees, and counted, before the upgrade.
  await Promise.all([steady(stage, now()), presence?.settle()])
  await redeploy(scene, gateway, setup)
}

/** Planned operations by name. Those without targets note the gateways that each of their steps disturbs. */
export const OPERATIONS: Readonly<Record<string, HistoryFault>> = {
  'manual-failover': {
    impact: 'recording',
    topologies: REPLICATED,
    slowOn: ['sentinel'],
    effect: 'failover',
    run: manualFailover,
  },
  'paused-master-returns': {
    impact: 'recording',
    topologies: REPLICATED,
    slowOn: ['sentinel'],
    effect: 'failover',
    run: pausedMasterReturns,
  },
  canary: { impact: 'recording', targets: [], run: canary },
  'rule-change': { impact: 'connections', targets: [], run: ruleChange },
  'full-upstream': { impact: 'recording', run: fullUpstream },
  'rolling-restart': { impact: 'connections', targets: [], run: rollingRestart },
  'previous-release': { impact: 'connections', targets: [], run: previousRelease },
}
