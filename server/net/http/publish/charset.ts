import { isUtf8 } from 'node:buffer'
import { getBOMEncoding, normalizeEncoding } from '@exodus/bytes/encoding-lite.js'
import { badRequest, type Failure } from '../failure.ts'

/** Labels that do not override valid UTF-8, since HTTP libraries add them to any body. ISO-8859-1 and US-ASCII mean windows-1252. */
const WEAK_LABELS = new Set([null, 'utf-8', 'windows-1252', 'utf-16le', 'utf-16be'])

/**
 * Converts a JSON body to UTF-8, by its byte order mark or else the `charset` of `Content-Type`.
 *
 * @returns A failure that names the encoding, if the body is invalid in it or it is unknown.
 */
export function jsonAsUtf8(body: Buffer, contentType = ''): Buffer | Failure {
  const marked = getBOMEncoding(body)
  const charset = marked ?? /;\s*charset="?([^";\s]+)/i.exec(contentType)?.[1] ?? 'UTF-8'
  const isLabelWeak = !marked && WEAK_LABELS.has(normalizeEncoding(charset))
  // No JSON has a NUL, but UTF-16 and UTF-32 that are read as another encoding do.
  if (isLabelWeak && isUtf8(body) && !body.includes(0)) return body
  try {
    const json = new TextDecoder(charset, { fatal: true }).decode(body)
    if (!json.includes('\0')) return Buffer.from(json)
  } catch (error) {
    const message = `the charset ${JSON.stringify(charset)} is not supported; send UTF-8`
    if (error instanceof RangeError) return { status: 415, code: 'UNSUPPORTED', message }
  }
  return badRequest(
    `the request body is not valid ${charset}; send UTF-8, or declare the body's charset in Content-Type`,
  )
}
