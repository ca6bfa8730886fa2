// Stops an embedded server with its application, or with a process that ends without closing it.

import type { FastifyInstance } from 'fastify'
import type { Timer } from '../../../foundation/base/clock.ts'
import type { RespcastServer } from '../../server.ts'
import { waitWhile } from '../../shutdown.ts'
import { afterCloseHooks } from '../host/close-hooks.ts'
import type { HostRequests } from '../host/requests.ts'
import { beforeUnhandledSignal } from '../host/signals.ts'
import type { Starter } from './starter.ts'

/** Before the 10 s after which Docker kills a process. */
const SLOW_CLOSE_MS = 5_000

/** The application's requests get this long after a signal, which leaves time for the stop itself. */
const REQUESTS_MS = 3_000

/** Closes the pages with the application's listener, and the rest after its requests and close hooks, which may still publish. */
export function stopWith(
  app: FastifyInstance,
  respcast: RespcastServer,
  starter: Starter,
  requests: HostRequests,
): void {
  // Fastify then destroys all HTTP connections directly after `preClose`.
  const isForced = app.initialConfig.forceCloseConnections === true
  const hasOwnRequests = (): boolean => {
    const waiting = [...respcast.core.clients.all()].filter(
      ({ origin: { transport, listener }, blocked }) =>
        transport === 'sse' || (transport === 'api' && listener === 'public' && blocked),
    )
    return requests.count > waiting.length
  }
  app.addHook('preClose', async () => {
    requests.isClosing = true
    const closed = respcast.shutdown.closePages(() => !isForced && hasOwnRequests())
    // Otherwise the listener waits for the pages, and later hooks can end the application's own streams meanwhile.
    if (isForced) await closed
  })
  afterCloseHooks(app, () => {
    requests.stop()
    return starter.stop()
  })
}

/** Saves history at `process.exit()`, and reports a close that delays the save. @param slowClose Its likely cause, and the remedy. */
export function saveWith(
  app: FastifyInstance,
  respcast: RespcastServer,
  starter: Starter,
  slowClose: string,
): void {
  const { clock, snapshot } = respcast.core
  const onExit = (): void => snapshot.saveAtExit()
  process.once('exit', onExit)
  let warning: Timer | undefined
  app.addHook('preClose', async () => {
    warning = clock.after(SLOW_CLOSE_MS, () => {
      snapshot.log.warn({ waitedMs: SLOW_CLOSE_MS }, `history: not saved yet, because ${slowClose}`)
    })
  })
  const end = (): void => {
    warning?.cancel()
    process.off('exit', onExit)
  }
  whenEnded(app, starter, end)
}

/** Stops in order before a signal ends a process that does not handle it. Otherwise history is lost, or peers wait for its lease. */
export function stopAtSignal(
  app: FastifyInstance,
  respcast: RespcastServer,
  starter: Starter,
  requests: HostRequests,
): void {
  const end = beforeUnhandledSignal(async () => {
    const { config, outageNotices } = respcast.core
    // A standalone server's pages reload after any restart. Those of a fleet must learn of a change that was stored and not published.
    if (config.text('upstream') !== '' && starter.isDirect) {
      requests.end()
      void respcast.shutdown.closePages(() => requests.mayPublish)
      await waitWhile(() => requests.mayPublish, REQUESTS_MS)
      if (requests.mayPublish) outageNotices.noteLoss()
    }
    await starter.stop()
  })
  whenEnded(app, starter, end)
}

function whenEnded(app: FastifyInstance, starter: Starter, end: () => void): void {
  starter.started.catch(end)
  afterCloseHooks(app, () => starter.stop().finally(end))
}
