import { isLoopback, isPrivate, plainAddress } from '../../../foundation/base/addresses.ts'
import type { Client, Place } from '../../../access/client/client.ts'
import { trustedHops } from '../../../foundation/config/listeners.ts'
import { isOwnListener, type Entrance, type EntranceRequest } from '../access/entrance.ts'
import { peerAddress } from '../headers.ts'
import type { HttpHost } from '../http-host.ts'
import { proxyTrustOf } from './trust.ts'

/** The shares of `ws-max-connections-per-ip` at which a likely proxy, and any other peer, is reported. */
const EARLY_SHARE = 1 / 16
const LATE_SHARE = 1 / 2

/** Fewer connections may be the tabs of one user. */
const MIN_CONNECTIONS = 4

/** An address is reported once while it has connections. */
const reported = new WeakSet<Place>()

/**
 * Warns of a proxy that hides its clients' addresses, before they reach the limit of one address. It counts open connections, because
 * a single request without `X-Forwarded-For` may be a health check or a backend.
 */
export function warnOfSharedAddress(
  client: Client,
  request: EntranceRequest,
  entrance: Entrance<Pick<HttpHost, 'clients' | 'publicLimits'>>,
): void {
  const { place } = client
  const { clients, config, peerLog, publicLimits } = entrance.core
  const limit = config.integer('ws-max-connections-per-ip')
  if (!place || limit === 0 || entrance.listener !== 'public' || reported.has(place)) return
  const connections = publicLimits.sparesUsers('ws-max-connections-per-ip')
    ? clients.guests.connectionsBeside(client)
    : place.clients
  if (connections < Math.max(MIN_CONNECTIONS, limit * EARLY_SHARE)) return
  const address = peerAddress(request)
  const isInternal = isPrivate(address)
  const hop = Math.max(0, request.ips?.findLastIndex((each) => plainAddress(each)) ?? 0)
  // The proxy works, and these users share a network.
  if (hop > 0 && !isInternal) return
  // The Fastify plugin has the application's trustProxy, without which there are no `ips`.
  const trust = request.ips !== undefined && proxyTrustOf(config)
  const isTrusted = trust && trust(address, hop)
  const isLikelyProxy = hop === 0 && (isTrusted || (isInternal && !isLocalPage(request)))
  if (!isLikelyProxy && connections < limit * LATE_SHARE) return
  reported.add(place)

  const forwarded = String(request.headers['x-forwarded-for'] ?? '').split(',')
  const sendsAddress = plainAddress(forwarded.at(-1 - hop) ?? '') !== undefined
  const header = config.text('client-ip-header')
  const line =
    header === '' && trustedHops(config) > 1
      ? 'X-Forwarded-For $proxy_add_x_forwarded_for'
      : `${header || 'X-Forwarded-For'} $remote_addr`
  const ofPlugin = isOwnListener(entrance)
    ? ''
    : " (with the Fastify plugin, to Fastify's trustProxy)"
  const steps = [
    !sendsAddress && `have it send each client's address (nginx: proxy_set_header ${line};)`,
    (sendsAddress || !isTrusted) && `add ${address} to trusted-proxies${ofPlugin}`,
  ]
  const fix = steps.filter(Boolean).join(', and ')
  peerLog.write('sharedAddress', () => ({ address, connections, limit, fix }))
}

/** `Origin` comes first, because nginx by default replaces `Host` with the address that it forwards to. */
function isLocalPage({ headers, host }: EntranceRequest): boolean {
  const url = headers.origin ?? headers.referer ?? `http://${host}`
  const name = URL.canParse(url) ? new URL(url).hostname : ''
  return isLoopback(plainAddress(name) ?? name) || name.endsWith('.localhost')
}
