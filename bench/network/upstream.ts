import { join } from 'node:path'
import { createClient } from '@redis/client'
import { io } from 'socket.io-client'
import { freePort } from '../../test/support/network/free-port.ts'
import { waitUntil } from '../../test/support/topologies/ask-node.ts'
import { cpuSeconds } from '../../test/support/topologies/cpu-time.ts'
import { startCallers } from '../backend/callers.ts'
import { startSocketIo } from '../servers.ts'
import { markdownTable, medianAndRange } from '../table.ts'
import { benchToken } from '../tokens.ts'
import { backendOf, gatewaysOf, infoOf, withFleet, type Fleet, type StartServer } from './fleet.ts'
import type { Build } from './products.ts'

const CALLERS = 200
const BYTES = 200
const CHANNELS = Array.from({ length: CALLERS }, (_, at) => `news:${at}`)

/** More than the default `count` of each channel's history, so that each measured message also removes one. */
const WARM_UP_MESSAGES = 110 * CALLERS

const COLUMNS = ['Valkey, µs', 'Its commands', 'Both servers, µs', 'Ids evicted', 'Messages/s']

interface Load {
  /** The settings of `caller.mjs`. */
  readonly settings: object
  /** Counts the ids that were evicted so far. Undefined if messages have none. */
  readonly evicted?: (() => Promise<number>) | undefined
  /** Waits until the history has all messages so far. */
  readonly recorded?: (() => Promise<void>) | undefined
}

interface Setup {
  readonly labels: readonly [publisher: string, servers: string]
  readonly start: StartServer
  /** Subscribes to every channel at the second server. */
  prepare(fleet: Fleet, onMessage: () => void): Promise<Load>
}

function respcast({ name, root }: Build, kind: 'PUBLISH' | 'library', hasHistory: boolean): Setup {
  const publisher = kind === 'library' ? '`respcast/backend`' : 'node-redis, `PUBLISH` to Valkey'
  return {
    labels: [hasHistory ? `${publisher}, with history` : publisher, name],
    start: gatewaysOf(root, hasHistory ? ['history news:*'] : []),
    async prepare({ valkey, servers: [first, second], onEnd }, onMessage) {
      if (hasHistory)
        await waitUntil(
          'two recorders',
          async () => (await infoOf(first, 'history_recorders')) === 2,
        )
      const subscriber = createClient({
        socket: { host: '127.0.0.1', port: second.port, reconnectStrategy: false },
      })
      await subscriber.on('error', console.error).connect()
      onEnd(() => subscriber.isOpen && subscriber.destroy())
      await subscriber.subscribe(CHANNELS, onMessage, true)

      const backend = await backendOf(root, first)
      const recorded = async (): Promise<void> => {
        const marker = `news:${crypto.randomUUID()}`
        await backend.publish(marker, 'end')
        await waitUntil(
          'the history has the last message',
          async () => (await backend.history(marker)).messages.length > 0,
        )
      }
      const library = join(root, 'dist/server/backend.js')
      return {
        settings: { kind, library, port: valkey.port, url: `http://127.0.0.1:${first.httpPort}` },
        evicted: kind === 'library' ? () => infoOf(first, 'publish_ids_evicted') : undefined,
        recorded: hasHistory ? recorded : undefined,
      }
    },
  }
}

const SOCKET_IO: Setup = {
  labels: ['`socket.io-client`, with the Redis Streams adapter', 'Socket.IO'],
  start: async (redisPort) => startSocketIo(await freePort(), { hasRecovery: true, redisPort }),
  async prepare({ valkey, servers, onEnd }, onMessage) {
    await waitUntil(
      'two readers of the stream',
      async () => (await infoOf(valkey, 'blocked_clients')) === 2,
    )
    const [url, otherUrl] = servers.map(({ port }) => `http://127.0.0.1:${port}/rooms`)
    const token = benchToken()
    const subscriber = io(otherUrl, { transports: ['websocket'], auth: { token } })
    onEnd(() => subscriber.close())
    subscriber.on('message', onMessage)
    await Promise.all(CHANNELS.map((name) => subscriber.emitWithAck('subscribe', name)))
    return { settings: { kind: 'Socket.IO', url, token } }
  },
}

