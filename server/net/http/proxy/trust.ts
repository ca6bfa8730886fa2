import type { FastifyInstance } from 'fastify'
import { plainAddress, trustOf } from '../../../foundation/base/addresses.ts'
import type { PlainLog } from '../../../foundation/base/log.ts'
import { isBehindProxy, trustedHops } from '../../../foundation/config/listeners.ts'
import type { Settings } from '../../../foundation/config/settings.ts'

/** Reports whether an address is a trusted proxy. Hop 0 is the peer of the socket. */
export type ProxyTrust = (address: string, hop?: number) => boolean

/** Fastify's `trustProxy`. */
export function proxyTrustOf(settings: Settings): ProxyTrust | false {
  const hops = trustedHops(settings)
  const isListed = trustOf(settings.list('trusted-proxies'))
  return (
    isBehindProxy(settings) && ((address, hop = 0) => hop < hops || (isListed && isListed(address)))
  )
}

/** Applies `client-ip-header`, and warns once of a proxy that is not trusted. Add it before any hook that reads the client's address. */
export function readForwarded(
  app: FastifyInstance,
  settings: Settings,
  log: Pick<PlainLog, 'warn'>,
): void {
  const name = settings.text('client-ip-header').toLowerCase()
  let hasWarned = false
  app.addHook('onRequest', (request, _reply, done) => {
    const { headers } = request.raw
    // Of repeated headers, the last is the proxy's.
    const client = name && plainAddress(`${headers[name]?.toString().split(',').at(-1)}`)
    if (client) headers['x-forwarded-for'] = client
    if (!hasWarned && headers['x-forwarded-for'] && (request.ips?.length ?? 1) === 1) {
      hasWarned = true
      log.warn(
        { address: request.ip, directives: ['trusted-proxies', 'trusted-proxy-hops'] },
        'X-Forwarded-For is ignored. If this address is your proxy, add it to trusted-proxies or set trusted-proxy-hops, or all browsers share the limits of one address',
      )
    }
    done()
  })
}
