/** How long followers wait: in normal operation, and when the writing recorder dies. */
import { setTimeout as sleep } from 'node:timers/promises'
import { readMember } from '../../../server/history/upstream/members.ts'
import { itemsOf } from '../../../server/fleet/upstream/replies.ts'
import { textOf, waitUntil } from '../../../test/support/topologies/ask-node.ts'
import type { GatewayProcess } from '../../../test/support/topologies/gateway.ts'
import { median, percentile } from '../../statistics.ts'
import { scaled, type Report } from '../report.ts'
import { STATE, withFleet, type Fleet } from './fleet.ts'
import { Publisher } from './publisher.ts'
import { Receiver } from './receiver.ts'

const CHANNEL = 'bench:0'
const RULE = '--history bench:* count 10000'
const KILLS = 4
/** The follower is watched for this long after a kill. */
const WATCH_MS = 1_000

/** Times the same native publishes to a follower and to a plain subscriber of one gateway. */
export function addedLatency(scale: number): Promise<Report> {
  return withFleet(RULE, async ({ upstream, gateways: [, { port }] }) => {
    const publisher = await Publisher.open(upstream, [CHANNEL])
    const [follower, plain] = [await Receiver.open(port), await Receiver.open(port)]
    await follower.follow([CHANNEL])
    await plain.subscribe(CHANNEL)

    const measure = async (intervalMs: number, durationMs: number): Promise<Report[string]> => {
      const sentMs = new Map<number, number>()
      const delaysAt = (receiver: Receiver): number[] => {
        const delays: number[] = []
        receiver.onMessage = (number) =>
          delays.push(performance.now() - (sentMs.get(number) ?? NaN))
        return delays
      }
      const [ofFollower, ofPlain] = [delaysAt(follower), delaysAt(plain)]
      const signal = AbortSignal.timeout(scaled(durationMs, scale))
      await publisher.pace(intervalMs, signal, (number) => sentMs.set(number, performance.now()))
      for (const receiver of [follower, plain]) await receiver.reach(publisher.published - 1)
      const cells = [50, 99].flatMap((rank): [string, number][] => {
        const [own, base] = [percentile(ofFollower, rank), percentile(ofPlain, rank)]
        return [
          [`follower p${rank} ms`, own],
          [`plain p${rank} ms`, base],
          [`added p${rank} ms`, own - base],
        ]
      })
      return { ...Object.fromEntries(cells), messages: sentMs.size, xgaps: follower.xgaps }
    }

    // The first run compiles the code.
    await measure(1, 3_000)
    return { 'every 1 ms': await measure(1, 5_000), 'every 10 ms': await measure(10, 5_000) }
  })
}

/** Kills the writing recorder under one publish a millisecond, and takes the longest silence of a follower at the other gateway. */
export function stallAtKill(scale: number): Promise<Report> {
  return withFleet(RULE, async (fleet) => {
    const publisher = await Publisher.open(fleet.upstream, [CHANNEL])
    const stop = new AbortController()
    const publishing = publisher.pace(1, stop.signal)
    const stalls: number[] = []
    const faults = { missing: 0, disordered: 0, xgaps: 0 }
    try {
      while (stalls.length < scaled(KILLS, scale)) {
        const { writer, standby } = await settledRoles(fleet)
        const follower = await Receiver.open(standby.port)
        await follower.follow([CHANNEL])
        await follower.reach(publisher.published)
        const before = { received: follower.received, number: follower.lastNumber }
        let [longestMs, lastMs] = [0, performance.now()]
        follower.onMessage = () => {
          longestMs = Math.max(longestMs, performance.now() - lastMs)
          lastMs = performance.now()
        }
        await writer.kill('SIGKILL')
        await sleep(WATCH_MS)
        await follower.reach(publisher.published)
        follower.close()
        stalls.push(longestMs)
        faults.missing +=
          follower.lastNumber - before.number - (follower.received - before.received)
        faults.disordered += follower.disordered
        faults.xgaps += follower.xgaps
        await writer.start()
      }
    } finally {
      stop.abort()
      await publishing
    }
    const stall = { 'longest stall ms': Math.max(...stalls), 'median stall ms': median(stalls) }
    return { SIGKILL: { kills: stalls.length, ...stall, ...faults } }
  })
}

/** Waits until the only members are one writer and one standby. A killed gateway stays a member until its lease ends. */
async function settledRoles({
  upstream,
  gateways,
}: Fleet): Promise<Record<'writer' | 'standby', GatewayProcess>> {
  let writerName: string | undefined
  await waitUntil('one writer and one standby', async () => {
    const lines = itemsOf(await upstream.ask('HVALS', `${STATE}:members`))
    const members = lines.flatMap((line) => readMember(textOf(line).replace(/^\S+ \S+ /, '')) ?? [])
    const [writer, standby] = ['writing', 'standby'].map((state) =>
      members.find((one) => one.state === state),
    )
    writerName = writer?.name
    return members.length === 2 && writer !== undefined && standby !== undefined
  })
  const [first, second] = gateways
  return writerName === '0'
    ? { writer: first, standby: second }
    : { writer: second, standby: first }
}
