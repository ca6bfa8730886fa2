import { Dice } from '../../support/model/dice.ts'
import { waitUntil } from '../../support/topologies/ask-node.ts'
import { settled } from '../faults.ts'
import { checkPresence, type PresenceViolation } from '../presence/checker.ts'
import { PresenceRun } from '../presence/presence-run.ts'
import type { PresenceTrace } from '../presence/trace.ts'
import type { StageOptions } from '../stage.ts'
import { startActors } from './actors.ts'
import { check, type Violation } from './checker.ts'
import type { HistoryFault, Scene } from './faults.ts'
import { faultOf } from './mix.ts'
import { raceRevocation } from './revocations.ts'
import { RECOVERY_MS, startHistoryStage, steady, type Roles } from './stage.ts'
import { now, Trace } from './trace.ts'

/** The plan of a run. */
export interface HistoryChaosOptions extends Pick<StageOptions, 'topology' | 'program' | 'dist'> {
  readonly seed: number
  /** Names of faults and operations, in the order in which they strike. */
  readonly faults: readonly string[]
  /** The built program for `previous-release`. */
  readonly previous?: string | undefined
  /** Adds members and watchers, and some seconds to each round. */
  readonly hasPresence?: boolean
  /** Gets a line of progress after each fault. */
  readonly log?: (line: string) => void
}

/** The result of a run. */
export interface HistoryChaosReport {
  readonly trace: Trace
  readonly presence: PresenceTrace | undefined
  readonly violations: readonly (Violation | PresenceViolation)[]
  /** The reason why the run ended early, such as followers that never caught up. */
  readonly failure: unknown
  /** The upstream's product and version. */
  readonly version: string
  readonly gatewayLogs: readonly string[]
}

/** The last round, which gives the messages of the one before time to arrive. */
const CALM: HistoryFault = { impact: 'nothing', run: () => Promise.resolve() }

/** Injects one fault after another, each once all followers have recovered from the last, and checks what the clients saw. */
export async function historyChaos(options: HistoryChaosOptions): Promise<HistoryChaosReport> {
  const { topology, faults, seed, previous, log } = options
  const plan = faults.map((name) => ({ name, fault: faultOf(topology, name) }))
  const stage = await startHistoryStage(options)
  const trace = new Trace()
  try {
    const version = (await stage.upstream.servers.nodes[0]?.version()) ?? ''
    let roles = await steady(stage, 0)
    const actors = startActors({ stage, trace, dice: new Dice(seed) })
    const presence = options.hasPresence ? new PresenceRun(stage, new Dice(seed + 2)) : undefined
    const cast = { stage, trace, presence, previous, dice: new Dice(seed + 1) }
    let failure: unknown
    try {
      await caughtUp(trace, now())
      await presence?.settle()
      roles = await steady(stage, now())
      for (const [at, { name, fault }] of plan.entries()) {
        const startedMs = now()
        roles = await playRound(cast, roles, name, fault)
        log?.(`${at + 1} ${name}: ${Math.round(now() - startedMs)} ms`)
      }
      await playRound(cast, roles, 'none', CALM)
    } catch (error) {
      failure = error
    }
    const gatewayLogs = stage.gateways.map((gateway) => gateway.log)
    // An actor may be waiting for a process that a failed round has left suspended.
    await Promise.all([
      presence?.stop(),
      ...actors.map((actor) => actor.stop()),
      failure ? stage.stop() : undefined,
    ])
    const violations = [...check(trace), ...(presence ? checkPresence(presence.trace) : [])]
    return { trace, presence: presence?.trace, violations, failure, version, gatewayLogs }
  } finally {
    await stage.stop()
  }
}

/** @returns The roles after the recovery. */
async function playRound(
  cast: Omit<Scene, 'roles'>,
  roles: Roles,
  name: string,
  fault: HistoryFault,
): Promise<Roles> {
  const { stage, trace } = cast
  const round = {
    ...{ fault: name, impact: fault.impact, startedMs: now() },
    ...{ healedMs: Infinity, steadyMs: -Infinity, endedMs: Infinity },
  }
  trace.rounds.push(round)
  const victim = raceRevocation(cast)
  cast.presence?.disturb(fault, roles)
  await fault.run({ ...cast, roles })
  await settled(stage)
  round.healedMs = now()
  const next = await steady(stage, round.healedMs)
  const session = await victim
  const steadyMs = now()
  await Promise.all([caughtUp(trace, steadyMs), cast.presence?.settle()])
  session?.close()
  Object.assign(round, { steadyMs, endedMs: now() })
  // The roles may have changed while presence settled.
  return cast.presence ? steady(stage, steadyMs) : next
}

/** Waits until each follower has, on each channel, a message that was published since a time. */
function caughtUp(trace: Trace, sinceMs: number): Promise<void> {
  const isCurrent = (): boolean => {
    for (const { follower, channel, events } of trace.followed) {
      const last = events.findLast((event) => event.kind === 'message')
      const sentMs = (last && trace.find(channel, last.payload)?.sentMs) ?? 0
      if (sentMs < sinceMs) throw new Error(`${follower} is behind on ${channel}`)
    }
    return true
  }
  return waitUntil('all followers have caught up', isCurrent, RECOVERY_MS)
}
