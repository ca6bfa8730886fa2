import { setTimeout as wait } from 'node:timers/promises'
import type { Dice } from '../../support/model/dice.ts'
import type { GatewayProcess } from '../../support/topologies/gateway.ts'
import type { Actor } from '../actors.ts'
import { ISOLATION_MS, type HistoryFault } from '../follow/faults.ts'
import type { Roles } from '../follow/stage.ts'
import { now } from '../follow/trace.ts'
import type { Stage } from '../stage.ts'
import { isAgreed } from './checker.ts'
import { Members } from './members.ts'
import { scan, startListener, startWatcher, type Watcher } from './observers.ts'
import { PresenceTrace, ROOMS, SLACK_MS, type Census, type Disturbance } from './trace.ts'

/** After a fault, all watchers are held to the guarantees for at least this long before the next one. */
const CURRENT_MS = 300

/** The members, watchers and backend that take part in a history chaos run. */
export class PresenceRun {
  readonly trace = new PresenceTrace()
  readonly members: Members
  readonly #stage: Stage
  readonly #dice: Dice
  readonly #watchers: readonly Watcher[]
  readonly #listener: Actor

  constructor(stage: Stage, dice: Dice) {
    this.#stage = stage
    this.#dice = dice
    this.#listener = startListener(stage, this.trace)
    this.#watchers = stage.gateways.flatMap((_, gateway) =>
      ROOMS.map((room) => startWatcher(stage, this.trace, gateway, room)),
    )
    this.members = new Members(stage, this.trace, dice)
  }

  /** Notes a fault that is about to strike. */
  disturb({ impact, targets, effect = 'delay' }: HistoryFault, roles: Roles): void {
    if (impact === 'nothing' || targets?.length === 0) return
    const { gateways, upstream } = this.#stage
    const startedMs = now()
    const lossOr = upstream.kind === 'standalone' ? 'delay' : 'loss'
    const disturbance: Disturbance = {
      gateways: targets?.map((role) => gateways.indexOf(roles[role])) ?? [...gateways.keys()],
      kind: effect === 'failover' ? lossOr : effect,
      ...(effect === 'isolation' ? { isolatedUntilMs: startedMs + ISOLATION_MS } : {}),
      ...{ startedMs, endedMs: Infinity },
    }
    this.trace.disturbances.push(disturbance)
  }

  /** Notes a step of an operation. @returns The record, which the caller ends when the gateways are ready again. */
  disturbSome(kind: Disturbance['kind'], some: readonly GatewayProcess[]): Disturbance {
    const gateways = some.map((gateway) => this.#stage.gateways.indexOf(gateway))
    const disturbance = { gateways, kind, startedMs: now(), endedMs: Infinity }
    this.trace.disturbances.push(disturbance)
    return disturbance
  }

  /** Notes that all gateways are ready, lets the watchers catch up, and takes a census of each room. */
  async settle(): Promise<void> {
    const last = this.trace.disturbances.at(-1)
    if (last?.endedMs === Infinity) last.endedMs = now()
    await wait(SLACK_MS + CURRENT_MS)
    this.members.isResting = true
    this.trace.censuses.push(...(await Promise.all(ROOMS.map((room) => this.#census(room)))))
    this.members.isResting = false
  }

  async stop(): Promise<void> {
    this.trace.endedMs = now()
    this.members.stop()
    await Promise.all([this.#listener, ...this.#watchers].map((actor) => actor.stop()))
  }

  /** Repeats until all agree, since steps in flight and grace periods still change the room. */
  async #census(room: string): Promise<Census> {
    const deadlineMs = now() + SLACK_MS
    const watchers = this.#watchers.filter((watcher) => watcher.room === room)
    for (;;) {
      const startedMs = now()
      const scanned = await scan(this.#dice.pick(this.#stage.gateways), room).catch(() => undefined)
      const watched = watchers.map((watcher) => watcher.listing())
      const census = { room, startedMs, endedMs: now(), scanned, watched }
      if (isAgreed(census) || startedMs > deadlineMs) return census
      await wait(50)
    }
  }
}
