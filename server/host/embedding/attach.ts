import { Server } from 'node:http'
import type { Http2SecureServer, Http2Server } from 'node:http2'
import { Server as HttpsServer } from 'node:https'
import { Server as NetServer } from 'node:net'
import type { AnyChannels, WithChannels } from '../../backend/channels/types.ts'
import { RespcastError } from '../../foundation/base/errors.ts'
import type { RespcastMethods } from './handle.ts'
import { failServer } from './host/listener.ts'
import { failStart } from './host/pm2.ts'
import { hasUpgradeRouter } from './host/upgrades.ts'
import type { AttachOptions } from './options.ts'
import { checkOptions, runOn } from './run-on.ts'

/** Vite and Hono type their servers as unions with the HTTP/2 servers, so `checkServer` rejects those at run time. */
type HostServer = Server | HttpsServer | Http2Server | Http2SecureServer

/** The backend's methods, as on `app.respcast`. */
export interface AttachedRespcast extends RespcastMethods {
  /** Stops Respcast, and leaves the server running. `server.close()` stops both. */
  close(): Promise<void>
}

/** The result of `attach` with declared channels, as in `AttachedWithChannels<typeof channels>`. */
export type AttachedWithChannels<Of extends AnyChannels> = WithChannels<RespcastMethods, Of> &
  Pick<AttachedRespcast, 'close'>

/* oxlint-disable typescript/no-unnecessary-type-parameters -- With `Host`, a wrapper for `node:http` alone is still a `typeof attach`. */
/** Runs Respcast on a server. This overload comes first for options of the type `any`. */
export function attach<Host extends HostServer>(
  server: Host,
  options?: AttachOptions & { readonly channels?: undefined },
): Promise<AttachedRespcast>
/** With `channels`, publishing is typed and validated, and `tokenRoute` runs their callbacks. */
export function attach<Of extends AnyChannels, Host extends HostServer = HostServer>(
  server: Host,
  options: AttachOptions & { readonly channels: Of },
): Promise<AttachedWithChannels<Of>>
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
export function attach<Host extends HostServer>(
  server: Host,
  options?: AttachOptions,
): Promise<AttachedRespcast>
/* oxlint-enable typescript/no-unnecessary-type-parameters */
/** Last, because `Parameters<typeof attach>` takes this overload. */
export function attach(
  server: Server | HttpsServer,
  options?: AttachOptions,
): Promise<AttachedRespcast>
export function attach(server: HostServer, options: AttachOptions = {}): Promise<object> {
  return attachTo(server as Server, options).catch(failStart)
}

async function attachTo(server: Server, options: AttachOptions): Promise<AttachedRespcast> {
  checkServer(server)
  checkOptions(options)
  const { methods, starter, stop } = await runOn(server, options)
  await starter.attempted().catch(async (error: unknown) => {
    await stop()
    throw error
  })
  starter.started.catch((error: unknown) => failServer(server, error))
  return { ...methods, close: () => stop() }
}

function checkServer(server: unknown): void {
  // `node:http2` does not export its server classes.
  if (server instanceof NetServer && 'updateSettings' in server) {
    throw new TypeError(
      "attach does not support HTTP/2 servers, such as Vite's with server.https. Pass a node:http or node:https server, and terminate TLS and HTTP/2 at a proxy",
    )
  }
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
