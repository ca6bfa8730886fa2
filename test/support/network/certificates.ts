// A polyfill that @peculiar/x509 requires.
import 'reflect-metadata'
import { KeyObject, webcrypto } from 'node:crypto'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import * as x509 from '@peculiar/x509'

/** A certificate and its key, as the paths of PEM files. */
export interface KeyPair {
  readonly cert: string
  readonly key: string
}

/** Certificates that are good for a day, by an authority of their own. */
export interface Certificates {
  /** The authority that signed all but the stranger. */
  readonly ca: string
  /** For 127.0.0.1 and localhost. */
  readonly server: KeyPair
  readonly client: KeyPair
  /** For 127.0.0.1 too, after a renewal. */
  readonly renewed: KeyPair
  /** Signed by itself. */
  readonly stranger: KeyPair
  /** Deletes the files. */
  remove(): void
}

interface Issued extends KeyPair {
  readonly subject: string
  readonly privateKey: webcrypto.CryptoKey
}

const ECDSA = { name: 'ECDSA', namedCurve: 'P-256', hash: 'SHA-256' }
export const RSA = {
  name: 'RSASSA-PKCS1-v1_5',
  modulusLength: 2048,
  publicExponent: new Uint8Array([1, 0, 1]),
  hash: 'SHA-256',
}
const DAY_MS = 86_400_000

/** Generates the certificates in a temporary folder. */
export async function makeCertificates(
  algorithm: typeof ECDSA | typeof RSA = ECDSA,
): Promise<Certificates> {
  const dir = mkdtempSync(join(tmpdir(), 'respcast-tls-'))
  const issue = async (name: string, extension: x509.Extension, by?: Issued): Promise<Issued> => {
    const { publicKey, privateKey } = await webcrypto.subtle.generateKey(algorithm, true, ['sign'])
    const subject = `CN=${name}`
    const certificate = await x509.X509CertificateGenerator.create({
      subject,
      issuer: by?.subject ?? subject,
      notAfter: new Date(Date.now() + DAY_MS),
      publicKey,
      signingKey: by?.privateKey ?? privateKey,
      signingAlgorithm: algorithm,
      extensions: [extension],
    })
    const [cert, key] = [join(dir, `${name}.crt`), join(dir, `${name}.key`)]
    writeFileSync(cert, `${certificate.toString('pem')}\n`)
    const pem = KeyObject.from(privateKey).export({ type: 'pkcs8', format: 'pem' })
    writeFileSync(key, pem, { mode: 0o600 })
    return { cert, key, subject, privateKey }
  }
  const authority = new x509.BasicConstraintsExtension(true, undefined, true)
  const loopback = new x509.SubjectAlternativeNameExtension([
    { type: 'ip', value: '127.0.0.1' },
    { type: 'dns', value: 'localhost' },
  ])
  const clientAuth = new x509.ExtendedKeyUsageExtension([x509.ExtendedKeyUsage.clientAuth])
  const ca = await issue('ca', authority)
  const pair = ({ cert, key }: KeyPair): KeyPair => ({ cert, key })
  return {
    ca: ca.cert,
    server: pair(await issue('server', loopback, ca)),
    client: pair(await issue('client', clientAuth, ca)),
    renewed: pair(await issue('renewed', loopback, ca)),
    stranger: pair(await issue('stranger', authority)),
    remove: () => rmSync(dir, { recursive: true, force: true }),
  }
}
