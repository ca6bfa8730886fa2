import { hash, hkdfSync, randomBytes } from 'node:crypto'
import type { Server } from 'node:net'
import { Server as TlsServer } from 'node:tls'
import { RespcastError } from '../../foundation/base/errors.ts'
import { decodeTextFile } from '../../foundation/base/text-encoding.ts'
import type { Settings } from '../../foundation/config/settings.ts'
import { readNamedFile } from '../../foundation/storage/files.ts'

const DIRECTIVE = 'tls-ticket-key-file'

/** The sizes that Node.js and OpenSSL require. */
const KEY_BYTES = 48
const CONTEXT_LENGTH = 32

/** The options of a listener that decide which TLS sessions it resumes. */
export interface TicketOptions {
  readonly sessionIdContext: string
  readonly ticketKeys: Buffer
  /** The keys come from `tls-ticket-key-file`. */
  readonly sharesTickets: boolean
}

/**
 * Binds sessions to a listener's rules, because a resumed session skips the check of the client's certificate.
 *
 * @param rules The listener's other TLS options, without its own certificate and key.
 * @throws RespcastError `ERR_CONFIG`: the key file cannot be used.
 */
export function ticketOptions(settings: Settings, rules: object): TicketOptions {
  const path = settings.path(DIRECTIVE)
  const sharesTickets = path !== ''
  const secret = sharesTickets ? readSecret(path) : randomBytes(KEY_BYTES)
  const sessionIdContext = hash('sha256', JSON.stringify(rules)).slice(0, CONTEXT_LENGTH)
  const ticketKeys = Buffer.from(hkdfSync('sha256', secret, DIRECTIVE, sessionIdContext, KEY_BYTES))
  return { sessionIdContext, ticketKeys, sharesTickets }
}

/** `node:cluster` gives a worker the keys that the first one started with, which may have been rotated since. */
export function keepTicketKeys(server: Server, { sharesTickets, ticketKeys }: TicketOptions): void {
  if (sharesTickets && server instanceof TlsServer)
    server.once('listening', () => server.setTicketKeys(ticketKeys))
}

function readSecret(path: string): string {
  const secret = decodeTextFile(readNamedFile(DIRECTIVE, path), `${DIRECTIVE} ${path}`).trim()
  if (/^[!-~]{32,}$/.test(secret)) return secret
  throw new RespcastError(
    'ERR_CONFIG',
    `${DIRECTIVE} ${path}: the key must be one line of at least 32 printable characters without spaces. Generate one with: openssl rand -hex 32`,
    { directives: [DIRECTIVE] },
  )
}
