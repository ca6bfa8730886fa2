// The part that `attach` and `embed` share: Respcast on a server that the application has created.

import type { Server } from 'node:http'
import { sleep } from '../../foundation/base/clock.ts'
import { RespcastError } from '../../foundation/base/errors.ts'
import { Config } from '../../foundation/config/store.ts'
import type { RespcastServer } from '../server.ts'
import type { RespcastMethods } from './handle.ts'
import { visibleLogOf } from './host/log.ts'
import { replaceViteInstance } from './host/vite.ts'
import { borrow } from './borrow.ts'
import { closeWithServer, outliveServer, type Stop } from './close.ts'
import { loadedConfigOf } from './config.ts'
import { divertRequests } from './divert.ts'
import { mount } from './mount.ts'
import type { AttachOptions } from './options.ts'
import type { Starter } from './start/starter.ts'

/** The application's routes are unknown, so only a prefix keeps clear of its `/events` or `/api`. */
export const DEFAULT_PREFIX = '/respcast'

const OPTION_NAMES = Object.keys({
  channels: 1,
  directives: 1,
  file: 1,
  prefix: 1,
  routes: 1,
  log: 1,
  anyPort: 1,
  signals: 1,
  testing: 1,
} satisfies Record<keyof AttachOptions, 1>)

const SLOW_CLOSE =
  "server.close() waits for the application's connections. End your own streams and WebSockets, or call respcast.close()"

/** A Respcast that is mounted. Its `starter` knows whether it runs. */
export interface Running {
  readonly methods: RespcastMethods
  readonly respcast: RespcastServer
  readonly starter: Starter
  readonly stop: Stop
}

/** Mounts Respcast on a server, before or after it listens. @throws RespcastError The server is then left as it was. */
export async function runOn(server: Server, options: AttachOptions): Promise<Running> {
  const loaded = loadedConfigOf(options)
  const config = new Config(loaded)
  const app = borrow(server, config, options)
  const log = options.log ?? visibleLogOf(app)
  divertRequests(app)
  const started = start()
  const settled = started.then(
    ({ respcast }) => respcast.shutdown,
    () => undefined,
  )
  const stop: Stop = options.testing
    ? outliveServer(app, settled)
    : closeWithServer(app, settled, (error) =>
        log.error({ reason: String(error) }, 'failed to stop'),
      )

  async function start(): Promise<Pick<Running, 'respcast' | 'starter'>> {
    // `listen(port, host)` binds a tick later. With the address known, an unsafe configuration fails here and not in an event.
    await sleep(0)
    const { prefix = DEFAULT_PREFIX } = options
    if (!options.testing) await replaceViteInstance(config.path('dir'), { server, close: stop })
    const { endRegistration, respcast, starter } = await mount(
      app,
      { ...options, prefix },
      SLOW_CLOSE,
      loaded,
    )
    const onListening = (): void => {
      starter.noteServer()
      // Deferred, so that the code after `await attach()` or in the callback of `listen` has added its hooks.
      void Promise.allSettled([starter.attempted()])
        .then(() => sleep(0))
        .then(() => endRegistration(true))
    }
    app.addHook('preClose', async () => void server.off('listening', onListening))
    await app.ready()
    if (server.listening) onListening()
    else server.once('listening', onListening)
    return { respcast, starter }
  }

  try {
    return { ...(await started), methods: app.respcast as RespcastMethods, stop }
  } catch (error) {
    await stop()
    throw error
  }
}

/** @param moreNames The caller's own options. @throws RespcastError `ERR_CONFIG` */
export function checkOptions(options: AttachOptions, ...moreNames: readonly string[]): void {
  const names = [...OPTION_NAMES, ...moreNames]
  const unknown = Object.keys(options).find((name) => !names.includes(name))
  if (unknown !== undefined) {
    throw new RespcastError(
      'ERR_CONFIG',
      `${unknown}: unknown option; expected one of ${names.join(', ')}`,
    )
  }
  const { prefix = DEFAULT_PREFIX, routes } = options
  if ((!prefix || prefix === '/') && routes === undefined) {
    throw new RespcastError(
      'ERR_CONFIG',
      "prefix: without one, Respcast would take over paths such as /events and /publish. List those that it may have, as in routes: ['websocket']",
    )
  }
}
