import type { ErrorLine } from './reply-writer.ts'

/** Replies that share the code `ERR` on the wire, and that other transports must tell apart. */
export const KNOWN_ERRORS = {
  internal: 'ERR internal error',
  tooManyConnections: 'ERR too many connections of this user',
} as const satisfies Readonly<Record<string, ErrorLine>>
