// Edits of users keep Redis' semantics, so some succeed without doing what they appear to do. These warnings say so.

import { issuerLabel } from '../../../access/token/revoke/revocation.ts'
import { describeChannels } from '../../../access/acl/describe.ts'
import { joinSelectors } from '../../../access/acl/rules.ts'
import {
  isRoleName,
  isTokenUserName,
  type User,
  hasCommand,
  type Selector,
} from '../../../access/acl/user.ts'
import { issuersOf } from '../../../foundation/config/issuers.ts'
import type { Request } from '../../../core/resp/request.ts'
import { textsFrom } from '../arguments.ts'
import type { Services, WarningContext } from '../context.ts'

/** A user after ACL SETUSER. */
interface Edit extends WarningContext {
  readonly user: User
  /** In lower case, with each selector as one rule. */
  readonly rules: readonly string[]
}

/** A rule that adds or removes a password. */
export const PASSWORD_RULE = /^[<>#!]/

/** The warnings of ACL SETUSER. */
export function setUserWarnings(context: WarningContext, request: Request): string[] {
  const user = context.server.users.get(request.text(2))
  const joined = joinSelectors(textsFrom(request, 3))
  if (user === undefined || !('rules' in joined)) return []
  if (PASSWORD_RULE.test(user.name)) {
    return ['The first argument looks like a password rule, but was taken as the name of a user']
  }
  const edit = { ...context, user, rules: joined.rules.map((rule) => rule.toLowerCase()) }
  return [
    ...[keptChannels, keptCommands, mistakenRole, keptPassword, openConnections].flatMap(
      (check) => check(edit) ?? [],
    ),
    ...scopeWarnings(context.server, [user.name]),
  ]
}

/** The warnings of ACL DELUSER. */
export function delUserWarnings({ server }: WarningContext, request: Request): string[] {
  const names = textsFrom(request, 2)
  const warnings = scopeWarnings(server, names)
  const subject = names.find(isTokenUserName)
  if (subject !== undefined) {
    warnings.push(
      `Deleting ${subject} only removes its ceiling, and its tokens still log in. To ban it, run TOKEN REVOKE SUB ${subject} HARD PERSIST`,
    )
  }
  const issuer = issuersOf(server.config).find(
    ({ ceiling }) => ceiling !== '' && names.includes(ceiling),
  )
  if (issuer) {
    warnings.push(
      `${issuer.ceiling} is an issuer's ceiling. Its tokens are rejected until you create it again`,
    )
  }
  return warnings
}

/** The warnings of ACL LOAD. */
export function loadWarnings({ server }: WarningContext): string[] {
  const warnings: string[] = []
  if (server.aclFile.wasEmpty)
    warnings.push('The ACL file is empty or has only comments, so only the default user is left')
  if (server.users.defaultIsOpen)
    warnings.push(
      "The default user needs no password. To close it, add 'user default off' to the ACL file",
    )
  return warnings
}

/** The selectors that the user had before the edit, and still has. */
function olderSelectors({ user: { selectors }, rules }: Edit): Selector[] {
  const added = rules.filter((rule) => rule.startsWith('(')).length
  return selectors.slice(1, Math.max(1, selectors.length - added))
}

function keptCommands(edit: Edit): string | undefined {
  const { server, user, rules } = edit
  const older = olderSelectors(edit)
  const removals = rules.filter((rule) => rule.startsWith('-') || rule === 'nocommands')
  if (older.length === 0 || removals.length === 0) return undefined
  const rest = server.users.read('rest', ['+@all', ...removals])?.selectors[0]
  const kept = [...server.table.all()].find(
    ({ acl: { id } }) =>
      rest &&
      !hasCommand(rest, id) &&
      !hasCommand(user.selectors[0], id) &&
      older.some((selector) => hasCommand(selector, id)),
  )
  return (
    kept &&
    `Command rules do not change selectors; use clearselectors to remove them. ${user.name} can still run ${kept.name}`
  )
}

function keptChannels(edit: Edit): string | undefined {
  const { user, rules } = edit
  if (!rules.includes('resetchannels')) return undefined
  const older = olderSelectors(edit)
  const channels = older.map((selector) => describeChannels(selector)).filter((text) => text !== '')
  if (channels.length === 0) return undefined
  return `resetchannels does not change selectors; use clearselectors to remove them. ${user.name} still has ${channels.join(' ')}`
}

function mistakenRole({ server, user }: Edit): string | undefined {
  if (hasLogin(user) || user.enabled || !server.users.get(`role:${user.name}`)) return undefined
  return `This changed the user ${user.name}, not the role. The role's name is role:${user.name}`
}

function keptPassword({ server, user, rules }: Edit): string | undefined {
  const { name, enabled, passwords } = user
  const added = rules.filter((rule) => /^[>#]/.test(rule)).length
  if (added === 0 && !removesPassword(rules)) return undefined
  if (name === 'default' && server.config.text('requirepass') !== '') {
    return 'requirepass replaces this password when the users are next loaded. Change requirepass instead'
  }
  if (added > 0 && passwords.length > added) {
    return `The previous password of ${name} still works. To replace it, put resetpass before the new one`
  }
  if (!enabled || hasLogin(user) || !rules.includes('resetpass')) return undefined
  return `${name} has no password, and cannot log in. In a shell, put '>password' in quotes`
}

function openConnections({ client, server, user: { name }, rules }: Edit): string | undefined {
  if (isRoleName(name)) {
    if (rules.join(' ') !== 'off') return undefined
    return `off has no effect on a role. To remove its grants, run ACL SETUSER ${name} reset`
  }
  if (!rules.includes('off') && !removesPassword(rules)) return undefined
  const issuer = issuersOf(server.config).find(({ ceiling }) => ceiling !== '' && ceiling === name)
  if (issuer)
    return `Open sessions under ${name} stay logged in. To close them, run CLIENT KILL JWT-ISS ${issuerLabel(issuer.alias)}`
  const hasOthers = [...server.clients.ofUser(name)].some(
    (each) => each !== client && each.authenticated,
  )
  if (!hasOthers && server.control.isAlone) return undefined
  return `Open connections of ${name} stay logged in. To close them, run CLIENT KILL USER ${name}`
}

/** Says where a change does not apply, and when it ends. Shared users are stored in the upstream. */
function scopeWarnings(
  { aclFile, config, control, sharedUsers, worker }: Services,
  names: readonly string[],
): string[] {
  const warnings: string[] = []
  const hasFile = config.text('aclfile') !== ''
  const local = names.filter((name) => control.isAlone || sharedUsers.isLocal(name))
  if (local.length === 0) {
    if (!hasFile || config.boolean('acl-autosave')) return []
    return [
      'The change is not in the ACL file, so ACL LOAD would undo it. Run ACL SAVE at each gateway, or edit the files',
    ]
  }
  if (worker) {
    warnings.push(
      `The change to ${local.join(', ')} is local to this worker (upstream-local-users). Edit the ACL file, and run ACL LOAD`,
    )
  } else if (!control.isAlone) {
    warnings.push(
      `The change to ${local.join(', ')} is local to this gateway (upstream-local-users). Repeat it at each gateway`,
    )
  } else if (config.text('upstream') !== '') {
    warnings.push(
      'The change is local to this gateway (upstream-control no). Repeat it at each gateway',
    )
  }
  if (!aclFile.isAutosaved && !worker) {
    const withoutFile = config.file === undefined ? 'set aclfile' : 'run CONFIG REWRITE'
    warnings.push(
      `The change will not survive a restart. To keep it, ${hasFile ? 'run ACL SAVE' : withoutFile}`,
    )
  }
  return warnings
}

function removesPassword(rules: readonly string[]): boolean {
  return rules.some((rule) => rule === 'resetpass' || /^[<!]/.test(rule))
}

function hasLogin({ noPassword, passwords }: User): boolean {
  return noPassword || passwords.length > 0
}
