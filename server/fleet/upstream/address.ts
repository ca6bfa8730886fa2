import { isIP, isIPv6 } from 'node:net'
import { percentDecoded } from '../../foundation/config/upstream-url.ts'
import type { Node } from './node.ts'

/** The Redis or Valkey that gateways share, as the directive `upstream` names it. */
export interface UpstreamAddress {
  readonly kind: 'standalone' | 'sentinel' | 'cluster'
  readonly tls: boolean
  /** The server; the sentinels; or some nodes of the cluster, from which the others are learnt. Each once. */
  readonly nodes: readonly Node[]
  /** The name by which sentinels know the master. */
  readonly masterName?: string
  /** Of a single server. Absent for 0. */
  readonly database?: number
}

const KINDS: ReadonlyMap<string, Pick<UpstreamAddress, 'kind' | 'tls'>> = new Map([
  ['redis', { kind: 'standalone', tls: false }],
  ['rediss', { kind: 'standalone', tls: true }],
  ['redis+sentinel', { kind: 'sentinel', tls: false }],
  ['rediss+sentinel', { kind: 'sentinel', tls: true }],
  ['redis+cluster', { kind: 'cluster', tls: false }],
  ['rediss+cluster', { kind: 'cluster', tls: true }],
])

const DEFAULT_PORT = 6379
const SENTINEL_PORT = 26_379

const FORMS =
  'use redis://host:port, redis+sentinel://host,host,host/name or redis+cluster://host,host (rediss for TLS)'

/**
 * Reads the value of the directive `upstream`: `redis://host[:port][/db]`, `redis+sentinel://host[:port],.../name` or
 * `redis+cluster://host[:port],...`; with `rediss` in place of `redis` over TLS. IPv6 addresses stand in brackets.
 *
 * @param text A byte string.
 * @returns The address, or the reason why it is none, with a remedy. No part of the text is repeated: it may hold a password.
 */
export function parseUpstream(text: string): UpstreamAddress | string {
  // `family` makes ioredis try IPv6, as Node.js does by itself.
  const [, scheme = '', rest = ''] = /^([^:]*):\/\/(.*?)(?:\?family=[046])?$/s.exec(text) ?? []
  const form = KINDS.get(scheme.toLowerCase().replace(/^valkey/, 'redis'))
  // A password may hold any character, so it is looked for before anything else.
  const credentials = rest.lastIndexOf('@')
  if (credentials !== -1) {
    return rest.slice(0, credentials).includes(':')
      ? 'the URL must not contain a password; set upstream-password-file instead, and upstream-user for the user'
      : 'the URL has a username but no password; write user:password@ or :password@, or set upstream-user and upstream-password-file'
  }
  if (!form) return `missing or unknown URL scheme; ${FORMS}`
  if (/[?#]/.test(rest)) return 'URL parameters are not supported; use the upstream-* directives'
  const slash = rest.indexOf('/')
  const path = slash === -1 ? '' : rest.slice(slash + 1)
  const nodes = readNodes(
    (slash === -1 ? rest : rest.slice(0, slash)).split(','),
    form.kind === 'sentinel' ? SENTINEL_PORT : DEFAULT_PORT,
  )
  if (typeof nodes === 'string') return nodes
  switch (form.kind) {
    case 'standalone':
      if (nodes.length > 1) {
        return 'redis:// takes a single host; use redis+sentinel:// for Sentinel or redis+cluster:// for Cluster'
      }
      if (!/^\d{0,5}$/.test(path))
        return 'the path must be a database number; use one such as /1, or remove it'
      return { ...form, nodes, ...(Number(path) > 0 && { database: Number(path) }) }
    case 'cluster':
      if (path !== '') return 'a cluster URL takes no name or database; remove the path'
      return { ...form, nodes }
    case 'sentinel':
      if (path === '') {
        return 'the master name is missing; append it, as in redis+sentinel://host,host,host/mymaster'
      }
      return withMasterName({ ...form, nodes }, path)
  }
}

/** Sentinel allows any name without spaces or control characters. A literal slash would be a database number. */
function withMasterName(address: UpstreamAddress, path: string): UpstreamAddress | string {
  const masterName = percentDecoded(path)
  if (path.includes('/') || !/^[!-~\x80-\xff]+$/.test(masterName)) {
    return 'invalid master name (no spaces, control characters or database number); use the name that the sentinels monitor, with %2F for a slash'
  }
  return { ...address, masterName }
}

function readNodes(texts: readonly string[], defaultPort: number): Node[] | string {
  const nodes = new Map<string, Node>()
  for (const text of texts) {
    const node = readNode(text, defaultPort)
    if (typeof node === 'string') return node
    const key = `${node.host} ${node.port}`
    // A sentinel that counted twice would be a majority too early.
    if (nodes.has(key)) return 'duplicate host; list each host once'
    nodes.set(key, node)
  }
  return [...nodes.values()]
}

function readNode(text: string, defaultPort: number): Node | string {
  const [, address, name, portText] = /^(?:\[([^[\]]*)\]|([^:[\]]+))(?::(.*))?$/s.exec(text) ?? []
  if (text === '' || /^:\d*$/.test(text)) return `a host is missing; ${FORMS}`
  const host = (address ?? name ?? '').toLowerCase()
  const isGood = name === undefined ? isIPv6(host) : isHost(name) && !portText?.includes(':')
  if (!isGood) {
    return 'invalid hostname or IP address; put IPv6 addresses in brackets, as in redis://[::1]:6379'
  }
  const port = portText === undefined ? defaultPort : Number(portText)
  if (portText !== undefined && (!/^\d{1,5}$/.test(portText) || port < 1 || port > 65_535)) {
    return 'the port must be a number from 1 to 65535; put it after the host, as in redis://127.0.0.1:6379'
  }
  return { host, port }
}

function isHost(text: string): boolean {
  if (/^[\d.]+$/.test(text)) return isIP(text) === 4
  return text.length <= 253 && /^[\w-]+(\.[\w-]+)*\.?$/.test(text)
}
