import type { RespValue } from '../../../shared/protocol/resp/types.ts'
import type { CommandSource } from './command-log.ts'
import type { Command } from './commands.ts'
import { textOf } from './reply.ts'

/** The part of the operator's session that tickets need. */
interface Session {
  readonly user: string
  readonly hasEnded: boolean
  readonly state: { peek(): { readonly status: string } }
  send(command: Command, source: CommandSource): Promise<RespValue>
}

/** A proxy can serve the consoles of several gateways from one origin. */
const KEY = `respcast-ticket ${location.pathname}`

/** The credentials that survive a reload. */
export interface SavedLogin {
  readonly user: string
  readonly ticket: string
}

/** The login saved in this tab. Undefined if there is none, or the browser blocks storage. */
export function savedLogin(): SavedLogin | undefined {
  try {
    const [, ticket, user] = /^(\S+) (.+)$/s.exec(sessionStorage.getItem(KEY) ?? '') ?? []
    return ticket === undefined || user === undefined ? undefined : { user, ticket }
  } catch {
    return undefined
  }
}

/** Saves a login in this tab, or deletes the saved one. Cookies would also reach the host's other ports. */
export function saveLogin(login: SavedLogin | undefined): void {
  try {
    if (login) sessionStorage.setItem(KEY, `${login.ticket} ${login.user}`)
    else sessionStorage.removeItem(KEY)
  } catch {
    // Without storage, a reload logs out.
  }
}

/** Replaces the saved ticket after a password login. A user without the permission gets none, and logs in again after a reload. */
export async function renewTicket(session: Session): Promise<void> {
  void revokeTicket(session)
  const reply = await session
    .send(['RESPCAST', 'TICKET', 'ISSUE'], 'refresh')
    .catch(() => undefined)
  if (reply === undefined) return
  const ticket = textOf(reply)
  // The operator may have logged out meanwhile.
  if (!session.hasEnded) saveLogin({ user: session.user, ticket })
}

/** Deletes the saved ticket and revokes it. If the server is unreachable, the ticket expires there. */
export async function revokeTicket(session: Session): Promise<void> {
  const saved = savedLogin()
  saveLogin(undefined)
  if (!saved || session.state.peek().status !== 'online') return
  await session
    .send(['RESPCAST', 'TICKET', 'REVOKE', saved.ticket], 'refresh')
    .catch(() => undefined)
}
