/**
 * A backend overloads a gateway through Valkey for ten seconds, with and without `upstream-max-lag 500`. The load is `inbox`.
 *
 * `npm run bench -- overload [--rate MESSAGES_PER_SECOND --runs N]`
 */
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { parseArgs } from 'node:util'
import { gateway } from '../contenders.ts'
import { memoryOf } from '../respcast-server.ts'
import { markdownTable, medianAndRange } from '../table.ts'
import { buildGenerator, connectGenerator } from './generator.ts'
import { INBOX } from './loads.ts'

const COLUMNS = ['p50, ms', 'p99, ms', 'Delivered, %', 'Losses without a gap', 'Peak memory, MB']

const { values: options } = parseArgs({
  options: { rate: { type: 'string', default: '120000' }, runs: { type: 'string', default: '3' } },
})

/** @returns One value for each column. */
async function measure(binary: string, limitMs: number): Promise<number[]> {
  const { server, target } = await gateway([`upstream-max-lag ${limitMs}`])
  try {
    const generator = await connectGenerator(
      binary,
      { ...target, pid: server.pid, lossy: 1 },
      INBOX,
    )
    await generator.run(10_000, 2)
    const { p50Ms, p99Ms, deliveries, published, unnotified } = await generator.run(
      Number(options.rate),
      10,
    )
    generator.stop()
    return [p50Ms, p99Ms, (100 * deliveries) / published, unnotified, memoryOf(server)['peak MB']]
  } finally {
    await server.stop()
  }
}

const folder = mkdtempSync(join(tmpdir(), 'openload-'))
try {
  const binary = buildGenerator(folder)
  const results = [0, 500].map((limitMs) => ({ limitMs, runs: [] as number[][] }))
  for (let run = 0; run < Number(options.runs); run++) {
    for (const { limitMs, runs } of results) runs.push(await measure(binary, limitMs))
  }
  const rows = results.map(({ limitMs, runs }) => [
    `${limitMs}`,
    ...COLUMNS.map((_, at) => medianAndRange(runs.flatMap((run) => run[at] ?? []))),
  ])
  process.stdout.write(markdownTable(['upstream-max-lag', ...COLUMNS], rows))
} finally {
  rmSync(folder, { recursive: true })
}
