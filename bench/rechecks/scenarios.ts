import { readFileSync } from 'node:fs'
import { setTimeout as sleep } from 'node:timers/promises'
import { ranMs } from '../../test/chaos/soak/processor.ts'
import type { BenchServer } from '../servers.ts'
import { median } from '../statistics.ts'
import { times, type Line } from '../volume/line.ts'
import type { Fleet } from './fleet.ts'

export interface Sizes {
  readonly sessions: number
  readonly records: number
  /** For each cost. */
  readonly calls: number
  /** Of each stall. */
  readonly seconds: number
}

export type Report = Record<string, number>

const SIGN_OUTS_PER_SECOND = 50

/** An overloaded gateway runs this often, which keeps its lease. */
const [STOPPED_MS, RUNNING_MS] = [3_000, 100]

const channelsOf = (user: string, count: number): string[] =>
  Array.from({ length: count }, (_, at) => `doc:${user}:${at}`)

async function openPage(fleet: Fleet, gateway: BenchServer, user: string): Promise<Line> {
  const channels = channelsOf(user, 10)
  const line = fleet.connect(gateway)
  await line.ask('HELLO', '3', 'AUTH', 'jwt', await fleet.backend.token(user, { channels }))
  line.send('SUBSCRIBE', ...channels)
  await line.ask('PING')
  return line
}

/** The processor time of the busy gateway for each call, in µs. An equal number of calls warms it up. */
async function costUs(
  { busy }: Fleet,
  calls: number,
  call: (at: number) => Promise<unknown>,
): Promise<number> {
  await times(calls, 1, call)
  const startMs = ranMs(busy.pid)
  await times(calls, 1, (at) => call(calls + at))
  return ((ranMs(busy.pid) - startMs) * 1000) / calls
}

/** The cost of a user's and a channel's recheck to a gateway whose sessions neither concerns. */
export async function recheckCosts(fleet: Fleet, { sessions, calls }: Sizes): Promise<Report> {
  const { backend, busy } = fleet
  await times(sessions, 100, (at) => openPage(fleet, busy, `user-${at}`))
  return {
    'recheck, µs': await costUs(fleet, calls, (at) => backend.recheck(`other-${at}`)),
    'recheckChannel, µs': await costUs(fleet, calls, (at) => backend.recheckChannel(`doc:x:${at}`)),
  }
}

/** The cost of logins with tokens that precede all records, and that of a new gateway's start. */
export async function recordCosts(fleet: Fleet, { records, calls }: Sizes): Promise<Report> {
  const { backend, busy, called } = fleet
  const claims = { respcast_settle: true }
  const tokensOf = (count: number): Promise<string[]> =>
    Promise.all(
      Array.from({ length: 20 }, (_, at) =>
        backend.token('ann', { channels: channelsOf(`ann-${at}`, count), claims }),
      ),
    )
  const [small, large] = [await tokensOf(10), await tokensOf(250)]
  const line = fleet.connect(busy)
  const loginUs = (tokens: readonly string[], count: number): Promise<number> =>
    costUs(fleet, count, (at) => line.ask('AUTH', 'jwt', tokens[at % tokens.length] ?? ''))
  const logins = async (state: string): Promise<Report> => ({
    [`login with 10 channels, ${state}, µs`]: await loginUs(small, 20 * calls),
    [`login with 250 channels, ${state}, µs`]: await loginUs(large, calls),
  })
  const join = async (state: string): Promise<Report> => {
    const startMs = performance.now()
    const gateway = await fleet.addGateway()
    const seconds = (performance.now() - startMs) / 1000
    const status = readFileSync(`/proc/${gateway.pid}/status`, 'latin1')
    await fleet
      .connect(gateway)
      .ask('SHUTDOWN')
      .catch(() => undefined)
    return {
      [`start of a new gateway, ${state}, s`]: seconds,
      [`its peak memory, ${state}, MB`]: Number(/VmHWM:\s*(\d+)/.exec(status)?.[1]) / 1024,
    }
  }
  const without = { ...(await logins('no records')), ...(await join('no records')) }
  let next = 0
  await times(200, 200, async () => {
    const admin = fleet.connect(called)
    while (next < records) {
      const at = next++
      const target = [`SUB gone-${at}`, `CHANNEL doc:y:${at}`, `CHANNEL doc:z FOR SUB gone-${at}`]
      const purpose = at % 3 === 2 ? '' : ' PURPOSE RECHECK'
      const words = `${target[at % 3]} BEFORE NOW${purpose} WAIT ALL 60000`
      await admin.ask('TOKEN', 'REVOKE', ...words.split(' '))
    }
  })
  return { ...without, ...(await logins('all records')), ...(await join('all records')) }
}

/** The time from a `signOut` until its page on the healthy gateway is closed, while the other one is stalled. */
export async function stalledSignOuts(
  fleet: Fleet,
  { seconds }: Sizes,
  stall: 'overloaded' | 'crashed',
): Promise<Report> {
  const { backend, busy, called } = fleet
  const users = Array.from({ length: seconds * SIGN_OUTS_PER_SECOND }, (_, at) => `${stall}-${at}`)
  const pages: Line[] = []
  for (const user of users) pages.push(await openPage(fleet, called, user))
  const state = { isOver: false }
  const stalling = (async () => {
    if (stall === 'crashed') return busy.stop()
    while (!state.isOver) {
      process.kill(busy.pid, 'SIGSTOP')
      await sleep(STOPPED_MS)
      process.kill(busy.pid, 'SIGCONT')
      await sleep(RUNNING_MS)
    }
  })()
  let failures = 0
  const waitsMs = await Promise.all(
    users.map(async (user, at) => {
      await sleep((at * 1000) / SIGN_OUTS_PER_SECOND)
      const startMs = performance.now()
      const call = backend.signOut(user).catch(() => failures++)
      await Promise.race([pages[at]?.closed, call])
      const waitMs = performance.now() - startMs
      await call
      return waitMs
    }),
  )
  state.isOver = true
  await stalling
  return {
    [`page closed, other gateway ${stall}, median, ms`]: median(waitsMs),
    [`page closed, other gateway ${stall}, worst, ms`]: Math.max(...waitsMs),
    [`failed calls, other gateway ${stall}`]: failures,
  }
}
