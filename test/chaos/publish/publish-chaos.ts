import { setTimeout as sleep } from 'node:timers/promises'
import { Redis } from 'ioredis'
import { MAX_BATCH_MESSAGES } from '../../../shared/protocol/retry-window.ts'
import { Dice } from '../../support/model/dice.ts'
import { waitUntil } from '../../support/topologies/ask-node.ts'
import { StreamingBackend } from './backend.ts'
import { check, type Published, type Violation } from './checker.ts'
import { publishAndLeave } from './leavers.ts'
import {
  HISTORY_CHANNEL,
  HOOKED_CHANNEL,
  PLAIN_CHANNEL,
  Publisher,
  type Route,
} from './publisher.ts'
import { FAULTS, startStage, type OnEnd, type Site, type StageOptions } from './stage.ts'
import { Wire } from './wire.ts'

const TICK_MS = 20

/** The mean pause between two bursts of a page or backend. */
const TICKS_PER_BURST = 25

/** Rounds that are added at most while the faults have missed a case. */
const MAX_EXTRA_ROUNDS = 5

export interface PublishChaosOptions extends StageOptions {
  readonly seed: number
  readonly clients: number
  /** Messages per second of all clients together. */
  readonly rate: number
  /** Further pages, which publish bursts over a link with a delay. */
  readonly bursters: number
  /** The most messages of their bursts; at least 20. */
  readonly burst: number
  /** Streams of the backend at each gateway, with up to 25 messages a second each. */
  readonly streams: number
  /** Names of {@link FAULTS}. Each round injects all of them. */
  readonly faults: readonly string[]
  readonly rounds: number
  /** The mean time between faults. */
  readonly restMs: number
  /** The length of the hook's outages. */
  readonly outageMs: number
  readonly tell?: (text: string) => void
}

/** A run that is short enough for a test. */
export const SHORT_RUN: PublishChaosOptions = {
  ...{ gateways: 3, clients: 45, rate: 200, bursters: 9, burst: 150, streams: 10 },
  ...{ seed: 1, faults: Object.keys(FAULTS), rounds: 1, restMs: 400, outageMs: 1000 },
}

export interface PublishReport {
  readonly published: readonly Published[]
  readonly arrived: number
  /** Messages whose senders left during the hook's call. */
  readonly left: number
  readonly faults: number
  readonly wire: Wire
  /** The cases that the run should have exercised, but did not. */
  readonly missed: readonly string[]
  readonly violations: readonly Violation[]
}

/** Publishes from pages with `retry` and from backends through gateways under faults, and checks what a subscriber at the upstream receives. */
export async function publishChaos(options: PublishChaosOptions): Promise<PublishReport> {
  const stops: (() => unknown)[] = []
  try {
    return await run(options, (stop) => stops.push(stop))
  } finally {
    for (const stop of stops.toReversed()) await stop()
  }
}

