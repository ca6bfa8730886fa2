import { markdownTable, medianAndRange } from '../table.ts'
import type { Trial } from './generator.ts'
import type { Load } from './loads.ts'
import type { Result } from './measure.ts'

type Column = readonly [head: string, read: (result: Result) => number | undefined]

const atCapacity = ({ trials, capacity }: Result): Trial | undefined =>
  trials.findLast(({ rate }) => rate === capacity)

const perCpuSecond = (trial?: Trial): number | undefined =>
  trial && trial.deliveries / trial.seconds / trial.cpu

const CAPACITY: readonly Column[] = [
  ['Capacity', ({ capacity }) => capacity],
  ['Deliveries per CPU second there', (result) => perCpuSecond(atCapacity(result))],
  ['Generator there, cores', (result) => atCapacity(result)?.generatorBusy],
  ['Accepted at 3 × capacity', ({ overload }) => overload && overload.published / overload.seconds],
  ['Delay there, ms', ({ overload }) => overload?.delayP99Ms],
]

/** A Markdown table with one row for each server, from the results of all runs. */
export function formatResults(load: Load, results: readonly Result[]): string {
  const columns = [
    ...(load.searchFrom ? CAPACITY : []),
    ...load.rates.flatMap((rate, at): Column[] => [
      [`p99 at ${rate}/s, ms`, ({ fixed }) => fixed[at]?.p99Ms],
      ['Cores', ({ fixed }) => fixed[at]?.cpu],
    ]),
  ]
  const rows = [...new Set(results.map(({ name }) => name))].map((name) => {
    const runs = results.filter((result) => result.name === name)
    return [
      name,
      ...columns.map(([, read]) => medianAndRange(runs.flatMap((run) => read(run) ?? []))),
    ]
  })
  const failures = results.map(({ name, failure }) =>
    failure ? `${name} failed ${failure}\n` : '',
  )
  return `${markdownTable([load.name, ...columns.map(([head]) => head)], rows)}${failures.join('')}\n`
}
