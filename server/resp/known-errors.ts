import type { ErrorLine } from './reply-writer.ts'

/** Replies that share their code with others on the wire, and that other transports must tell apart. */
export const KNOWN_ERRORS = {
  internal: 'ERR internal error',
  tokenRevoked: 'WRONGPASS token revoked',
  tooManyConnections: 'ERR too many connections of this user',
} as const satisfies Readonly<Record<string, ErrorLine>>

const NAME_KINDS = ['subscriptions', 'patterns'] as const

/** The reply to a client that would hold more names than its connection may. */
export function tooManyNames(most: number, kind: (typeof NAME_KINDS)[number]): ErrorLine {
  return `ERR at most ${most} ${kind} are allowed on this connection`
}

/** Recognizes {@link tooManyNames} by building it again, so that its wording stands in one place. */
export function isTooManyNames(line: ErrorLine): boolean {
  const most = Number(/\d+/.exec(line)?.[0])
  return NAME_KINDS.some((kind) => line === tooManyNames(most, kind))
}
