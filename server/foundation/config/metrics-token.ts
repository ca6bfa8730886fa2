import { RespcastError } from '../base/errors.ts'
import { decodeTextFile } from '../base/text-encoding.ts'
import { readNamedFile } from '../storage/files.ts'
import type { Settings } from './settings.ts'

/** Shorter ones can be guessed. */
const LEAST_BYTES = 16

/**
 * The token that `/metrics` wants, of `metrics-token-file` or `metrics-token`; white space around it does not count.
 *
 * @returns A byte string; undefined where none is set.
 * @throws RespcastError `ERR_CONFIG` names the directive, and never repeats the token.
 */
export function readMetricsToken(settings: Settings): string | undefined {
  const path = settings.path('metrics-token-file')
  const directive = path === '' ? 'metrics-token' : `metrics-token-file ${path}`
  const text =
    path === ''
      ? settings.text('metrics-token')
      : decodeTextFile(readNamedFile('metrics-token-file', path), directive)
  if (path === '' && text === '') return undefined
  const token = text.trim()
  if (/^[!-~]+$/.test(token) && token.length >= LEAST_BYTES) return token
  throw new RespcastError(
    'ERR_CONFIG',
    `${directive}: the token must be at least ${LEAST_BYTES} printable characters without spaces. Generate one with: openssl rand -hex 32`,
    { directives: [path === '' ? 'metrics-token' : 'metrics-token-file'] },
  )
}
