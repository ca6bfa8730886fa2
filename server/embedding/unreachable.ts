// A job that imports the application's module starts a server of its own, which no page ever connects to.

import { subscribe, unsubscribe } from 'node:diagnostics_channel'
import type { FastifyInstance, FastifyRequest } from 'fastify'
import { OPERATION_NAMES, operationOf } from '../../shared/operations/table.ts'
import type { Timer } from '../base/clock.ts'
import type { LineLog } from '../base/log.ts'
import type { Settings } from '../config/settings.ts'
import type { Core } from '../core.ts'
import type { RespcastMethods } from './handle.ts'

/** An application may publish this long before it listens. */
const GRACE_MS = 10_000

/** Unlike a hook, it sees `inject` in every scope, and costs nothing once the application listens. */
const REQUESTS = 'tracing:fastify.request.handler:start'

const NEVER_LISTENED =
  'this process runs its own Respcast server, which never listened, so its calls reached no page of your running application. ' +
  "In a job, use createBackend() of respcast/backend with the application's URL (which needs http-api), or give both processes " +
  'the same upstream. In tests, set the option testing: true'

/** One for all closed servers, since a worker may attach for each job. */
let closedWarning: ((code: number) => void) | undefined

/**
 * Wraps the methods, to warn once if they are used on a server that stays unreachable for {@link GRACE_MS}, or until the process exits.
 *
 * @returns A function that reports a `listen` which Fastify does not know of.
 */
export function warnIfUnreachable(
  app: FastifyInstance,
  { clock, config, counters }: Pick<Core, 'clock' | 'config' | 'counters'>,
  log: LineLog,
): (() => void) | undefined {
  const { server } = app
  const names = localMethodsOf(config)
  if (server.listening || names.length === 0) return undefined
  const calls = new Set<string>()
  let isWatching = true
  let timer: Timer | undefined
  const end = (): void => {
    isWatching = false
    timer?.cancel()
    unsubscribe(REQUESTS, onRequest)
    process.off('exit', onExit)
  }
  const warn = (): void => {
    end()
    // An application may serve only the RESP port.
    if (!server.listening && counters.connectionsReceived === 0)
      log.warn({ calls: [...calls] }, NEVER_LISTENED)
  }
  // A start that has failed has its own error.
  const onExit = (code: number): void => (code === 0 ? warn() : undefined)
  const onRequest = (message: unknown): void => {
    if ((message as { request: FastifyRequest }).request.server.server === server) end()
  }
  subscribe(REQUESTS, onRequest)
  app.addHook('onListen', async () => end())
  app.addHook('preClose', async () => server.listening && end())
  app.addHook('onClose', async () => {
    const isDue = isWatching && calls.size > 0
    end()
    if (isDue && !closedWarning) process.once('exit', (closedWarning = onExit))
  })
  const methods = app.respcast as RespcastMethods
  for (const name of names) {
    const method = methods[name]
    const watched = (...args: unknown[]): unknown => {
      if (isWatching && calls.add(name) && timer === undefined) {
        timer = clock.after(GRACE_MS, warn)
        process.once('exit', onExit)
      }
      return Reflect.apply(method, undefined, args)
    }
    Object.assign(methods, { [name]: watched })
  }
  return end
}

/** The methods that reach only this process. */
function localMethodsOf(config: Settings): readonly (keyof RespcastMethods)[] {
  if (config.text('upstream') === '')
    return [...OPERATION_NAMES, 'publishBatch', 'spublish', 'consume', 'snapshot']
  if (config.boolean('upstream-control')) return []
  return OPERATION_NAMES.filter((name) =>
    operationOf(name).commands.some((each) => each.startsWith('token|')),
  )
}
