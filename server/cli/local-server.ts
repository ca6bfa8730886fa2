import { X509Certificate } from 'node:crypto'
import { encodeCommand, type CommandArgument } from '../../shared/resp/command.ts'
import { RespReader } from '../../shared/resp/reader.ts'
import { isError, type RespValue } from '../../shared/resp/types.ts'
import { systemClock } from '../base/clock.ts'
import { RespcastError } from '../base/errors.ts'
import { normalizePem } from '../base/pem.ts'
import { openSocket } from '../upstream/socket.ts'
import type { Node } from '../upstream/node.ts'
import type { UpstreamTls } from '../upstream/settings.ts'
import type { Settings } from '../config/settings.ts'
import { readNamedFile } from '../storage/files.ts'

/** The longest time from the connect to the last reply. */
const TIMEOUT_MS = 10_000

/** Returns the address at which this machine reaches a listener, given a directive such as `bind`. */
export function localHost([bind = '127.0.0.1']: readonly string[]): string {
  return bind
    .replace(/^-/, '')
    .replace(/^(\*|0\.0\.0\.0)$/, '127.0.0.1')
    .replace(/^(::\*|::)$/, '::1')
}

/**
 * Returns the TLS options for the server that runs with a configuration. Its certificate need not name the local address, so the
 * client trusts the configured certificate itself, under that certificate's first name.
 *
 * @throws RespcastError `ERR_CONFIG`: a file cannot be used.
 */
export function localTls(settings: Settings): UpstreamTls {
  const pem = (
    name: 'tls-cert-file' | 'tls-client-cert-file' | 'tls-client-key-file',
  ): Buffer | undefined =>
    settings.text(name) === '' ? undefined : normalizePem(readNamedFile(name, settings.path(name)))
  const certificate = parseCertificate(pem('tls-cert-file'))
  const name =
    /(?:DNS|IP Address):([^,]+)/.exec(certificate.subjectAltName ?? '') ??
    /^CN=(.*)/m.exec(certificate.subject)
  return {
    ca: certificate.toString(),
    allowPartialTrustChain: true,
    servername: name?.[1],
    cert: pem('tls-client-cert-file'),
    key: pem('tls-client-key-file'),
    passphrase: settings.text('tls-client-key-file-pass') || undefined,
  }
}

function parseCertificate(pem: Buffer | undefined): X509Certificate {
  try {
    return new X509Certificate(pem ?? '')
  } catch (cause) {
    const message = "tls-cert-file: set it to the server's certificate, in PEM format."
    throw new RespcastError('ERR_CONFIG', message, { cause })
  }
}

/**
 * Runs commands on a new connection. Each waits for the reply before it, so that nothing runs as `default` after a failed AUTH.
 *
 * @returns The first error reply, or else the last reply.
 * @throws Error The connection failed, closed or timed out, or the peer does not speak RESP.
 */
export async function runCommands(
  node: Node,
  tls: UpstreamTls | undefined,
  commands: readonly (readonly CommandArgument[])[],
): Promise<RespValue> {
  const socket = openSocket(node, tls)
  const reader = new RespReader()
  const unsent = commands.map(encodeCommand)
  return new Promise((resolve, reject) => {
    const timer = systemClock.after(TIMEOUT_MS, () => fail(new Error('timeout')))
    const close = (): void => {
      timer.cancel()
      socket.destroy()
    }
    const fail = (error: Error): void => {
      close()
      reject(error)
    }
    const proceed = (reply: RespValue): void => {
      const next = isError(reply) ? undefined : unsent.shift()
      if (next !== undefined) return void socket.write(next)
      close()
      resolve(reply)
    }
    const read = (chunk: Buffer): void => {
      try {
        // The reader keeps its chunks, and the socket reuses their memory.
        reader.push(Buffer.from(chunk))
        const reply = reader.next()
        if (reply !== undefined) proceed(reply)
      } catch (cause) {
        fail(new Error('not a RESP port', { cause }))
      }
    }
    socket.on(tls === undefined ? 'connect' : 'secureConnect', () => proceed(null))
    socket.on('data', read).on('lent', read).on('error', fail)
    socket.on('close', () => fail(new Error('connection closed')))
  })
}
