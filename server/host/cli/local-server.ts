import { X509Certificate } from 'node:crypto'
import { RespcastError } from '../../foundation/base/errors.ts'
import { normalizePem } from '../../foundation/base/pem.ts'
import type { UpstreamTls } from '../../fleet/upstream/settings.ts'
import type { Settings } from '../../foundation/config/settings.ts'
import { readNamedFile } from '../../foundation/storage/files.ts'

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
    settings.text(name) === ''
      ? undefined
      : normalizePem(readNamedFile(name, settings.path(name)), name)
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
