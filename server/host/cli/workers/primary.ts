import cluster from 'node:cluster'
import { keepProcessAlive, systemClock } from '../../../foundation/base/clock.ts'
import { RespcastError } from '../../../foundation/base/errors.ts'
import type { OpenLog } from '../../../foundation/base/log.ts'
import { addWorkerValidator } from '../../../foundation/config/workers.ts'
import { takeInheritedSockets } from '../../../net/transport/inherited-sockets.ts'
import { announce, type Announced } from '../announce.ts'
import { CLOSED_TO_BROWSERS, isClosedToBrowsers } from '../browsers.ts'
import type { Configuration } from '../configuration.ts'
import { writePidFile } from '../written-files.ts'
import { ASSIGNMENT_VARIABLE, type Assignment } from './messages.ts'
import { Supervisor, type WorkerEvents, type WorkerProcess } from './supervisor.ts'

/**
 * Runs `count` workers until a signal or command ends them. This process only accepts connections and hands them to the workers in turn.
 *
 * @throws RespcastError A worker could not start, or crashed while stopping.
 */
export async function runPrimary(
  count: number,
  argv: readonly string[],
  configuration: Configuration,
  output: OpenLog,
): Promise<void> {
  const { config, dev } = configuration
  const { log, reopen } = output
  addWorkerValidator(config)
  config.check()
  if (argv[0] === '-') {
    throw new RespcastError(
      'ERR_CONFIG',
      'workers: each worker reads the configuration, so it cannot come from standard input. Use a file.',
      { directives: ['workers'] },
    )
  }
  if (!cluster.isPrimary) {
    throw new RespcastError(
      'ERR_CONFIG',
      'workers: this process is already a cluster worker. Run it in the fork mode of your process manager.',
      { directives: ['workers'] },
    )
  }
  const inherited = takeInheritedSockets(process.env, process.pid)
  const { admin = [], resp = [], http = [] } = inherited ?? {}
  if (admin.length > 0) {
    throw new RespcastError(
      'ERR_LISTEN',
      "workers: each worker opens its own admin port, so the inherited socket 'admin' cannot be used. Remove its .socket unit.",
    )
  }
  // When workers accept for themselves, the kernel favors a few of them.
  cluster.schedulingPolicy = cluster.SCHED_RR

  let onReady: (addresses: Announced) => void = () => {}
  let onEnd: (failure: string | undefined) => void = () => {}
  const ready = new Promise<Announced>((resolve) => (onReady = resolve))
  const ended = new Promise<string | undefined>((resolve) => (onEnd = resolve))
  const shared = { sockets: { resp, http }, devPassword: dev?.adminPassword }
  const supervisor = new Supervisor({
    count,
    clock: systemClock,
    log,
    canReopenListeners: inherited === undefined,
    fork: (index, opensListeners, events) => fork({ ...shared, index, opensListeners }, events),
    onReady,
    onEnd,
  })
  process.on('SIGTERM', (signal) => supervisor.signal(signal))
  process.on('SIGINT', (signal) => supervisor.signal(signal))
  process.on('SIGHUP', () => {
    reopen()
    supervisor.reload()
  })
  // All workers may be waiting for their restart.
  const keepAlive = keepProcessAlive()
  supervisor.start()

  const addresses = await Promise.race([ready, ended.then(() => undefined)])
  const removePidFile = addresses && writePidFile(config, log)
  if (addresses) {
    if (isClosedToBrowsers(config)) log.warn(CLOSED_TO_BROWSERS)
    await announce(configuration, output, addresses, count)
  }
  const failure = await ended
  keepAlive.cancel()
  removePidFile?.()
  if (failure !== undefined) throw new RespcastError('ERR_WORKER', failure)
  log.info('stopped')
}

/** Starts a worker with the arguments and Node.js options of this process. */
function fork(assignment: Assignment, { onMessage, onExit }: WorkerEvents): WorkerProcess {
  const worker = cluster.fork({ [ASSIGNMENT_VARIABLE]: JSON.stringify(assignment) })
  worker.on('message', onMessage)
  // A failed spawn or a write to a dead worker. Both are followed by `close`.
  worker.on('error', () => {})
  worker.process.once('close', (code, signal) => {
    // Node.js keeps a worker in the rotation if it died while a connection was being handed to it.
    if (cluster.workers?.[worker.id]) worker.disconnect()
    onExit(code === 0 ? undefined : (signal ?? `code ${code}`))
  })
  return {
    pid: worker.process.pid,
    send: (message) => void worker.send(message),
    resume: () => {
      if (process.platform !== 'win32') worker.process.kill('SIGCONT')
    },
    kill: () => void worker.process.kill('SIGKILL'),
  }
}
