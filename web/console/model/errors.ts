import { RespcastError, type ConnectionState } from '../../client/index.ts'
import { DeniedError } from './access/permissions.ts'
import { ShapeError } from './reply.ts'

/** A failure whose message is already a sentence for the operator. */
export class ActionError extends Error {
  override readonly name = 'ActionError'
}

/** The raw message of something that was thrown, for the command log. Views use {@link explain}. */
export function messageOf(error: unknown): string {
  return error instanceof Error ? error.message : String(error)
}

const UNCONFIRMED = 'Not all gateways have confirmed the change.'

/** Error replies after which the change is in effect all the same. */
const APPLIED: ReadonlyMap<string, string> = new Map([
  ['NOREPLICAS', UNCONFIRMED],
  ['MISCONF', 'The change may not survive a restart.'],
])

const REJECTED: ReadonlyMap<string, string> = new Map([
  ['NOPERM', 'Permission denied.'],
  ['TRYAGAIN', 'Temporarily unavailable.'],
])

/** Reports whether the server made a change, and replied with an error about where it is stored. */
export function isApplied(error: unknown): boolean {
  return error instanceof RespcastError && APPLIED.has(error.prefix ?? '')
}

/** Reports whether a command failed because the connection is down. It reconnects by itself. */
export function isDisconnect(error: unknown): boolean {
  return error instanceof RespcastError && ['ERR_NOT_ONLINE', 'ERR_LOST'].includes(error.code)
}

/** An error in words for the operator. They stay true after a reconnect. */
export function explain(error: unknown): readonly [title: string, detail: string] {
  if (error instanceof ActionError) return [error.message, '']
  if (error instanceof DeniedError) return ['Permission denied.', sentence(error.message)]
  if (error instanceof ShapeError) {
    return ['Unexpected reply.', 'The console and the server may be running different versions.']
  }
  if (!(error instanceof RespcastError))
    return ['The console has a bug.', 'Reload the page, and report what you did.']
  if (error.code === 'ERR_NOT_ONLINE') return ['Not sent.', 'The console had no connection.']
  if (error.code === 'ERR_LOST' || error.code === 'ERR_TIMEOUT') {
    return ['The server did not reply.', 'If this was a change, check it before you repeat it.']
  }
  const { prefix = '', message } = error
  // The rest of that reply is written for programs, and the command log has it.
  if (prefix === 'NOREPLICAS') return [UNCONFIRMED, 'Open Gateways to see which, and why.']
  const title = APPLIED.get(prefix) ?? REJECTED.get(prefix) ?? 'The server rejected this.'
  return [title, sentence(afterCode(message, prefix))]
}

/** As {@link explain}, in one text. */
export function errorText(error: unknown): string {
  return explain(error).join(' ').trimEnd()
}

type Cause = Extract<ConnectionState, { readonly cause: unknown }>['cause']

const CAUSES: ReadonlyMap<string, string> = new Map([
  ['wrong-password', 'Invalid username or password, or the user is disabled.'],
  ['lost', 'Cannot reach the server.'],
  ['timeout', 'The server is not responding.'],
])

/** Says why a connection ended, or could not log in. */
export function causeText({ name, prefix = '', text }: Cause): string {
  return CAUSES.get(name) ?? (sentence(afterCode(text, prefix)) || 'The connection was closed.')
}

/** The error of a subscription has the channel's name before the code. */
function afterCode(text: string, code: string): string {
  return code === '' ? text : text.replace(new RegExp(`^(.*?: )??${code} `, 's'), '')
}

/** Gives a text of the server a capital and a period. A first word that may be a name keeps its case. */
export function sentence(text: string): string {
  const capital = text.trim().replace(/^[a-z](?=[a-z]*\s)/, (first) => first.toUpperCase())
  return /(^|[.?])$/.test(capital) ? capital : `${capital}.`
}
