/**
 * The queries that live lists cost one embedded instance: of busy pages with and without `sharedLoad`, and of idle pages that have loaded
 * together. Each page is one user with `onChange`. All pages share one process.
 *
 * `npm run bench -- live-lists [--pages N --idle N --minutes M]`: 300 busy pages with 20 writes in 10 s, and 2,000 idle pages for 3 minutes.
 */
import { setTimeout as sleep } from 'node:timers/promises'
import { parseArgs } from 'node:util'
import { startDesk } from '../test/support/application/two-instances.ts'
import { waitUntil } from '../test/support/topologies/ask-node.ts'
import { markdownTable } from './table.ts'
import { times } from './volume/line.ts'

const { values } = parseArgs({
  options: {
    pages: { type: 'string', default: '300' },
    idle: { type: 'string', default: '2000' },
    minutes: { type: 'string', default: '3' },
  },
})

const WRITES = { count: 20, intervalMs: 500 }

const cleanups = []
try {
  const { instances, open } = await startDesk((cleanup) => cleanups.push(cleanup))
  const [instance] = instances

  async function openAll(count, options) {
    const pages = []
    await times(count, 20, async (at) => {
      const page = open(`u${at}`, instance.port, options)
      pages.push(page)
      await waitUntil(`page ${at}`, () => page.list.status === 'live', 60_000)
    })
    return pages
  }

  const rows = []
  for (const queryMs of [2, 20, 300]) {
    for (const route of ['own', 'shared']) {
      const pages = await openAll(Number(values.pages), { path: `/${route}/${queryMs}` })
      await sleep(1000)
      const before = await instance.queries()
      for (let at = 1; at <= WRITES.count; at++)
        await Promise.all([instance.store(`${route} ${queryMs} ${at}`), sleep(WRITES.intervalMs)])
      await sleep(4000)
      const wrong = pages.filter(({ shown }) => shown !== `${route} ${queryMs} ${WRITES.count}`)
      rows.push([
        `${queryMs} ms`,
        route,
        `${(await instance.queries()) - before}`,
        `${wrong.length}`,
      ])
      for (const page of pages) page.close()
    }
  }
  console.log(markdownTable(['Query', 'Route', 'Queries', 'Wrong pages'], rows))

  const pages = await openAll(Number(values.idle), { maxAgeMs: 60_000 })
  // One message makes them all load at the same moment.
  await instance.store('together')
  const startMs = performance.now()
  await sleep(60_000 * Number(values.minutes))
  const seconds = pages.flatMap(({ loadsMs }) =>
    loadsMs.map((ms) => Math.floor((ms - startMs) / 1000)),
  )
  const bySecond = Map.groupBy(
    seconds.filter((second) => second > 10),
    (second) => second,
  )
  const minutes = Array.from({ length: Number(values.minutes) }, (_, minute) => {
    const counts = Array.from(
      { length: 60 },
      (_each, at) => bySecond.get(60 * minute + at)?.length ?? 0,
    )
    const loads = counts.reduce((sum, count) => sum + count)
    return [minute + 1, loads, Math.min(...counts), Math.max(...counts)].map(String)
  })
  console.log(markdownTable(['Minute', 'Loads', 'Fewest in a second', 'Most in a second'], minutes))
} finally {
  for (const cleanup of cleanups.toReversed()) await cleanup()
}
