/**
 * A day of rechecks, sign-outs and removals through `attach`, in virtual time and with real files. It fails if a call fails, if a revoked
 * token works, or if the heap grows by a tenth after its second sample. It takes one sample for each lifetime.
 *
 * `npm run chaos -- busy-day [--hours 24 --rate 50 --users 1000000 --seed 1] [--lifetime SECONDS]`
 */
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { parseArgs } from 'node:util'
import { markdownTable } from '../../../bench/table.ts'
import { runDay } from './day.ts'

const { values: options } = parseArgs({
  options: {
    hours: { type: 'string', default: '24' },
    rate: { type: 'string', default: '50' },
    users: { type: 'string', default: '1000000' },
    lifetime: { type: 'string' },
    seed: { type: 'string', default: '1' },
  },
})
const { gc } = globalThis
if (!gc) throw new Error('run with --expose-gc')

const dir = mkdtempSync(join(tmpdir(), 'respcast-day-'))
const plan = {
  seed: Number(options.seed),
  seconds: Number(options.hours) * 3600,
  perSecond: Number(options.rate),
  users: Number(options.users),
  lifetimeSeconds: options.lifetime ? Number(options.lifetime) : undefined,
}
process.chdir(dir)
const heaps: number[] = []
process.stdout.write(markdownTable(['hours', 'records', 'heap, MB', 'token log, MB'], []))
const { calls, replays, violations } = await runDay(plan, ({ seconds, records, logBytes }) => {
  gc()
  const { heapUsed } = process.memoryUsage()
  heaps.push(heapUsed)
  const megabytes = [heapUsed, logBytes].map((bytes) => Math.round(bytes / 2 ** 20))
  console.log(`| ${[seconds / 3600, records, ...megabytes].join(' | ')} |`)
}).finally(() => rmSync(dir, { recursive: true }))

if (Math.max(...heaps) > 1.1 * (heaps[1] ?? Infinity)) violations.push('the heap is not level')
console.log(`${calls} calls, ${replays} revoked tokens tried, ${violations.length} violations`)
for (const violation of violations.slice(0, 10)) console.error(violation)
process.exit(violations.length > 0 ? 1 : 0)
