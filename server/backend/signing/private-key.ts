// jose imports only PKCS #8, while OpenSSL's commands also write the traditional forms of RSA and EC keys.

import { byteString } from '../../../shared/base/bytes.ts'
import { MintFault } from '../../../shared/token/mint.ts'

const BLOCK = /-----BEGIN (RSA |EC )?PRIVATE KEY-----([A-Za-z\d+/=\s]+)-----END/

/** DER of the object identifiers (RFC 8017, RFC 5480). */
const RSA_KEY = [6, 9, 42, 134, 72, 134, 247, 13, 1, 1, 1, 5, 0]
const EC_KEY = [6, 7, 42, 134, 72, 206, 61, 2, 1]
const CURVES: Readonly<Record<string, readonly number[]>> = {
  ES256: [6, 8, 42, 134, 72, 206, 61, 3, 1, 7],
  ES384: [6, 5, 43, 129, 4, 0, 34],
  ES512: [6, 5, 43, 129, 4, 0, 35],
}

const [OCTET_STRING, SEQUENCE] = [4, 48]
const VERSION = [2, 1, 0]

/**
 * Converts a PEM private key to PKCS #8 PEM. It may be in any Unicode encoding, indented, on one line, or escaped as in JSON.
 *
 * @param algorithm Names the curve of a traditional EC key.
 * @throws {MintFault}
 */
export function pkcs8Of(pem: unknown, algorithm: string): string {
  // PEM is ASCII, so its UTF-16 and UTF-32 differ only by zero bytes.
  const text = (pem instanceof Uint8Array ? new TextDecoder().decode(pem) : String(pem))
    .replaceAll('\0', '')
    .replaceAll(/\\+[rn]/g, '\n')
    .replaceAll('\\/', '/')
  const [, form, base64 = ''] = BLOCK.exec(text) ?? []
  const key = decoded(base64)
  if (key.length === 0) throw new MintFault('privateKey must be an unencrypted PEM private key')
  const type = form === 'RSA ' ? RSA_KEY : [...EC_KEY, ...(CURVES[algorithm] ?? [])]
  const pkcs8 = form
    ? der(SEQUENCE, [...VERSION, ...der(SEQUENCE, type), ...der(OCTET_STRING, key)])
    : key
  return `-----BEGIN PRIVATE KEY-----\n${btoa(byteString(Uint8Array.from(pkcs8)))}\n-----END PRIVATE KEY-----`
}

function decoded(base64: string): number[] {
  try {
    return Array.from(atob(base64), (char) => char.charCodeAt(0))
  } catch {
    return []
  }
}

function der(tag: number, content: readonly number[]): number[] {
  const { length } = content
  const size =
    length < 128 ? [length] : length < 256 ? [129, length] : [130, length >> 8, length & 255]
  return [tag, ...size, ...content]
}
