import cluster from 'node:cluster'
import { mkdirSync } from 'node:fs'
import { dirname } from 'node:path'
import { RespcastError } from '../../../foundation/base/errors.ts'
import type { AclRequest, WorkerLink } from '../../../foundation/base/worker-link.ts'
import { configuredFiles } from '../../../foundation/config/files.ts'
import type { Settings } from '../../../foundation/config/settings.ts'
import { asksForWorkers } from '../../../foundation/config/workers.ts'
import type { Core } from '../../core.ts'
import { RespcastServer } from '../../server.ts'
import { workerPath } from '../../../foundation/storage/worker-path.ts'
import { readConfig, reloadConfiguration } from '../configuration.ts'
import { shutdownHandler, stopInTime } from '../shutdown-signals.ts'
import { openConfiguredLog } from '../written-files.ts'
import {
  ASSIGNMENT_VARIABLE,
  Calls,
  type Assignment,
  type ToPrimary,
  type ToWorker,
} from './messages.ts'

/** Returns the assignment of this process; undefined unless a Respcast primary started it. */
export function workerAssignment(): Assignment | undefined {
  const text = process.env[ASSIGNMENT_VARIABLE]
  return cluster.isWorker && text !== undefined ? (JSON.parse(text) as Assignment) : undefined
}

/** Serves as a worker until the primary or a signal ends it. If the primary dies, `node:cluster` exits this process. */
export async function runWorker(argv: readonly string[], assignment: Assignment): Promise<void> {
  try {
    await serveAssignment(argv, assignment)
  } catch (error) {
    if (!(error instanceof RespcastError)) throw error
    // The primary reports it, once for all workers.
    await send({ type: 'failed', reason: error.message })
    process.exit(1)
  }
}

async function serveAssignment(argv: readonly string[], assignment: Assignment): Promise<void> {
  const { index, opensListeners, sockets, devPassword } = assignment
  const { config } = readConfig(argv, devPassword)
  if (!asksForWorkers(config)) {
    throw new RespcastError(
      'ERR_CONFIG',
      'workers: the configuration that this worker read has no workers. Restart the server to apply that change.',
    )
  }
  const output = openConfiguredLog(config)
  process.once('exit', output.flush)
  const log = output.log.child({ worker: index })
  if (index > 0) createDirectories(config, index)

  let end: () => void = () => {}
  const ended = new Promise<void>((resolve) => (end = resolve))
  const calls = new Calls((call) => void send(call))
  const worker: WorkerLink = {
    index,
    opensListeners,
    ask: (request) => calls.ask(request),
    endAll: (type) => void send({ type }),
  }
  const parts = { config, log, worker, sockets: { ...sockets, admin: [] }, onShutdown: end }
  const respcast = new RespcastServer(parts)
  const { core } = respcast
  const addresses = await respcast.start()

  const shutDown = shutdownHandler(log, core, end)
  let hasSignal = false
  // Ctrl-C and systemd signal the primary and the workers alike, so only a signal that the primary got twice may cut the drain short.
  const onSignal = (signal: NodeJS.Signals, isRepeated: boolean): void => {
    if (hasSignal && !isRepeated) return
    hasSignal = true
    shutDown(signal)
  }
  const reportDrain = (): void => void send({ type: 'draining', restMs: core.drain.restMs })
  const reload = (): void => {
    output.reopen()
    reloadConfiguration(config, log)
    void core.aclFile.reportEdits()
  }
  process.on('SIGTERM', (signal) => onSignal(signal, false))
  process.on('SIGINT', (signal) => onSignal(signal, false))
  // INFO shows a worker's pid, and a secret must not change at one worker alone.
  process.on('SIGHUP', () => void send({ type: 'reload' }))
  process.on('message', (message: ToWorker) => {
    switch (message.type) {
      case 'signal':
        onSignal(message.signal, message.isRepeated)
        if (!core.drain.isWanted(true)) return end()
        return reportDrain()
      case 'reload':
        return reload()
      case 'drain':
        core.drain.begin()
        return reportDrain()
      case 'shutdown':
        return end()
      case 'request':
      case 'reply':
        return calls.receive(message, (request) => answer(core, request))
    }
  })
  await send({ type: 'ready', addresses })
  await ended
  await stopInTime(respcast)
}

/** Settles when the message is written, or the primary is gone. */
function send(message: ToPrimary): Promise<void> {
  return new Promise((resolve) => process.send?.(message, () => resolve()))
}

function createDirectories(settings: Settings, index: number): void {
  for (const { kind, path } of configuredFiles(settings)) {
    if (kind !== 'state') continue
    const directory = dirname(workerPath(path, index))
    try {
      mkdirSync(directory, { recursive: true, mode: 0o700 })
    } catch (error) {
      const { code } = error as NodeJS.ErrnoException
      throw new RespcastError(
        'ERR_DATA_DIR',
        `dir: ${directory} cannot be created (${code}). Set dir to a directory that this user can write to.`,
      )
    }
  }
}

async function answer(
  { aclFile, sharedUsers }: Core,
  request: AclRequest,
): Promise<string | undefined> {
  if (request.kind === 'acl-save') {
    const error = await aclFile.save()
    if (error === undefined) sharedUsers.saved()
    return error
  }
  const file = aclFile.read()
  if ('error' in file) return file.error
  // A file that has changed again has edits that nobody applied.
  if (request.kind === 'acl-loaded' && file.digest === request.digest) {
    aclFile.loaded(file)
    sharedUsers.loaded(file.users)
  }
  return undefined
}
