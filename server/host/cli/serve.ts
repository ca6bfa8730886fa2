import { systemClock } from '../../foundation/base/clock.ts'
import { RespcastServer } from '../server.ts'
import { takeInheritedSockets } from '../../net/transport/inherited-sockets.ts'
import type { Logger, OpenLog } from '../../foundation/base/log.ts'
import { logValueWarnings } from '../../foundation/config/warnings/value-warnings.ts'
import { savesHistory } from '../../foundation/config/files.ts'
import { workerCount } from '../../foundation/config/workers.ts'
import { announce } from './announce.ts'
import { CLOSED_TO_BROWSERS, isClosedToBrowsers } from './browsers.ts'
import { readConfig, reloadConfiguration, type Configuration } from './configuration.ts'
import { shutdownHandler, stopInTime } from './shutdown-signals.ts'
import { reportingAllMistakes } from './startup/mistakes.ts'
import { runPrimary } from './workers/primary.ts'
import { warnAboutRemovedWorkers } from './workers/removed-workers.ts'
import { runWorker, workerAssignment } from './workers/worker.ts'
import { checkWrittenFiles, openConfiguredLog, writePidFile } from './written-files.ts'

/**
 * Serves until a signal ends it.
 *
 * @param argv `[file] [--directive value ...]`
 * @throws RespcastError It cannot start; the message is one line that names the directive and the remedy.
 */
export async function serve(argv: readonly string[]): Promise<void> {
  const assignment = workerAssignment()
  if (assignment) return runWorker(argv, assignment)
  const configuration = readConfig(argv)
  await reportingAllMistakes(configuration.config, () => runWithLog(argv, configuration))
}

async function runWithLog(argv: readonly string[], configuration: Configuration): Promise<void> {
  const { config } = configuration
  checkWrittenFiles(config)
  const output = openConfiguredLog(config)
  // A second signal and an uncaught exception end the process without unwinding this function.
  process.once('exit', output.flush)
  try {
    await run(argv, configuration, output)
  } finally {
    process.off('exit', output.flush)
    output.flush()
  }
}

async function run(
  argv: readonly string[],
  configuration: Configuration,
  output: OpenLog,
): Promise<void> {
  const { config } = configuration
  const { log, reopen } = output
  if (config.withoutEffect.length > 0) {
    log.warn(
      { directives: config.withoutEffect },
      'ignoring directives that have no effect in Respcast',
    )
  }
  logValueWarnings(config, log)
  const workers = workerCount(config)
  warnAboutRemovedWorkers(config.path('token-log-file'), workers, systemClock.wallMs(), log)
  if (workers > 1) return runPrimary(workers, argv, configuration, output)
  let end: () => void = () => {}
  const ended = new Promise<void>((resolve) => (end = resolve))
  const sockets = takeInheritedSockets(process.env, process.pid)
  const respcast = new RespcastServer({ config, log, sockets, onShutdown: () => end() })
  // The start removes the snapshot, so a signal must not end the process before it is saved again.
  const isSaving = savesHistory(config)
  if (isSaving) stopOnSignals(log, respcast, end)
  const addresses = await respcast.start()
  if (isClosedToBrowsers(config)) log.warn(CLOSED_TO_BROWSERS)
  let removePidFile
  try {
    removePidFile = writePidFile(config, log)
  } catch (error) {
    await respcast.stop()
    throw error
  }
  if (!isSaving) stopOnSignals(log, respcast, end)
  // A terminal that is closed does not end a server, as with Redis.
  process.on('SIGHUP', () => {
    reopen()
    reloadConfiguration(config, log)
    void respcast.core.aclFile.reportEdits()
  })
  await announce(configuration, output, addresses)
  await ended
  await stopInTime(respcast)
  removePidFile()
  log.info('stopped')
}

function stopOnSignals(log: Logger, { core }: RespcastServer, end: () => void): void {
  const onSignal = shutdownHandler(log, core, end)
  process.on('SIGTERM', onSignal)
  process.on('SIGINT', onSignal)
  // There SIGHUP means that the console was closed, and the process has seconds left.
  if (process.platform === 'win32') process.on('SIGHUP', end).on('SIGBREAK', end)
}
