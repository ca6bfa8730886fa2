/**
 * The token route in front of a slow PostgreSQL. An Express application embeds the server, and has a pool of 10. Each page is one user
 * with 10 channels, of which 9 cost a query. The session lookup costs none. A query is "queued" while it waits for a connection. The
 * application's "own query" is a `SELECT 1` through the same pool, four times a second. The heap is the application's, after a GC.
 * All pages share one process. If it stalls for seconds, their pings can time out, and the run is not valid: raise `--navigate`.
 *
 * `npm run bench -- access [option ...]`
 *
 *   --only NAME     `slow`: pages navigate while the database is slow, and then it recovers. `recheck`: all users are rechecked at once.
 *                   `tenant`: one organization's callback hangs, and pages of another open. `service`: pages with 5 channels open at
 *                   once. These two ask a permission service that never queues, in place of the database.
 *   --pages N       1000 for `slow`, 40 for `recheck`, 40 that hang for `tenant`, 200 for `service`.
 *   --tenants N     The organizations that hang, each with that many pages: 1.
 *   --delay S       Seconds per slow query: 2 for `slow`, 0.5 for `recheck`, 0.005 for `tenant`, 0.2 for `service`. A running
 *                   query sleeps on past the recovery.
 *   --slow S        The length of the slow phase: 120.
 *   --navigate S    Each page replaces its tenth channel this often: 5.
 *   --watch S       Keeps counting until this long after the recheck: 70.
 *   --patience S    The longest wait until all are live: 70.
 *   --against DIR   Measures the server, backend library and client that are built in another directory instead.
 *   --beside DIR    Also measures that build, and prints it in a second column.
 */
import { basename, join, resolve } from 'node:path'
import { parseArgs } from 'node:util'
import { markdownTable } from '../table.ts'
import { withBed } from './bed.ts'
import { healthyService, hungTenant, recheckAll, slowDatabase, type Report } from './scenarios.ts'

const { values: options } = parseArgs({
  options: {
    only: { type: 'string' },
    pages: { type: 'string' },
    tenants: { type: 'string', default: '1' },
    delay: { type: 'string' },
    slow: { type: 'string', default: '120' },
    navigate: { type: 'string', default: '5' },
    watch: { type: 'string', default: '70' },
    patience: { type: 'string', default: '70' },
    against: { type: 'string', default: join(import.meta.dirname, '../..') },
    beside: { type: 'string' },
  },
})

function numberOf(name: keyof typeof options, fallback?: number): number {
  const value = Number(options[name] ?? fallback)
  if (value > 0) return value
  throw new Error(`--${name} must be a positive number`)
}

const scenarios = [
  { name: 'slow', run: slowDatabase, pages: 1000, delaySeconds: 2 },
  { name: 'recheck', run: recheckAll, pages: 40, delaySeconds: 0.5 },
  { name: 'tenant', run: hungTenant, pages: 40, delaySeconds: 0.005, isCold: true },
  { name: 'service', run: healthyService, pages: 200, delaySeconds: 0.2, isCold: true },
].filter(({ name }) => name === (options.only ?? name))
if (scenarios.length === 0) throw new Error('--only must be slow, recheck, tenant or service')

// The bed stops PostgreSQL on `exit`, which a signal would skip.
for (const signal of ['SIGINT', 'SIGTERM']) process.on(signal, () => process.exit(1))

const roots = [options.against, options.beside ?? []].flat().map((root) => resolve(root))

for (const { name, run, isCold, ...defaults } of scenarios) {
  const pages = numberOf('pages', defaults.pages)
  const timing = {
    pages,
    tenants: numberOf('tenants'),
    delaySeconds: numberOf('delay', defaults.delaySeconds),
    slowSeconds: numberOf('slow'),
    navigateSeconds: numberOf('navigate'),
    watchSeconds: numberOf('watch'),
    patienceSeconds: numberOf('patience'),
  }
  const reports: Report[] = []
  for (const root of roots)
    reports.push(await withBed(root, isCold ? 0 : pages, (bed) => run(bed, timing)))
  const rows = Object.keys(reports[0]).map((label) => [
    label,
    ...reports.map((report) => report[label].toLocaleString('en-US')),
  ])
  const title = `${name}: ${pages} pages, ${timing.delaySeconds} s per query`
  console.log(markdownTable([title, ...roots.map((root) => basename(root))], rows))
}
