/**
 * Rechecks and sign-outs on two gateways. The backend calls one. The other has the sessions, each with 10 channels, and a core to itself.
 * Costs are the processor time of its main thread. The records are rechecks of users, rechecks of channels and removals, in equal parts.
 *
 * `npm run bench -- rechecks [option ...]`
 *
 *   --only NAME     `rechecks`: the cost of a call. `records`: logins and a new gateway, without and with records.
 *                   `stall`: 50 sign-outs a second, while the other gateway runs for 0.1 s in every 3, and after it has crashed.
 *   --sessions N    15000
 *   --records N     180000
 *   --calls N       200 for each cost.
 *   --seconds N     20 for each stall.
 *   --beside DIR    Also measures the server and backend library that are built in another directory.
 */
import { basename, join, resolve } from 'node:path'
import { parseArgs } from 'node:util'
import { markdownTable } from '../table.ts'
import { withFleet, type Fleet } from './fleet.ts'
import { recheckCosts, recordCosts, stalledSignOuts, type Report } from './scenarios.ts'

const { values: options } = parseArgs({
  options: {
    only: { type: 'string' },
    sessions: { type: 'string', default: '15000' },
    records: { type: 'string', default: '180000' },
    calls: { type: 'string', default: '200' },
    seconds: { type: 'string', default: '20' },
    beside: { type: 'string' },
  },
})
const sizes = {
  sessions: Number(options.sessions),
  records: Number(options.records),
  calls: Number(options.calls),
  seconds: Number(options.seconds),
}

const SCENARIOS: Record<string, (fleet: Fleet) => Promise<Report>> = {
  rechecks: (fleet) => recheckCosts(fleet, sizes),
  records: (fleet) => recordCosts(fleet, sizes),
  stall: async (fleet) => ({
    ...(await stalledSignOuts(fleet, sizes, 'overloaded')),
    ...(await stalledSignOuts(fleet, sizes, 'crashed')),
  }),
}
if (options.only !== undefined && !(options.only in SCENARIOS))
  throw new Error(`--only takes one of ${Object.keys(SCENARIOS).join(', ')}`)

const others = options.beside === undefined ? [] : [resolve(options.beside)]
process.stdout.write(markdownTable(['', 'this build', ...others.map((dir) => basename(dir))], []))
for (const [name, scenario] of Object.entries(SCENARIOS)) {
  if ((options.only ?? name) !== name) continue
  const reports: Report[] = []
  for (const root of [join(import.meta.dirname, '../..'), ...others])
    reports.push(await withFleet(root, scenario))
  for (const label of Object.keys(reports[0] ?? {})) {
    const cells = reports.map((report) =>
      report[label]?.toLocaleString('en-US', { maximumSignificantDigits: 3 }),
    )
    console.log(`| ${[label, ...cells].join(' | ')} |`)
  }
}
// The library may still be retrying against a gateway that was stopped.
process.exit(0)
