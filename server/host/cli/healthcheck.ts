import { readFileSync } from 'node:fs'
import http from 'node:http'
import https from 'node:https'
import { hostAndPort } from '../../foundation/base/addresses.ts'
import { normalizePem } from '../../foundation/base/pem.ts'
import { loadConfig } from '../../foundation/config/load.ts'
import { Config } from '../../foundation/config/store.ts'
import { adminPorts } from '../../foundation/config/workers.ts'
import { localHost } from './local-server.ts'
import { parse } from './syntax/parse.ts'
import { HEALTHCHECK } from './syntax/table.ts'

/** Time for the answer, in ms. */
const TIMEOUT_MS = 3_000

/**
 * `respcast healthcheck [file] [--directive value ...]`: asks the administrators' listener of a running server whether it is
 * ready; for containers and service managers. With `workers`, every worker must be ready.
 *
 * @returns The exit code: 0 if it is.
 */
export async function healthcheck(args: readonly string[]): Promise<number> {
  const { flags, argv } = parse(HEALTHCHECK, args)
  const path = flags['--healthz'] ? '/healthz' : '/readyz'
  const config = new Config(loadConfig({ argv, env: process.env, cwd: process.cwd() }))
  const isPublic = config.boolean('platform') && config.integer('admin-port') === 0
  const ports = isPublic ? [config.integer('http-port')] : adminPorts(config)
  if (ports.length === 0) {
    process.stderr.write(
      'respcast healthcheck: the admin listener is disabled (admin-port 0), so readiness cannot be checked\n',
    )
    return 2
  }
  const results = await Promise.all(
    ports.map((port, index) =>
      isReady(config, port, path, ports.length > 1 ? `worker ${index}: ` : ''),
    ),
  )
  return results.every(Boolean) ? 0 : 1
}

/** Asks one admin listener, and prints its answer after `label`. */
async function isReady(
  config: Config,
  port: number,
  path: string,
  label: string,
): Promise<boolean> {
  const binds = config.list(config.integer('admin-port') === 0 ? 'http-bind' : 'admin-bind')
  const url = readinessUrl(binds, port, config.boolean('http-tls'), path)
  try {
    const { status, text } = await ask(url, config)
    // A directive such as `ws-path` may have put another route there.
    if (path !== '/readyz' && status !== 200 && status !== 503)
      return await isReady(config, port, '/readyz', label)
    process.stdout.write(`${label}${text}\n`)
    return status === 200
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException
    process.stderr.write(
      `respcast healthcheck: ${label}no response from ${url} (${code ?? 'timeout'})\n`,
    )
    return false
  }
}

/** @throws The system's error, or one without a code after the time. */
function ask(url: string, config: Config): Promise<{ status: number; text: string }> {
  const file = (name: 'tls-client-cert-file' | 'tls-client-key-file'): Buffer | undefined =>
    config.text(name) === '' ? undefined : normalizePem(readFileSync(config.path(name)), name)
  const options = {
    signal: AbortSignal.timeout(TIMEOUT_MS),
    // The server is asked at an address that its certificate need not name. Nothing secret is sent, nothing believed but a status.
    rejectUnauthorized: false,
    cert: file('tls-client-cert-file'),
    key: file('tls-client-key-file'),
    passphrase: config.text('tls-client-key-file-pass') || undefined,
  }
  return new Promise((resolve, reject) => {
    const asked = url.startsWith('https:') ? https.get(url, options) : http.get(url, options)
    asked.once('error', (error: NodeJS.ErrnoException) =>
      reject(error.name === 'AbortError' ? new Error('timeout') : error),
    )
    asked.once('response', (response) => {
      let text = ''
      response.setEncoding('utf8')
      response.on('data', (chunk: string) => (text += chunk))
      response.once('error', reject)
      response.once('end', () => resolve({ status: response.statusCode ?? 0, text }))
    })
  })
}

/**
 * The URL at which a server on this machine is asked whether it is ready.
 *
 * @param binds `admin-bind`.
 */
export function readinessUrl(
  binds: readonly string[],
  port: number,
  isTls: boolean,
  path = '/readyz',
): string {
  return `http${isTls ? 's' : ''}://${hostAndPort(localHost(binds), port)}${path}`
}
