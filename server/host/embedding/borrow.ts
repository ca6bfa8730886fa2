import type { Server } from 'node:http'
import { fastify, type FastifyInstance } from 'fastify'
import type { Settings } from '../../foundation/config/settings.ts'
import { expectsProxy } from './expected-proxy.ts'
import { visibleLogOf } from './host/log.ts'
import { proxyTrustOf, readForwarded } from '../../net/http/proxy/trust.ts'
import { NO_COMPILERS } from '../../net/http/schema-compilers.ts'
import type { EmbedOptions } from './options.ts'

const QUIET = { warn: (): void => {} }

/** Creates a Fastify instance for an application's server, which stays as it is. */
export function borrow(server: Server, config: Settings, options: EmbedOptions): FastifyInstance {
  const isTrusted = proxyTrustOf(config)
  const listeners = server.listeners('clientError')
  const app = fastify({
    serverFactory: () => server,
    // The peer of a Unix socket has no address.
    trustProxy:
      isTrusted &&
      ((address: string | undefined, hop: number) =>
        isTrusted(address ?? (typeof server.address() === 'string' ? '127.0.0.1' : ''), hop)),
    // Routes reject new clients themselves. Fastify's own 503 would stop an EventSource for good.
    return503OnClosing: false,
    schemaController: NO_COMPILERS,
  })
  for (const listener of server.listeners('clientError'))
    if (!listeners.includes(listener)) server.off('clientError', listener as () => void)
  // The application's own setting, such as `trust proxy` in Express, cannot apply.
  readForwarded(app, config, expectsProxy(options) ? QUIET : (options.log ?? visibleLogOf(app)))
  return app
}
