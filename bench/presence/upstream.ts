/** What a Valkey reports about its work. */
import { itemsOf } from '../../server/fleet/upstream/replies.ts'
import { askNode, textOf } from '../../test/support/topologies/ask-node.ts'
import type { Report } from '../history/report.ts'
import type { BenchServer } from '../servers.ts'
import { percentile } from '../statistics.ts'

/** Keeps single commands out of the SLOWLOG, which would slow the scripts that call them. */
const THRESHOLD_MICROSECONDS = 100
const LOG_LENGTH = 200_000

/** Reads one section of INFO. @returns A reader of its numbers. */
export async function infoOf(
  upstream: BenchServer,
  section: string,
): Promise<(field: string) => number> {
  const text = textOf(await askNode(upstream, 'INFO', section))
  return (field) => Number(new RegExp(`^${field}:(\\d+)`, 'm').exec(text)?.[1])
}

/** The longest script during `work`, and the p99 of those logged: the log has wall time, so one preemption can set the maximum. */
export async function scriptsDuring(
  upstream: BenchServer,
  work: () => Promise<void>,
): Promise<Report[string]> {
  await askNode(upstream, 'CONFIG', 'SET', 'slowlog-max-len', `${LOG_LENGTH}`)
  await askNode(upstream, 'CONFIG', 'SET', 'slowlog-log-slower-than', `${THRESHOLD_MICROSECONDS}`)
  await askNode(upstream, 'SLOWLOG', 'RESET')
  await work()
  const entries = itemsOf(await askNode(upstream, 'SLOWLOG', 'GET', '-1'))
  if (entries.length >= LOG_LENGTH) throw new Error('the SLOWLOG has overflowed')
  const times = entries
    .map(itemsOf)
    .filter(([, , , args]) => /^eval/i.test(textOf(itemsOf(args)[0])))
    .map(([, , microseconds]) => Number(microseconds) / 1_000)
  return {
    'longest script ms': times.reduce((a, b) => Math.max(a, b), 0),
    'p99 script ms': percentile(times, 99),
  }
}
