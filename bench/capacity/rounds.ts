import { setTimeout as sleep } from 'node:timers/promises'
import type { Meter, Usage } from './meter.ts'

/** What a million pages do in a second. */
export const TARGET = {
  pages: 1_000_000,
  gateways: 40,
  messages: 20_000,
  loads: 1_700,
  rechecks: 50,
} as const

const LOW_RATE = 100

/** The rows that the sizing is computed from. */
export const ROWS = {
  busy: 'Saturated: data primary, % of a core',
  gateways: 'The mix: gateways, % of a core',
  pageBytes: 'Upstream memory: an open page, bytes',
  idBytes: 'Upstream memory: an id, bytes',
  messageBytes: 'Upstream memory: a kept message, bytes',
} as const

/** Values by the label of their row. */
export type Results = Record<string, number>

/** The share of {@link TARGET} that runs. */
export interface Workload {
  readonly rates: { readonly messages: number; readonly loads: number; readonly rechecks: number }
  readonly pages: number
  readonly maxIds: number
  /** Of each load. It is also the age of the history. */
  readonly seconds: number
}

export type Round = (meter: Meter, workload: Workload) => Promise<Results>

const percent = (microseconds: number, { seconds }: Usage): number =>
  microseconds / seconds / 10_000

/** Opens the pages, fills the id store, and warms the code up. */
export const prepare: Round = async (meter, { rates, pages, maxIds, seconds }) => {
  const bytesOf = async (count: number, work: () => Promise<void>): Promise<number> => {
    const before = await meter.usedBytes()
    await work()
    return ((await meter.usedBytes()) - before) / count
  }
  const { messages } = rates
  const results = {
    [ROWS.pageBytes]: await bytesOf(pages, () => meter.run({ loads: 250 }, pages / 250)),
    [ROWS.idBytes]: await bytesOf(maxIds, () => meter.run({ ids: messages }, maxIds / messages)),
    [ROWS.messageBytes]: await bytesOf(messages * (seconds - 1), () =>
      meter.run({ messages }, seconds - 1),
    ),
  }
  await meter.run(rates, seconds)
  await meter.settle(seconds)
  return results
}

/** All kinds of work at once, at a saturated primary. The first half lets messages begin to expire. */
const busy: Round = (meter, { rates, seconds }) =>
  meter.whileBusy(async () => {
    await meter.run(rates, seconds)
    const usage = await meter.measure(() => meter.run(rates, seconds))
    return {
      [ROWS.busy]: percent(usage.primaries[0], usage),
      'Saturated: median latency, ms': usage.p50,
    }
  })

/** The same at a primary with time to spare, and the latency of lower loads. */
const mix: Round = async (meter, { rates, seconds }) => {
  await meter.run(rates, seconds)
  const all = await meter.measure(() => meter.run(rates, seconds))
  const alone = await meter.measure(() => meter.run({ messages: rates.messages }, seconds))
  await meter.settle(seconds)
  const low = await meter.measure(() => meter.run({ messages: LOW_RATE }, seconds))
  const shares = all.primaries.map((used) => percent(used, all))
  return {
    ...rowsOf('The mix', '% of a core', shares),
    [ROWS.gateways]: percent(all.gateways, all),
    'The mix: median latency, ms': all.p50,
    'The mix: p99 latency, ms': all.p99,
    'Only its messages: median latency, ms': alone.p50,
    [`${LOW_RATE} messages/s: median latency, ms`]: low.p50,
    [`${LOW_RATE} messages/s: p99 latency, ms`]: low.p99,
  }
}

/** What each kind of work adds to an idle fleet's CPU time, at a saturated data primary. */
const kinds: Round = (meter, { rates: { messages, loads }, seconds }) =>
  meter.whileBusy(async () => {
    await meter.settle(seconds)
    const idle = await meter.measure(() => sleep(3_000))
    const costOf = async (rate: number, work: () => Promise<unknown>): Promise<number[]> => {
      const usage = await meter.measure(work)
      const idleShare = usage.seconds / idle.seconds
      const count = rate * seconds
      return usage.primaries.map((used, at) => (used - idle.primaries[at] * idleShare) / count)
    }
    const id = await costOf(messages, () => meter.run({ ids: messages }, seconds))
    const recorded = await costOf(messages, () => meter.run({ messages }, seconds))
    const costs = {
      'A publish with an id': id,
      'Recording it': recorded.map((cost, at) => cost - id[at]),
      'Its expiry': await costOf(messages, () => meter.settle(seconds)),
      'A page load': await costOf(loads, () =>
        meter.run({ loads }, seconds).then(() => meter.settle()),
      ),
      'A recheck': await costOf(TARGET.rechecks, () =>
        meter.run({ rechecks: TARGET.rechecks }, seconds),
      ),
    }
    const rows = Object.entries(costs).map(([kind, used]) => rowsOf(kind, 'µs', used))
    return Object.assign({}, ...rows)
  })

export const ROUNDS: Readonly<Record<string, Round>> = { busy, mix, kinds }

function rowsOf(label: string, unit: string, values: readonly number[]): Results {
  const names = ['data', 'second', 'third']
  return Object.fromEntries(
    values.map((value, at) => [`${label}: ${names[at]} primary, ${unit}`, value]),
  )
}
