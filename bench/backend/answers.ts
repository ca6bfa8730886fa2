/**
 * Streams AI answers at 40 tokens a second through `answerRoutes`, behind the manual's nginx with the default limits, and bans users meanwhile.
 *
 * `npm run bench -- answers [--answers 300] [--seconds 20]`. The backend and all pages share one process. It needs Linux, nginx and Valkey.
 */
import { parseArgs } from 'node:util'
import { streamAnswers } from '../../test/support/deployed/answers.ts'
import { deploy } from '../../test/support/deployed/deployment.ts'
import { Node } from '../../test/support/topologies/node.ts'
import { percentile } from '../statistics.ts'
import { markdownTable } from '../table.ts'

const { values } = parseArgs({
  options: {
    answers: { type: 'string', default: '300' },
    seconds: { type: 'string', default: '20' },
  },
})

const rows: string[][] = []
for (const setup of ['Standalone', 'Gateway']) {
  const valkey = setup === 'Gateway' ? await Node.start() : undefined
  const stops: (() => unknown)[] = [() => valkey?.stop()]
  try {
    const deployment = await deploy(
      (stop) => stops.push(stop),
      valkey && [`upstream redis://127.0.0.1:${valkey.port}`],
    )
    const { whole, errors, delays, responses, bans, ms, startupMs } = await streamAnswers(
      deployment,
      Number(values.answers),
      Number(values.seconds),
    )
    const figures = [
      whole,
      errors.length,
      startupMs,
      (delays.length * 1000) / ms,
      (responses.length * 1000) / ms,
      percentile(delays, 50),
      percentile(delays, 99),
      Math.max(...bans.map((ban) => ban.ms)),
    ]
    rows.push([setup, ...figures.map((figure) => figure.toFixed(0))])
  } finally {
    for (const stop of stops.toReversed()) await stop()
  }
}
console.log(
  markdownTable(
    [
      'Server',
      'Whole answers',
      'Errors',
      'All started, ms',
      'Tokens/s',
      'Requests/s',
      'Token p50, ms',
      'p99, ms',
      'Slowest ban, ms',
    ],
    rows,
  ),
)
