import { badArgument } from '../../../../shared/operations/error.ts'
import { systemClock } from '../../../foundation/base/clock.ts'
import { nodeText } from '../../../fleet/upstream/node.ts'
import type { Invocation } from '../remote/arguments.ts'
import { validInput } from '../remote/perform.ts'
import { findRemote } from '../remote/url.ts'
import { jsonText } from '../terminal.ts'
import { Clients } from './clients.ts'
import { findDeployment, type Deployment } from './deployment.ts'
import { erase } from './erase.ts'
import { BENCH, loadOf, type Load, type Options } from './options.ts'
import { makePlan, type Plan } from './plan.ts'
import { withProgress } from './progress.ts'
import { publish } from './publish.ts'
import { resultOf, resultText, type Result } from './result.ts'
import { percentileMs, Tally } from './tally.ts'

const INTERRUPTED = 130

/**
 * `respcast bench [url] [file] [flags]`
 *
 * @returns The exit code: 0 if everything was delivered, 1 if not, 130 after a signal.
 * @throws {BackendError | RespcastError} The run could not start.
 */
export async function bench(
  invocation: Invocation,
  isJson: boolean,
  report: (note: string) => void,
): Promise<number> {
  const options = await validInput(BENCH.input, invocation)
  checkServer(invocation, options, report)
  const load = loadOf(options)
  const deployment = findDeployment(invocation, options, load, report)
  const plan = await makePlan(deployment, options, report)
  const controller = new AbortController()
  const { signal } = controller
  let interruptedMs: number | undefined
  const interrupt = (): void => {
    interruptedMs ??= systemClock.monotonicMs()
    // Under npx, one Ctrl-C can arrive twice.
    if (systemClock.monotonicMs() - interruptedMs > 500) process.exit(INTERRUPTED)
    controller.abort()
  }
  process.on('SIGINT', interrupt).on('SIGTERM', interrupt)
  try {
    const result = await measure(deployment, plan, load, signal, report)
    if (result) process.stdout.write(isJson ? jsonText(result) : resultText(result))
    if (signal.aborted) return INTERRUPTED
    return result?.ok ? 0 : 1
  } finally {
    process.off('SIGINT', interrupt).off('SIGTERM', interrupt)
  }
}

/** The load must not go to a local server while the other commands act at another. */
function checkServer(
  invocation: Invocation,
  { url }: Options,
  report: (note: string) => void,
): void {
  const reason =
    "bench publishes over RESP. Pass the server's configuration file, or --bind and --port"
  if (invocation.url !== undefined) throw badArgument('--url', `does not apply: ${reason}`)
  if (findRemote(invocation) === undefined) return
  if (url === undefined)
    throw badArgument('RESPCAST_URL', `is not the local server's address, and ${reason}`)
  report('ignoring RESPCAST_URL: the publisher uses the local configuration')
}

/** @returns Undefined if it was interrupted before it published. */
async function measure(
  deployment: Deployment,
  plan: Plan,
  load: Load,
  signal: AbortSignal,
  report: (note: string) => void,
): Promise<Result | undefined> {
  const { mode, stem, publisher, eraser } = plan
  const tally = new Tally(load)
  const clients = new Clients(deployment, plan, tally)
  const urls = deployment.endpoints.map(({ url }) => url).join(', ')
  try {
    report(
      `connecting ${load.clients} ${mode === 'follow' ? 'followers' : 'plain subscribers'} on ${load.channels} channels (${stem}*) to ${urls}`,
    )
    const warnings = await withProgress(
      clients.connect(signal),
      () => `${clients.connected} of ${load.clients} clients connected`,
    )
    if (signal.aborted) return undefined
    report(
      `publishing ${load.rate} messages/s of ${load.size} bytes to ${nodeText(publisher.node)} for ${load.duration} s`,
    )
    const publishing = await withProgress(
      publish(plan, tally, signal),
      () =>
        `${Math.round(tally.due / load.rate)} of ${load.duration} s: ${tally.sent} sent, ${tally.received} received, p99 ${percentileMs(tally.latency, 99)} ms`,
    )
    const result = resultOf(tally, mode, publishing)
    clients.close()
    if (eraser) {
      // The probe went to the first channel.
      const used = Math.min(load.channels, tally.sent || 1)
      warnings.push(
        ...(await withProgress(erase(eraser, stem, used), () => "erasing the run's history")),
      )
    }
    return { ...result, warnings: [...result.warnings, ...warnings] }
  } finally {
    clients.close()
  }
}
