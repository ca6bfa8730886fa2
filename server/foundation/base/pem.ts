import { decodeTextFile } from './text-encoding.ts'

/** A block that starts a line or a value, or follows another block. One that is commented out stays so. */
const BLOCK =
  /(?<=^["']?|[=:] ?["']?|-----)[ \t]*-----BEGIN ([A-Z\d ]+)-----((?:(?!-----).)*)-----END \1-----\n?/gms

/** Headers of a key in OpenSSL's traditional encryption (RFC 1421). */
const HEADER = /Proc-Type: 4,ENCRYPTED|DEK-Info: [\w-]+,(?:[\dA-Fa-f]{16}){1,2}/g

/**
 * Restores the strict form of PEM (RFC 7468) that OpenSSL needs. Accepts any text file, and blocks that are indented,
 * quoted, on one line, or escaped with `\n` as in JSON and environment files. Anything else is left for OpenSSL to reject.
 *
 * @throws RespcastError As {@link decodeTextFile}.
 */
export function normalizePem(bytes: Buffer, name: string): Buffer {
  const text = decodeTextFile(bytes, name)
    .replaceAll(/(?:\\+r)?\\+n/g, '\n')
    .replaceAll('\\/', '/')
  const strict = text.replaceAll(BLOCK, (block, label: string, body: string, at: number) => {
    const headers = body.match(HEADER) ?? []
    const base64 = body.replaceAll(HEADER, '').replaceAll(/\s/g, '')
    if (!/^[A-Za-z\d+/=]+$/.test(base64)) return block
    return [
      ...(at === 0 || /[\n-]/.test(text.charAt(at - 1)) ? [] : ['']),
      `-----BEGIN ${label}-----`,
      ...(headers.length === 0 ? [] : [...headers, '']),
      ...(base64.match(/.{1,64}/g) ?? []),
      `-----END ${label}-----\n`,
    ].join('\n')
  })
  return Buffer.from(strict, 'latin1')
}
