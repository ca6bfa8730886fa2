import { setTimeout as sleep } from 'node:timers/promises'
import { Redis } from 'ioredis'
import { Dice } from '../../support/dice.ts'
import { waitUntil } from '../../support/topologies/ask-node.ts'
import { StreamingBackend } from './backend.ts'
import { check, type Published, type Violation } from './checker.ts'
import { publishAndLeave } from './leavers.ts'
import { HOOKED_CHANNEL, PLAIN_CHANNEL, Publisher } from './publisher.ts'
import { FAULTS, startStage, type OnEnd, type Site } from './stage.ts'

const TICK_MS = 20

/** Rounds that are added at most while no reply has been lost, which takes a stalled machine. */
const MAX_EXTRA_ROUNDS = 5

export interface PublishChaosOptions {
  readonly seed: number
  readonly gateways: number
  readonly clients: number
  /** Messages per second of all clients together. */
  readonly rate: number
  /** Streams of the backend at each gateway, with up to 25 messages a second each. */
  readonly streams: number
  /** Names of {@link FAULTS}. Each round injects all of them. */
  readonly faults: readonly string[]
  readonly rounds: number
  /** The mean time between faults. */
  readonly restMs: number
  /** The length of the hook's outages. */
  readonly outageMs: number
  /** The folder of the built server. */
  readonly dist?: string | undefined
  readonly tell?: (text: string) => void
}

export interface PublishReport {
  readonly published: readonly Published[]
  readonly arrived: number
  /** Messages whose senders left during the hook's call. */
  readonly left: number
  readonly faults: number
  /** Attempts to send a message that the subscriber already had, and so lost replies. */
  readonly repeats: number
  /** The same for batches of `respcast/backend`. */
  readonly repeatedBatches: number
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
  const { upstream, hook, sites, url } = await startStage(
    options.gateways,
    options.dist,
    ownDice(),
    onEnd,
  )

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
  await subscriber.subscribe(PLAIN_CHANNEL, HOOKED_CHANNEL)

  let repeats = 0
  const sending = (payload: string): void => void (repeats += Number(known.has(payload)))
  const publishers: Publisher[] = []
  while (publishers.length < clients) {
    const token = await (sites[0] as Site).gateway.mint(`user${publishers.length}`)
    const publisher = new Publisher(url, token, publishers.length, ownDice(), sending)
    onEnd(() => publisher.client.close())
    publishers.push(publisher)
  }
  const isOnline = (): boolean => publishers.every(({ client }) => client.state.status === 'online')
  await waitUntil('all clients are online', isOnline, 60_000)

  const urls = sites.map(({ front }) => `http://127.0.0.1:${front.port}`)
  const backends = urls.map((own, at) => {
    const streams = Array.from(
      { length: options.streams },
      (_, each) => clients + at * options.streams + each,
    )
    return new StreamingBackend([own, ...urls], streams, ownDice(), (payload) => known.has(payload))
  })
  const repeatedBatches = (): number =>
    backends.reduce((sum, each) => sum + each.repeatedBatches, 0)

  const pending: Promise<void>[] = []
  const turns = ownDice()
  // By ticks, not by the clock: a busy machine gets less load instead of a backlog.
  const load = setInterval(() => {
    for (let due = (rate * TICK_MS) / 1000; turns.unit() < due; due--) {
      pending.push(turns.pick(publishers).publish())
    }
    pending.push(...backends.map((backend) => backend.tick()))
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
    rounds + (repeats === 0 || repeatedBatches() === 0 ? MAX_EXTRA_ROUNDS : 0)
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
  const published = [...publishers, ...backends].flatMap((publisher) => publisher.published)
  return {
    published,
    arrived: arrived.length,
    left: stored.length,
    faults,
    repeats,
    repeatedBatches: repeatedBatches(),
    violations: check(published, arrived, stored),
  }
}
