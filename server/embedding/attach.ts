import { Server } from 'node:http'
import { Server as HttpsServer } from 'node:https'
import type { AnyChannels, WithChannels } from '../library/channels/types.ts'
import { sleep } from '../base/clock.ts'
import { RespcastError } from '../base/errors.ts'
import type { Shutdown } from '../shutdown.ts'
import type { RespcastMethods } from './handle.ts'
import { visibleLogOf } from './host/log.ts'
import { failStart } from './host/pm2.ts'
import { hasUpgradeRouter } from './host/upgrades.ts'
import { replaceViteInstance } from './host/vite.ts'
import { borrow } from './borrow.ts'
import { closeWithServer, outliveServer } from './close.ts'
import { configOf } from './config.ts'
import { divertRequests } from './divert.ts'
import { mount } from './mount.ts'
import type { AttachOptions } from './options.ts'

/** The application's routes are unknown, so only a prefix keeps clear of its `/events` or `/api`. */
const DEFAULT_PREFIX = '/respcast'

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

/** The backend's methods, as on `app.respcast`. */
export interface AttachedRespcast extends RespcastMethods {
  /** Stops Respcast, and leaves the server running. `server.close()` stops both. */
  close(): Promise<void>
}

/** Runs Respcast on a server. This overload comes first for options of the type `any`. */
export function attach(
  server: Server | HttpsServer,
  options?: AttachOptions & { readonly channels?: undefined },
): Promise<AttachedRespcast>
/** With `channels`, publishing is typed and validated, and `tokenRoute` runs their callbacks. */
export function attach<Of extends AnyChannels>(
  server: Server | HttpsServer,
  options: AttachOptions & { readonly channels: Of },
): Promise<WithChannels<RespcastMethods, Of> & Pick<AttachedRespcast, 'close'>>
/**
 * Runs Respcast on a `node:http` or `node:https` server, before or after it listens. Browsers connect to `/respcast/ws`.
 *
 * ```ts
 * const respcast = await attach(server, { directives: { ... } })
 * server.listen(3000, '127.0.0.1')
 * ```
 *
 * @throws RespcastError The configuration cannot be used, or the RESP port cannot be opened. The server is left as it was.
 */
export function attach(
  server: Server | HttpsServer,
  options?: AttachOptions,
): Promise<AttachedRespcast>
export function attach(server: Server, options: AttachOptions = {}): Promise<object> {
  return attachTo(server, options).catch(failStart)
}

async function attachTo(server: Server, options: AttachOptions): Promise<AttachedRespcast> {
  checkServer(server)
  checkOptions(options)
  const config = configOf(options)
  const app = borrow(server, config, options)
  const log = options.log ?? visibleLogOf(app)
  divertRequests(app)
  const started = start()
  const settled = started.catch(() => undefined)
  const close = options.testing
    ? outliveServer(app, settled)
    : closeWithServer(app, settled, (error) =>
        log.error({ reason: String(error) }, 'failed to stop'),
      )

  async function start(): Promise<Shutdown> {
    // `listen(port, host)` binds a tick later. With the address known, an unsafe configuration fails here and not in an event.
    await sleep(0)
    const { prefix = DEFAULT_PREFIX } = options
    if (!options.testing) await replaceViteInstance(config.path('dir'), { server, close })
    const { endRegistration, gateway, noteListening } = await mount(
      app,
      { ...options, prefix },
      SLOW_CLOSE,
    )
    const onListening = (): void => {
      noteListening?.()
      // Deferred, so that the code after `await attach()` or in the callback of `listen` has added its hooks.
      void sleep(0).then(() => endRegistration(true))
    }
    app.addHook('preClose', async () => void server.off('listening', onListening))
    await app.ready()
    if (server.listening) onListening()
    else server.once('listening', onListening)
    return gateway.shutdown
  }

  try {
    await started
  } catch (error) {
    await close()
    throw error
  }
  return { ...(app.respcast as RespcastMethods), close }
}

function checkServer(server: unknown): void {
  if (!(server instanceof Server || server instanceof HttpsServer)) {
    throw new TypeError(
      'attach needs a node:http or node:https server. With Express or Koa, pass the result of app.listen(), not the app',
    )
  }
  if (hasUpgradeRouter(server)) {
    throw new RespcastError(
      'ERR_CONFIG',
      'Respcast is already attached to this server. Share that instance, or await its close() first',
    )
  }
}

function checkOptions(options: AttachOptions): void {
  const unknown = Object.keys(options).find((name) => !OPTION_NAMES.includes(name))
  if (unknown !== undefined) {
    throw new RespcastError(
      'ERR_CONFIG',
      `${unknown}: unknown option; expected one of ${OPTION_NAMES.join(', ')}`,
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
