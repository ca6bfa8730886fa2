// `RESPCAST_URL` may name a proxy of this folder's server, whose public listener allows less than its RESP port does.

import http from 'node:http'
import https from 'node:https'
import { BackendError } from '../../../shared/operations/error.ts'
import { hostAndPort } from '../../base/addresses.ts'
import { RespcastError } from '../../base/errors.ts'
import type { Settings } from '../../config/settings.ts'
import { IDENTITY_HEADER } from '../../http/identity.ts'
import { localHost, localTls } from '../local-server.ts'
import type { Invocation } from './arguments.ts'
import { localConfiguration } from './target.ts'
import { findRemote, remoteOf, usesExportedUrl, type Remote } from './url.ts'

const TIMEOUT_MS = 3_000

/** After these, a command is safe to repeat, and may succeed over RESP. */
const REJECTIONS = ['CONFIG', 'WRONGPASS', 'NOAUTH', 'NOPERM', 'NOAPI', 'BADRESPONSE', 'TOOLARGE']

/**
 * Runs a command where {@link findRemote} says. One that `RESPCAST_URL` rejects uses RESP, if that provably reaches the same server.
 *
 * @param act Gets undefined for RESP.
 */
export async function atIntendedServer(
  invocation: Invocation,
  report: (note: string) => void,
  act: (remote: Remote | undefined) => Promise<void>,
): Promise<void> {
  // Directives cannot apply to a URL.
  if (invocation.argv.length > 0 && (await namesLocalServer(invocation))) return act(undefined)
  const remote = findRemote(invocation)
  if (remote === undefined) return act(undefined)
  if (!remote.isAdmin && isUnlisted(invocation) && (await namesLocalServer(invocation)))
    return act(undefined)
  try {
    await act(remote)
  } catch (error) {
    if (!hasCode(error, REJECTIONS) || !(await namesLocalServer(invocation))) throw error
    report(`${error.code} at RESPCAST_URL, which is this folder's server: using its RESP port`)
    await act(undefined).catch((second: unknown) => {
      throw hasCode(second, ['NOAUTH']) ? error : second
    })
  }
}

/** Reports whether a command would use `RESPCAST_URL`, and that leads to the local server or its fleet. It sends no credentials. */
export async function namesLocalServer(invocation: Invocation): Promise<boolean> {
  const config = usesExportedUrl(invocation) ? respConfigOf(invocation) : undefined
  if (config === undefined || config.integer('http-port') === 0) return false
  const path = config.text('ws-path')
  const answers = remoteOf({ ...invocation, argv: [] }).urls.map(async (url) => {
    const name = (await nameAt(`${url}/api/`)) ?? (await nameAt(url + path))
    return name !== undefined && (await isKnownLocally(name, config).catch(() => false))
  })
  return (await Promise.all(answers)).every(Boolean)
}

/** Such a login would fail, and count towards the delay of failed logins. */
function isUnlisted(invocation: Invocation): boolean {
  const { user } = invocation
  if (user === undefined) return false
  const listed = respConfigOf(invocation)?.list('http-api-users') ?? []
  return listed.length > 0 && !listed.includes(user)
}

/** The local configuration, if it is usable and has a RESP port. */
function respConfigOf(invocation: Invocation): Settings | undefined {
  try {
    const { config } = localConfiguration(invocation, () => {})
    return config.integer('port') !== 0 || config.integer('tls-port') !== 0 ? config : undefined
  } catch (error) {
    if (error instanceof RespcastError) return undefined
    throw error
  }
}

async function nameAt(url: string): Promise<string | undefined> {
  const response = await fetch(url, {
    // No cache answers a POST.
    method: 'POST',
    headers: { [IDENTITY_HEADER]: '?' },
    redirect: 'manual',
    signal: AbortSignal.timeout(TIMEOUT_MS),
  }).catch(() => undefined)
  await response?.body?.cancel().catch(() => {})
  return response?.headers.get(IDENTITY_HEADER) ?? undefined
}

function isKnownLocally(name: string, config: Settings): Promise<boolean> {
  return new Promise((resolve, reject) => {
    const address = hostAndPort(localHost(config.list('http-bind')), config.integer('http-port'))
    const options = {
      agent: false,
      headers: { [IDENTITY_HEADER]: name },
      signal: AbortSignal.timeout(TIMEOUT_MS),
    }
    const request = config.boolean('http-tls')
      ? https.get(`https://${address}/readyz`, { ...options, ...localTls(config) })
      : http.get(`http://${address}/readyz`, options)
    request.on('error', reject).on('response', (response) => {
      resolve(response.resume().headers[IDENTITY_HEADER] === name)
    })
  })
}

function hasCode(error: unknown, codes: readonly string[]): error is BackendError {
  return error instanceof BackendError && codes.includes(error.code)
}
