import { isUtf8 } from 'node:buffer'
import { MIMEType, TextDecoder } from 'node:util'
import { detectEncoding, isValidText, toUtf8 } from '../../base/text-encoding.ts'
import { badRequest, type Failure } from '../failure.ts'

/**
 * Encodings whose label does not override valid UTF-8. HTTP libraries add ISO-8859-1 or US-ASCII (both mean windows-1252) to any
 * body by default, and real UTF-16 is recognized by its bytes.
 */
const WEAK_ENCODINGS = new Set(['utf-8', 'windows-1252', 'utf-16le', 'utf-16be'])

/**
 * Converts a JSON body to UTF-8. A BOM or the zero bytes of UTF-16 and UTF-32 decide first, then the `charset` of `Content-Type`.
 *
 * @returns A failure that names the encoding, if the body is invalid in it or it is unknown.
 */
export function jsonAsUtf8(body: Buffer, contentType = ''): Buffer | Failure {
  const { encoding, bomBytes } = detectEncoding(body)
  if (encoding !== 'UTF-8' || bomBytes > 0)
    return isValidText(body) ? toUtf8(body) : invalid(encoding)
  const charset = charsetOf(contentType)
  const decoder = charset === undefined ? undefined : decoderOf(charset)
  if ((decoder === undefined || WEAK_ENCODINGS.has(decoder.encoding)) && isUtf8(body)) return body
  if (charset === undefined) return invalid('UTF-8')
  if (decoder === undefined) {
    const message = `the charset ${JSON.stringify(charset)} is not supported; send UTF-8`
    return { status: 415, code: 'UNSUPPORTED', message }
  }
  try {
    // Without `stream`, some versions of Node.js decode windows-1252 as ISO-8859-1, which has no euro sign.
    return Buffer.from(decoder.decode(body, { stream: true }) + decoder.decode())
  } catch {
    return invalid(charset)
  }
}

function charsetOf(contentType: string): string | undefined {
  if (!/charset/i.test(contentType)) return undefined
  try {
    return new MIMEType(contentType).params.get('charset') ?? undefined
  } catch {
    return undefined
  }
}

function decoderOf(charset: string): TextDecoder | undefined {
  try {
    return new TextDecoder(charset, { fatal: true })
  } catch {
    return undefined
  }
}

function invalid(encoding: string): Failure {
  return badRequest(
    `the request body is not valid ${encoding}; send UTF-8, or declare the body's charset in Content-Type`,
  )
}
