import { monitorEventLoopDelay } from 'node:perf_hooks'
import { nowMs, sleep, spread } from '../measure/figures.ts'
import { isLive, type Bed } from './bed.ts'

/** Results by their labels. */
export type Report = Record<string, number | string>

/** The application's counts since its `reset`. */
interface Counts {
  readonly queries: number
  readonly peakQueued: number
  readonly requests: number
  readonly shed: number
  /** The latencies of its own query. One that still waits counts with its age. */
  readonly ownMs: readonly number[]
}

type Seconds<Name extends string> = Readonly<Record<`${Name}Seconds`, number>>

const totalsOf = ({ queries, peakQueued, requests, shed }: Counts): Report => ({
  'peak queued queries': peakQueued,
  'total queries': queries,
  'token requests': requests,
  '503 responses': shed,
})

/** Polls until no subscription waits. @returns The seconds since `startMs`, or a text if the time runs out. */
async function secondsUntilNone(
  countWaiting: () => number,
  startMs: number,
  patienceSeconds: number,
): Promise<number | string> {
  while (countWaiting() > 0) {
    if (nowMs() - startMs > patienceSeconds * 1000)
      return `over ${patienceSeconds}: ${countWaiting()} still wait`
    await sleep(100)
  }
  return Math.round((nowMs() - startMs) / 100) / 10
}

/** Pages navigate before, during and after a slow phase. Queries and requests count from its start until all are live. */
export async function slowDatabase(
  { pages, stops, closes, ask }: Bed,
  options: Seconds<'slow' | 'delay' | 'navigate' | 'patience'>,
): Promise<Report> {
  const navigateMs = options.navigateSeconds * 1000
  const notLive = () =>
    pages.flatMap(({ subscriptions }) => subscriptions.filter((each) => !isLive(each)))
  let waiting = new Set<unknown>()
  const timers = pages.map((page, at) => {
    function navigate(): void {
      const last = page.subscriptions.at(-1)
      // Leaving a channel that waited at the recovery would hide how long it takes.
      if (isLive(last) || !waiting.has(last)) page.navigate()
      timers[at] = setTimeout(navigate, navigateMs)
    }
    return setTimeout(navigate, (navigateMs * at) / pages.length)
  })
  const heaps: string[] = []
  async function measureHeapAfter(waitMs: number): Promise<void> {
    await sleep(waitMs)
    heaps.push((await ask<number>('heapMb')).toFixed(1))
  }
  const stalls = monitorEventLoopDelay()
  stalls.enable()
  try {
    await ask('reset')
    await measureHeapAfter(2 * navigateMs)
    const before = await ask<Counts>('counts')
    await ask('delay', options.delaySeconds)
    await ask('reset')
    for (let half = 0; half < 2; half++) await measureHeapAfter((options.slowSeconds * 1000) / 2)
    const slow = await ask<Counts>('counts')

    await ask('delay', 0)
    waiting = new Set(notLive())
    const seconds = await secondsUntilNone(
      () => notLive().filter((each) => waiting.has(each) || stops.has(each)).length,
      nowMs(),
      options.patienceSeconds,
    )
    const total = await ask<Counts>('counts')
    await measureHeapAfter(2 * navigateMs)
    return {
      'live subscriptions that stopped': stops.size,
      'connection failures': [...closes].map((entry) => entry.join(': ')).join(', ') || 0,
      'subscriptions waiting at the recovery': waiting.size,
      'seconds until all are live': seconds,
      'heap before / middle / end / recovered, MB': heaps.join(' / '),
      'queries in the slow phase': slow.queries,
      ...totalsOf(total),
      'own query before': spread(before.ownMs),
      'own query in the slow phase': spread(total.ownMs.slice(0, slow.ownMs.length)),
      'longest stall of the pages, ms': Math.round(stalls.max / 1e6),
    }
  } finally {
    stalls.disable()
    for (const timer of timers) clearTimeout(timer)
  }
}

/** Rechecks every user at once, on a database that stays slow. The recheck itself stops each subscription once. */
export async function recheckAll(
  { pages, stops, ask }: Bed,
  options: Seconds<'delay' | 'watch' | 'patience'>,
): Promise<Report> {
  const all = pages.flatMap(({ subscriptions }) => subscriptions)
  const users = pages.map(({ user }) => user)
  const countWaiting = () => all.filter((each) => !(stops.has(each) && isLive(each))).length
  await ask('delay', options.delaySeconds)
  await ask('reset')
  const startMs = nowMs()
  await ask('recheck', users)
  const seconds = await secondsUntilNone(countWaiting, startMs, options.patienceSeconds)
  const live = await ask<Counts>('counts')
  await sleep(Math.max(0, startMs + options.watchSeconds * 1000 - nowMs()))
  const total = await ask<Counts>('counts')
  return {
    'seconds until all are live': seconds,
    'queries until then': live.queries,
    'own query until then': spread(total.ownMs.slice(0, live.ownMs.length)),
    'seconds watched': Math.round((nowMs() - startMs) / 1000),
    'subscriptions that stopped again': all.filter((each) => stops.get(each) > 1).length,
    'subscriptions waiting at the end': countWaiting(),
    ...totalsOf(total),
    'own query throughout': spread(total.ownMs),
  }
}

const numbers = (count: number): number[] => Array.from({ length: count }, (_, at) => at)

/** Opens pages all at once, and waits until their subscriptions are live. */
async function openAll(
  { open, ask }: Bed,
  pages: readonly (readonly [user: string, names: string[]])[],
  patienceSeconds: number,
): Promise<{ seconds: number | string } & Counts> {
  await ask('reset')
  const startMs = nowMs()
  const all = pages.flatMap((page) => open(...page))
  const countWaiting = () => all.filter((each) => !isLive(each)).length
  const seconds = await secondsUntilNone(countWaiting, startMs, patienceSeconds)
  return { seconds, ...(await ask<Counts>('counts')) }
}

/** The callbacks of some organizations hang. Ten pages of another open before their first timeout, and ten more after it. */
export async function hungTenant(
  bed: Bed,
  options: Seconds<'delay' | 'patience'> & { readonly pages: number; readonly tenants: number },
): Promise<Report> {
  await bed.ask('serviceDelay', options.delaySeconds)
  for (const org of numbers(options.tenants).map((at) => `hung${at}`))
    for (const at of numbers(options.pages)) bed.open(`${org}-${at}`, [`org:${org}`])
  const report: Report = {}
  for (const [label, waitMs] of Object.entries({ early: 1000, later: 6000 })) {
    await sleep(waitMs)
    const pages = numbers(10).map((at): [string, string[]] => [`${label}${at}`, ['org:well']])
    const { seconds, shed } = await openAll(bed, pages, options.patienceSeconds)
    report[`seconds until the ${label} pages are live`] = seconds
    report[`503 responses to the ${label} pages`] = shed
  }
  return report
}

/** Pages with five channels open at once, as the first traffic of the process. The service is slow, but never queues. */
export async function healthyService(
  bed: Bed,
  options: Seconds<'delay' | 'patience'> & { readonly pages: number },
): Promise<Report> {
  await bed.ask('serviceDelay', options.delaySeconds)
  const pages = numbers(options.pages).map((at): [string, string[]] => [
    `u${at}`,
    numbers(5).map((id) => `org:${at}:doc:${id}`),
  ])
  const { seconds, requests, shed } = await openAll(bed, pages, options.patienceSeconds)
  return {
    'seconds until all are live': seconds,
    'token requests': requests,
    '503 responses': shed,
  }
}
