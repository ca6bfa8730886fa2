// Decides whether a command acts at a URL or over RESP.

import { connectionOf } from '../../../backend/settings.ts'
import { BackendError, badArgument } from '../../../../shared/operations/error.ts'
import { isLoopback } from '../../../foundation/base/addresses.ts'
import type { Invocation } from './arguments.ts'
import { localConfiguration } from './target.ts'

/** The server of `--url` or `RESPCAST_URL`. */
export interface Remote {
  /** One for each gateway, without a trailing slash. They hold no credentials. */
  readonly urls: readonly string[]
  /** That of the first gateway. */
  readonly webSocketUrl: string
  readonly isAdmin: boolean
}

/** The end of a URL at which a public listener acts as the admin listener. */
export const ADMIN_PATH = /(?<!\/)\/admin$/

/** A configuration file, or a directive with the RESP address. */
const NAMES_SERVER = /^(?!--)|^--(port|tls-port|bind|include)=/

/** @returns Undefined if the command uses RESP. @throws {BackendError | RespcastError} */
export function findRemote(invocation: Invocation): Remote | undefined {
  return invocation.url !== undefined || usesExportedUrl(invocation)
    ? remoteOf(invocation)
    : undefined
}

/** Reports whether `RESPCAST_URL` decides where a command acts. @throws RespcastError */
function usesExportedUrl(invocation: Invocation): boolean {
  return (
    invocation.url === undefined &&
    exportedUrl() !== '' &&
    !invocation.argv.some((arg) => NAMES_SERVER.test(arg)) &&
    !listed(exportedUrl()).some((url) => isOwnServer(url, invocation))
  )
}

/** Reads the URL, even that of this machine's server. @throws {BackendError} */
export function remoteOf({ url, argv: [other] }: Invocation): Remote {
  if (url === undefined && exportedUrl() === '')
    throw badArgument('--url', 'or RESPCAST_URL is required')
  const [source, text] = url === undefined ? ['RESPCAST_URL', exportedUrl()] : ['--url', url]
  if (other !== undefined) {
    const name = other.startsWith('--') ? other.replace(/=.*/s, '') : 'a configuration file'
    throw badArgument(source, `cannot be combined with ${name}`)
  }
  const urls = basesOf(source, text)
  const [first = ''] = urls
  const isAdmin = ADMIN_PATH.test(first)
  const [given = ''] = listed(text)
  const hasWsPath = !isAdmin && /^wss?:\/\/[^/]+\/[^/]/i.test(given)
  return { urls, isAdmin, webSocketUrl: hasWsPath ? given : webSocketUrlOf(first) }
}

/** @param path The server's `ws-path`. */
export function webSocketUrlOf(base: string, path = '/ws'): string {
  return base.replace(/^http/, 'ws') + path
}

/** Reports whether a URL names this machine. */
export function isLocal({ hostname }: URL): boolean {
  return hostname === 'localhost' || isLoopback(hostname.replaceAll(/[[\]]/g, ''))
}

/** `backend.env` sets the URL on the server's own machine too. There RESP is better, because users other than `backend` can log in. */
function isOwnServer(text: string, invocation: Invocation): boolean {
  if (!URL.canParse(text)) return false
  const url = new URL(text)
  if (!isLocal(url) || /\/(admin|respcast)(\/ws)?\/*$/.test(url.pathname)) return false
  if (/^(redis|valkey)s?:$/.test(url.protocol)) return true
  // These are the variables of `--platform`, which has no RESP port.
  if (process.env['RESPCAST_CHANNELS']) return false
  const { config } = localConfiguration(invocation, () => {})
  const port = Number(url.port || (/^(http|ws)s:$/.test(url.protocol) ? 443 : 80))
  // That is the login of an embedded server, which has no configuration here.
  const hasAdmin = Boolean(process.env['RESPCAST_ADMIN_PASSWORD']) && !config.isConfigured
  if (hasAdmin && port === config.integer('admin-port')) return false
  const hasResp = config.integer('port') !== 0 || config.integer('tls-port') !== 0
  return hasResp && [config.integer('http-port'), config.integer('admin-port')].includes(port)
}

/** Its error does not repeat the text, which may hold a password. */
function basesOf(source: string, url: string): readonly string[] {
  try {
    return connectionOf({ url, username: '', password: '' }).urls
  } catch {
    const problem =
      'must be a URL such as https://push.example.com, without a login, a query or a fragment. For RESP, pass a configuration file or --port'
    throw source === '--url'
      ? badArgument(source, problem)
      : new BackendError({ code: 'CONFIG', message: `${source} ${problem}`, retry: false })
  }
}

function exportedUrl(): string {
  return process.env['RESPCAST_URL']?.trim() ?? ''
}

function listed(text: string): string[] {
  return text.trim().split(/[\s,]+/)
}