/** Measures the cost of a message to a saturated fleet. @returns A Markdown table. */
export async function upstreamTable(
  builds: readonly Build[],
  runs: number,
  seconds: number,
): Promise<string> {
  const groups = (['PUBLISH', 'library'] as const).flatMap((kind) =>
    [false, true].map((hasHistory) => builds.map((build) => respcast(build, kind, hasHistory))),
  )
  const rows: string[][] = []
  for (const setups of [...groups, [SOCKET_IO]]) {
    const samples = await withMeters(setups, (meters) => alternate(meters, runs, seconds))
    rows.push(...setups.map(({ labels }, at) => [...labels, ...cellsOf(samples[at])]))
  }
  return markdownTable([`${CALLERS} callers, for each message`, 'Two servers', ...COLUMNS], rows)
}

function cellsOf(samples: readonly number[][]): string[] {
  return COLUMNS.map((_, at) =>
    medianAndRange(
      samples.map((each) => each[at]),
      3,
    ),
  )
}

/** A running fleet with its callers. */
interface Meter {
  /** Publishes for so many seconds. @returns The values of {@link COLUMNS}. */
  round(seconds: number): Promise<number[]>
  /** Reports whether history and ids are being evicted. */
  isWarm(): Promise<boolean>
}

function withMeters<Result>(
  [first, ...others]: readonly Setup[],
  work: (meters: readonly Meter[]) => Promise<Result>,
): Promise<Result> {
  if (first === undefined) return work([])
  return withFleet(first.start, async (fleet) => {
    const meter = await meterOf(first, fleet)
    return withMeters(others, (meters) => work([meter, ...meters]))
  })
}

/** The machine's speed drifts, so fleets alternate run by run. @returns The runs of each. */
async function alternate(meters: readonly Meter[], runs: number, seconds: number) {
  const roundOfEach = async (): Promise<number[][]> => {
    const results: number[][] = []
    for (const meter of meters) results.push(await meter.round(seconds))
    return results
  }
  const isWarm = async (): Promise<boolean> =>
    (await Promise.all(meters.map((meter) => meter.isWarm()))).every(Boolean)
  let warmUps = 0
  for (; !(await isWarm()); warmUps++) {
    if (warmUps * seconds > 60) throw new Error('the id store is not full after a minute')
    await roundOfEach()
  }
  // Ids leave by age, so the first evictions have the low rate of the cold start.
  while (warmUps-- > 0) await roundOfEach()
  const rounds: number[][][] = []
  while (rounds.length < runs) rounds.push(await roundOfEach())
  return meters.map((_, at) => rounds.map((results) => results[at]))
}

async function meterOf(setup: Setup, fleet: Fleet): Promise<Meter> {
  const { valkey, servers, onEnd } = fleet
  const counts = { published: 0, arrived: 0 }
  const { settings, evicted, recorded } = await setup.prepare(fleet, () => counts.arrived++)
  const callers = await startCallers({ ...settings, callers: CALLERS, bytes: BYTES })
  onEnd(() => callers.stop())
  const totals = async (): Promise<number[]> => [
    cpuSeconds(valkey.pid) * 1e6,
    await infoOf(valkey, 'total_commands_processed'),
    servers.reduce((sum, { pid }) => sum + cpuSeconds(pid) * 1e6, 0),
    (await evicted?.()) ?? 0,
  ]

  /** It lasts until the backlog is gone, so that no cost escapes. */
  async function round(length: number): Promise<number[]> {
    const [before, startMs] = [await totals(), performance.now()]
    const count = await callers.publishFor(length)
    counts.published += count
    await waitUntil('all messages', () => counts.arrived === counts.published).catch(() => {
      throw new Error(
        `${setup.labels.join(', ')}: ${counts.arrived} of ${counts.published} messages arrived`,
      )
    })
    await recorded?.()
    const rate = (count * 1000) / (performance.now() - startMs)
    return [...(await totals()).map((total, at) => (total - before[at]) / count), rate]
  }

  const isWarm = async (): Promise<boolean> =>
    counts.published >= WARM_UP_MESSAGES && (await evicted?.()) !== 0
  return { round, isWarm }
}
