/**
 * Publishes short-lived channels with the backend library: through two gateways and a Valkey of 25 MB that also holds sessions, and
 * through a standalone server. Reports the memory at the start, at the peak and once all has expired.
 *
 * `npm run measure -- churn [--jobs 1000000] [--seconds 300]`
 *
 * `--seconds` is the age of messages and the window of publish ids.
 */
import { parseArgs } from 'node:util'
import { churnStandalone, churnUpstream } from '../../test/support/churn.ts'
import { markdownTable } from '../table.ts'

const MB = 1_048_576

const { values } = parseArgs({
  options: {
    jobs: { type: 'string', default: '1000000' },
    seconds: { type: 'string', default: '300' },
  },
})
const load = { jobs: Number(values.jobs), seconds: Number(values.seconds), maxmemory: 25 * MB }
const ends: (() => unknown)[] = []
const onEnd = (end: () => unknown): void => void ends.unshift(end)
const sizes = ({ start, peak, end }) => [start, peak, end].map((bytes) => (bytes / MB).toFixed(1))

try {
  const upstream = await churnUpstream(onEnd, load)
  const standalone = await churnStandalone(onEnd, load)
  const rows = [
    ["Valkey's `used_memory`", ...sizes(upstream)],
    ["A standalone server's heap", ...sizes(standalone)],
  ]
  console.log(markdownTable(['MB', 'Start', 'Peak', 'End'], rows))
  const { recorded, writes, failedWrites } = upstream
  console.log(
    `\n${recorded} messages recorded. ${failedWrites} of ${writes} session writes failed.`,
  )
  if (failedWrites > 0 || recorded !== load.jobs) process.exitCode = 1
} finally {
  for (const end of ends) await end()
}
