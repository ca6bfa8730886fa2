import { changeBody } from '../components/affected.tsx'
import type { Edit } from '../components/edit-warnings.tsx'
import { userKind } from '../model/access/acl-rules.ts'
import { sendEdit } from '../model/access/admin-commands.ts'
import { impactOf } from '../model/access/affected.ts'
import {
  changeOf,
  checkOwnAccess,
  checkUnchanged,
  loginObstacle,
} from '../model/access/user-edits.ts'
import type { Command } from '../model/commands.ts'
import { announce, confirm } from '../model/messages.ts'
import type { Session } from '../model/session.ts'

const DELETION = {
  role: 'Tokens with this role lose the permissions it grants.',
  ceiling:
    "This removes only the limit on this user's tokens. It does not ban them, and they can reconnect.",
  user: "If this user is an issuer's ceiling, that issuer's tokens cannot log in without it.",
} as const

/**
 * Asks for confirmation, with the changes and the affected connections, then replaces the rules of a user.
 *
 * @param base The rules that the edit started from; undefined for a new user.
 * @returns Undefined if it was canceled.
 */
export async function saveUser(
  session: Session,
  name: string,
  base: readonly string[] | undefined,
  rules: readonly string[],
): Promise<Edit | undefined> {
  await checkUnchanged(session, name, base)
  if (name === session.user) await checkOwnAccess(session, base ?? [], rules)
  const change = await changeOf(session, name, base ?? [], rules)
  const command: Command = ['ACL', 'SETUSER', name, 'reset', ...rules]
  const obstacle = loginObstacle(name, rules)
  const confirmed = await confirm({
    title: `Save ${name}?`,
    body: changeBody(await impactOf(session, name, rules), obstacle, change),
    commands: [command],
    action: 'Save',
  })
  if (!confirmed) return undefined
  await checkUnchanged(session, name, base)
  const warnings = await sendEdit(session, command)
  announce(`${name} saved.`, obstacle)
  return { name, warnings }
}

/**
 * Asks for confirmation, with the affected connections, then deletes a user.
 *
 * @returns Undefined if it was canceled.
 */
export async function deleteUser(session: Session, name: string): Promise<Edit | undefined> {
  const command: Command = ['ACL', 'DELUSER', name]
  const confirmed = await confirm({
    title: `Delete ${name}?`,
    body: changeBody(await impactOf(session, name), DELETION[userKind(name)]),
    commands: [command],
    action: 'Delete',
    isDanger: true,
  })
  if (!confirmed) return undefined
  const warnings = await sendEdit(session, command)
  announce(`${name} deleted.`)
  return { name, warnings }
}
