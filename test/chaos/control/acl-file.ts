import { readFileSync, renameSync, writeFileSync } from 'node:fs'
import type { OrderKind } from '../checker/control-history.ts'
import { CHANNELS, PATTERNS, PROBED_CHANNELS, PROBED_ROLES, ROLES, SERVICE } from './names.ts'
import { passwordRules, roleRules } from './orders.ts'

/** A change that an operator can make in an ACL file. */
export type UserEdit = Extract<OrderKind, { readonly type: 'role' | 'delete-role' | 'password' }>

/** The ACL file of a new disk. It grants the most that a run ever does, so a stale copy that wins is noticed. */
export const INITIAL_ACL = [
  'user default on nopass ~* &* +@all',
  ...ROLES.map((role) => lineOf(`role:${role}`, roleRules([...CHANNELS, ...PATTERNS]))),
  ...Object.values(PROBED_ROLES).map((role) => lineOf(`role:${role}`, roleRules(PROBED_CHANNELS))),
  lineOf(SERVICE.user, passwordRules(SERVICE.initialPassword)),
  '',
].join('\n')

/** Replaces, adds or removes the lines of some users, and leaves all other lines as they are. */
export function editAclFile(path: string, edits: readonly UserEdit[]): void {
  let lines = readFileSync(path, 'latin1').split('\n').filter(Boolean)
  for (const edit of edits) {
    const name = edit.type === 'password' ? edit.user : `role:${edit.role}`
    lines = lines.filter((line) => !line.startsWith(`user ${name} `))
    if (edit.type === 'role') lines.push(lineOf(name, roleRules(edit.channels)))
    if (edit.type === 'password') lines.push(lineOf(name, passwordRules(edit.password)))
  }
  // A running gateway must never read half a file.
  writeFileSync(`${path}.edited`, `${lines.join('\n')}\n`, 'latin1')
  renameSync(`${path}.edited`, path)
}

function lineOf(name: string, rules: readonly string[]): string {
  return ['user', name, ...rules].join(' ')
}