async function run(options: PublishChaosOptions, onEnd: OnEnd): Promise<PublishReport> {
  const { seed, clients, rate, rounds, restMs, outageMs, tell = () => {} } = options
  const dice = new Dice(seed)
  const ownDice = (): Dice => new Dice(dice.below(2 ** 31))
  const { upstream, hook, sites, url } = await startStage(options, ownDice(), onEnd)

  const subscriber = new Redis({
    host: upstream.host,
    port: upstream.port,
    retryStrategy: () => null,
  })
  onEnd(() => subscriber.disconnect())
  const arrived: string[] = []
  const known = new Set<string>()
  subscriber.on('message', (_channel: string, payload: string) => {
    arrived.push(payload)
    known.add(payload)
  })
  await subscriber.subscribe(PLAIN_CHANNEL, HOOKED_CHANNEL, HISTORY_CHANNEL)

  const wire = new Wire((payload) => known.has(payload))
  let numbers = 0
  const openPages = async (count: number, routes: readonly Route[]): Promise<Publisher[]> => {
    const opened: Publisher[] = []
    while (opened.length < count) {
      const token = await (sites[0] as Site).gateway.mint(`user${numbers}`)
      const publisher = new Publisher(routes, token, numbers++, ownDice(), wire)
      onEnd(() => publisher.client.close())
      opened.push(publisher)
    }
    return opened
  }
  const publishers = await openPages(clients, [{ url }])
  const bursters = await openPages(
    options.bursters,
    sites.map(({ route }) => route),
  )
  const pages = [...publishers, ...bursters]
  const isOnline = (): boolean => pages.every(({ client }) => client.state.status === 'online')
  await waitUntil('all clients are online', isOnline, 60_000)

  const apis = sites.map(({ front, route }) => ({
    ...route,
    url: `http://127.0.0.1:${front.port}`,
  }))
  const backends = apis.map(
    (own) =>
      new StreamingBackend([own, ...apis], options.streams, () => numbers++, ownDice(), wire),
  )

  const pending: Promise<void>[] = []
  const turns = ownDice()
  // By ticks, not by the clock: a busy machine gets less load instead of a backlog.
  const load = setInterval(() => {
    for (let due = (rate * TICK_MS) / 1000; turns.unit() < due; due--) {
      pending.push(turns.pick(publishers).publish())
    }
    pending.push(...backends.map((backend) => backend.tick()))
    for (const sender of [...bursters, ...backends]) {
      if (turns.oneIn(TICKS_PER_BURST)) pending.push(sender.burst(options.burst))
    }
  }, TICK_MS)
  onEnd(() => clearInterval(load))

  const stored: string[] = []
  /** Between faults, because a gateway that is killed delivers nothing. */
  const leave = async ({ gateway }: Site): Promise<void> => {
    const payloads = await publishAndLeave(gateway, hook, stored.length)
    stored.push(...payloads)
    // The checker reports those that are missing.
    await waitUntil('they arrive', () => payloads.every((one) => known.has(one)), 5_000).catch(
      () => {},
    )
  }

  let faults = 0
  const roundsDue = (): number =>
    rounds + (missedCases(wire, options).length > 0 ? MAX_EXTRA_ROUNDS : 0)
  for (let round = 0; round < roundsDue(); round++) {
    for (const name of options.faults) {
      const fault = FAULTS[name]
      if (fault === undefined) throw new Error(`unknown fault '${name}'`)
      await sleep(dice.below(2 * restMs))
      // A gateway that has just restarted may have no clients.
      const busy = sites.filter(({ front }) => front.connectionCount > 0)
      const site = dice.pick(busy.length > 0 ? busy : sites)
      tell(`${name} at gateway ${sites.indexOf(site)}, with ${site.front.connectionCount} clients`)
      await leave(site)
      // After a failover, a backend stays with the other gateway.
      backends[sites.indexOf(site)]?.restart()
      // Every fault should meet full pipelines and batches.
      pending.push(...[...bursters, ...backends].map((sender) => sender.burst(options.burst)))
      await fault(site, dice, { upstream, hook, outageMs })
      faults++
    }
  }
  clearInterval(load)
  // The last bad messages look like an outage unless others pass.
  const settled = Promise.all(pending)
  while (!(await Promise.race([settled, sleep(1_000)]))) for (const site of sites) await leave(site)
  // Its reply follows every message that has been published.
  await subscriber.ping()
  const published = [...pages, ...backends].flatMap((publisher) => publisher.published)
  return {
    published,
    arrived: arrived.length,
    left: stored.length,
    faults,
    wire,
    missed: missedCases(wire, options),
    violations: check(published, arrived, stored),
  }
}

function missedCases(wire: Wire, { releasedDist }: StageOptions): string[] {
  const cases = {
    'a repeated message': wire.repeats > 0,
    'a repeated batch': wire.repeatedBatches > 0,
    'a full batch': wire.batches.includes(MAX_BATCH_MESSAGES),
    'a pipeline of 20 messages': wire.depths.current.includes(20),
    'an error within a pipeline': wire.errorsInPipelines.size > 0,
    'a cut pipeline': wire.cutPipelines > 0,
    'a retry at the other build': releasedDist === undefined || wire.moved > 0,
  }
  return Object.entries(cases).flatMap(([name, hasOccurred]) => (hasOccurred ? [] : [name]))
}
