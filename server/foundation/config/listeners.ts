import { leavesLoopback } from '../base/addresses.ts'
import type { DirectiveName } from './directives.ts'
import type { Settings } from './settings.ts'
import { TLS } from './tables/network.ts'

/** The directives that say whether clients of a TLS listener need a certificate: RESP, public HTTP, administrators' HTTP. */
export type AuthDirective = 'tls-auth-clients' | 'http-tls-auth-clients' | 'admin-tls-auth-clients'

/** The directives whose change gives connections to come another certificate, or other rules for the handshake. */
export const TLS_DIRECTIVES = (Object.keys(TLS) as DirectiveName[]).filter(
  (name) => !name.startsWith('tls-client-'),
)

/** The listeners that speak TLS, by the directive about their clients' certificates. */
export function tlsListeners(settings: Settings): AuthDirective[] {
  const isHttps = settings.boolean('http-tls')
  return [
    ...(settings.integer('tls-port') > 0 ? (['tls-auth-clients'] as const) : []),
    ...(isHttps ? (['http-tls-auth-clients', 'admin-tls-auth-clients'] as const) : []),
  ]
}

/** Reports whether browsers beyond this machine can reach the public listener. */
export function servesTheWorld(settings: Settings): boolean {
  return settings.integer('http-port') !== 0 && leavesLoopback(settings.list('http-bind'))
}

/** The number of nearest HTTP proxies that are trusted whatever their addresses. */
export function trustedHops(settings: Settings): number {
  const isHeaderAlone =
    settings.text('client-ip-header') !== '' && settings.list('trusted-proxies').length === 0
  return Math.max(settings.integer('trusted-proxy-hops'), Number(isHeaderAlone))
}

export function isBehindProxy(settings: Settings): boolean {
  return settings.list('trusted-proxies').length > 0 || trustedHops(settings) > 0
}

/** Reports whether strangers reach the public listener, directly or through a proxy. The limits for strangers are on by default then. */
export function meetsStrangers(settings: Settings): boolean {
  const isProxied = settings.integer('http-port') !== 0 && isBehindProxy(settings)
  return isProxied || servesTheWorld(settings)
}

/** Reports whether the administrators' listener can be reached from beyond this machine. */
export function isAdminExposed(settings: Settings): boolean {
  return settings.integer('admin-port') !== 0 && leavesLoopback(settings.list('admin-bind'))
}

/** Reports whether RESP is served over TCP or TLS, and not only on a Unix socket. */
export function listensOnTcp(settings: Settings): boolean {
  return settings.integer('port') !== 0 || settings.integer('tls-port') !== 0
}
