import { isModeratorsText, revocationTextIn } from '../../../shared/protocol/texts.ts'
import type { RespcastClient } from '../../client/client.ts'
import type { RespcastError } from '../../client/errors.ts'
import type { ConnectionState, Denial } from '../../client/types.ts'

/** The sentences that the bindings show if no moderator or publish hook gave a reason. */
export const TEXTS = {
  signedOut: 'You are not signed in.',
  otherUser: 'You are signed in as another user. Reload the page.',
  noAccess: 'You do not have access.',
  noConnection: 'Could not connect.',
  unavailable: 'This is not available.',
  readOnly: 'You cannot send messages here.',
  rejected: 'Your message was not accepted.',
  tooFast: 'You are sending too fast. Try again in a moment.',
  tooLong: 'Your message is too long.',
  offline: 'There is no connection. Your message was not sent.',
  unconfirmed: 'Your message may not have been sent.',
  failed: 'Your message was not sent. Try again.',
} as const

const BY_CAUSE: Readonly<Record<string, string>> = {
  'signed-out': TEXTS.signedOut,
  'other-user': TEXTS.otherUser,
  'bad-address': TEXTS.noConnection,
  forbidden: TEXTS.noAccess,
  revoked: TEXTS.noAccess,
}

export function denialText({ code, reason }: Denial): string {
  return (
    moderatorsText(reason) ??
    (code === 'NOPERM' || code === 'LOST' ? TEXTS.noAccess : TEXTS.unavailable)
  )
}

/** The reason why the whole client has no access. Undefined for an outage, which ends by itself. */
export function loginText(state: ConnectionState): string | undefined {
  if (!('cause' in state)) return undefined
  const { name, text } = state.cause
  const message = name === 'revoked' ? moderatorsText(text) : undefined
  if (state.status === 'denied') return message ?? BY_CAUSE[name] ?? TEXTS.noConnection
  return message ?? (state.status === 'idle' ? BY_CAUSE[name] : undefined)
}

/** @param state The state of the client after the failure. */
export function publishText(error: unknown, state: ConnectionState): string {
  const { code, prefix, message = '', mayBePublished } = Object(error) as Partial<RespcastError>
  if (prefix === 'REJECTED') return message.slice(prefix.length).trim() || TEXTS.rejected
  if (prefix === 'NOPERM') return moderatorsText(revocationTextIn(message)) ?? TEXTS.readOnly
  if (code === 'ERR_LIMIT') return TEXTS.tooLong
  if (code === undefined) return TEXTS.failed
  const login = loginText(state)
  if (login) return login
  const isLimited = 'cause' in state && state.cause.name === 'rate-limited'
  if (isLimited || prefix === 'TOOFAST') return TEXTS.tooFast
  if (mayBePublished ?? (code === 'ERR_LOST' || code === 'ERR_TIMEOUT')) return TEXTS.unconfirmed
  return state.status === 'online' ? TEXTS.failed : TEXTS.offline
}

/** Calls a listener when an outage or a mute may have ended. @returns A function that removes it. */
export function onRecovery(client: Pick<RespcastClient, 'on'>, listener: () => void): () => void {
  const ends = [
    client.on('state', ({ status }) => status === 'online' && listener()),
    client.on('granted', listener),
  ]
  return () => {
    for (const end of ends) end()
  }
}

/** Replaces {@link publishText} after {@link onRecovery}. It keeps only a reason that concerns the message itself. */
export function recoveredText(error: unknown): string {
  const { prefix } = Object(error) as Partial<RespcastError>
  return prefix === 'NOPERM' ? TEXTS.failed : publishText(error, { status: 'online' })
}

function moderatorsText(text: string | undefined): string | undefined {
  return text && isModeratorsText(text) ? text : undefined
}
