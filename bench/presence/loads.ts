import { setTimeout as sleep } from 'node:timers/promises'
import { itemsOf } from '../../server/fleet/upstream/replies.ts'
import { askNode, textOf, waitUntil } from '../../test/support/topologies/ask-node.ts'
import { cpuSeconds } from '../../test/support/topologies/cpu-time.ts'
import { scaled, type Report } from '../history/report.ts'
import { memoryOf } from '../history/server.ts'
import { paceLoad, type LoadResult } from '../load.ts'
import type { BenchServer } from '../servers.ts'
import { median } from '../statistics.ts'
import { countAt, fill, newUsers, untilCount, visit } from './members.ts'
import { ROOM, RULE, Servers } from './servers.ts'
import { infoOf, scriptsDuring } from './upstream.ts'

const HOLDERS = '{respcast:default:data}:presence:holders'
const LOGIN_ROUNDS = 5

/** One gateway's traffic with its upstream: with no members, and with 10,000 that stay connected. Commands include those in scripts. */
export function idleTraffic(scale: number): Promise<Report> {
  const [count, seconds] = [scaled(10_000, scale), scaled(4, scale)]
  return Servers.during(async (servers) => {
    const upstream = await servers.valkey()
    const gateway = await servers.respcast(RULE, upstream)
    const traffic = async (members: number): Promise<Report[string]> => {
      await untilCount(gateway, members)
      await askNode(upstream, 'CONFIG', 'RESETSTAT')
      await sleep(seconds * 1_000)
      const stat = await infoOf(upstream, 'stats')
      return {
        'commands/s': stat('total_commands_processed') / seconds,
        'bytes in/s': stat('total_net_input_bytes') / seconds,
        'bytes out/s': stat('total_net_output_bytes') / seconds,
      }
    }
    const empty = await traffic(0)
    const load = paceLoad('respcast ws', gateway, newUsers(count))
    try {
      await load.run(0)
      return { '0 members': empty, [`${count} members`]: await traffic(count) }
    } finally {
      load.stop()
    }
  })
}

/** 100,000 members in one room of a standalone server. They connect in waves, and stay through their grace period. */
export function largeRoom(scale: number): Promise<Report> {
  return Servers.during(async (servers) => {
    const server = await servers.respcast(RULE)
    return { standalone: await filled(server, scaled(100_000, scale)) }
  })
}

/** The same room in an upstream, and its removal by another gateway after the first is killed. */
export function removal(scale: number): Promise<Report> {
  const count = scaled(100_000, scale)
  return Servers.during(async (servers) => {
    const upstream = await servers.valkey()
    const directives = [...RULE, 'upstream-lease 5']
    const doomed = await servers.respcast(directives, upstream)
    const survivor = await servers.respcast(directives, upstream)
    const usedBytes = async () => (await infoOf(upstream, 'memory'))('used_memory')
    const emptyBytes = await usedBytes()
    const room = await filled(doomed, count)
    const memberBytes = ((await usedBytes()) - emptyBytes) / count

    // The next renewal shortens the lease, which includes the grace period. Running grace periods keep their length.
    for (const one of [doomed, survivor]) await askNode(one, 'CONFIG', 'SET', 'presence-grace', '0')
    const leaseEnd = async (rank: string): Promise<number> =>
      Number(
        textOf(itemsOf(await askNode(upstream, 'ZRANGE', HOLDERS, rank, rank, 'WITHSCORES'))[1]),
      )
    await waitUntil('short leases', async () => (await leaseEnd('-1')) <= Date.now() + 5_000)
    await servers.kill(doomed)
    // By then the survivor has renewed its lease, so the earliest is the other's.
    await sleep(2_000)
    const lapsedMs = await leaseEnd('0')
    if ((await countAt(survivor)) !== count) throw new Error('members left before the lease ended')
    let removedMs = 0
    const scripts = await scriptsDuring(upstream, async () => {
      await untilCount(survivor, 0)
      removedMs = Date.now()
    })
    return {
      'with an upstream': { ...room, 'upstream bytes a member': memberBytes },
      removal: { 's after the lease': (removedMs - lapsedMs) / 1_000, ...scripts },
    }
  })
}

async function filled(server: BenchServer, members: number): Promise<Report[string]> {
  const waves = await fill(server, members)
  const startMs = performance.now()
  const scanned = new Set<string>()
  let cursor = '0'
  do {
    const page = await askNode(server, 'PRESENCE', 'SCAN', ROOM, cursor, 'COUNT', '500')
    const [next, items] = itemsOf(page)
    for (const [at, user] of itemsOf(items).entries()) if (at % 2 === 0) scanned.add(textOf(user))
    cursor = textOf(next)
  } while (cursor !== '0')
  return {
    'members scanned': scanned.size,
    'scan ms': performance.now() - startMs,
    'median wave, joins per CPU s': median(waves.map(perCpuSecond)),
    'last wave': perCpuSecond(waves.at(-1) as LoadResult),
    ...memoryOf(server),
  }
}

function perCpuSecond({ subs, connect_cpu_s }: LoadResult): number {
  return subs / connect_cpu_s
}

/** Logins of new users who subscribe, without and with a presence rule. Two servers take turns, after a round that warms them up. */
export function loginRate(scale: number, hasUpstream: boolean): Promise<Report> {
  const count = scaled(5_000, scale)
  return Servers.during(async (servers) => {
    const start = async (directives: readonly string[]) => {
      const upstream = hasUpstream ? await servers.valkey() : undefined
      const server = await servers.respcast(directives, upstream)
      return { upstream, server, results: [] as LoadResult[], upstreamCpu: [] as number[] }
    }
    const [plain, ruled] = [await start([]), await start(RULE)]
    for (let round = 0; round <= LOGIN_ROUNDS; round++) {
      for (const { server, upstream, results, upstreamCpu } of [plain, ruled]) {
        const cpu = (): number => (upstream ? cpuSeconds(upstream.pid) : 0)
        const startCpu = cpu()
        const result = visit(server, count)
        // Closing the connections is no part of the next logins.
        await sleep(scaled(200, scale))
        if (round === 0) continue
        results.push(result)
        upstreamCpu.push(cpu() - startCpu)
      }
    }
    await untilCount(ruled.server, count * (LOGIN_ROUNDS + 1))
    const rowOf = ({ results, upstreamCpu }: typeof plain): Report[string] => ({
      'per CPU s': median(results.map(perCpuSecond)),
      'per s': median(results.map(({ subs, connect_s }) => subs / connect_s)),
      ...(hasUpstream ? { 'upstream µs a login': (median(upstreamCpu) * 1e6) / count } : {}),
    })
    const ratios = ruled.results.map(
      (result, at) => perCpuSecond(result) / perCpuSecond(plain.results[at] as LoadResult),
    )
    return {
      'without a rule': rowOf(plain),
      'with a rule': { ...rowOf(ruled), 'paired ratio per CPU s': median(ratios) },
    }
  })
}
