import type { Server } from 'node:http'
import { fastify, type FastifyInstance } from 'fastify'
import { trustOf } from '../base/addresses.ts'
import type { Settings } from '../config/settings.ts'
import { visibleLogOf } from './host/log.ts'
import { NO_COMPILERS } from '../http/schema-compilers.ts'
import type { EmbedOptions } from './options.ts'

/** Creates a Fastify instance for an application's server, which stays as it is. */
export function borrow(server: Server, config: Settings, options: EmbedOptions): FastifyInstance {
  const isTrusted = trustOf(config.list('trusted-proxies'))
  const listeners = server.listeners('clientError')
  const app = fastify({
    serverFactory: () => server,
    // The peer of a Unix socket has no address.
    trustProxy:
      isTrusted &&
      ((address: string | undefined) =>
        isTrusted(address ?? (typeof server.address() === 'string' ? '127.0.0.1' : ''))),
    // Routes reject new clients themselves. Fastify's own 503 would stop an EventSource for good.
    return503OnClosing: false,
    schemaController: NO_COMPILERS,
  })
  for (const listener of server.listeners('clientError'))
    if (!listeners.includes(listener)) server.off('clientError', listener as () => void)
  if (!isTrusted) warnOfProxy(app, options)
  return app
}

/** The application's own setting, such as `trust proxy` in Express, cannot apply. */
function warnOfProxy(app: FastifyInstance, options: EmbedOptions): void {
  const log = options.log ?? visibleLogOf(app)
  let hasWarned = false
  app.addHook('onRequest', ({ headers, ip }, _reply, done) => {
    if (!hasWarned && headers['x-forwarded-for'] !== undefined) {
      hasWarned = true
      log.warn(
        { address: ip },
        'X-Forwarded-For is ignored. If this address is your proxy, add it to trusted-proxies, or all browsers share the limits of one address',
      )
    }
    done()
  })
}
