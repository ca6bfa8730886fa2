import { ActionError } from '../errors.ts'
import type { Session } from '../session.ts'
import { checkableRules, compareRules, otherRules, readUsers, userKind } from './acl-rules.ts'
import type { RuleChange } from './acl-rules.ts'
import { compareGrants, readCheck, type CheckedRules } from './grants.ts'

export async function checkRules(
  session: Session,
  name: string,
  rules: readonly string[],
): Promise<CheckedRules> {
  const checkable = checkableRules(name, rules)
  if (checkable.length === 0) return { warnings: [], grants: [] }
  return readCheck(await session.send(['RESPCAST', 'CHECK', ...checkable], 'refresh'))
}

/**
 * Compares rules by their effect. Where the server may not be asked, or cannot check a user's rules, they are compared as text.
 *
 * @throws {RespcastError} The server rejects the rules of a role.
 */
export async function changeOf(
  session: Session,
  name: string,
  before: readonly string[],
  after: readonly string[],
): Promise<RuleChange> {
  const isRole = userKind(name) === 'role'
  try {
    const [old, next] = await Promise.all([
      checkRules(session, name, before),
      checkRules(session, name, after),
    ])
    const change = compareGrants(old.grants, next.grants, isRole)
    if (isRole) return change
    const { added, removed } = compareRules(otherRules(before), otherRules(after))
    return { added: [...added, ...change.added], removed: [...removed, ...change.removed] }
  } catch (error) {
    if (isRole && session.permissions.whyNot('respcast|check') === undefined) throw error
    return compareRules(before, after)
  }
}

/**
 * Saving replaces all rules, so it would undo an edit from elsewhere, such as a rotated password.
 *
 * @param base The rules that the edit started from; undefined for a new user.
 * @throws {ActionError} The user has other rules now.
 */
export async function checkUnchanged(
  session: Session,
  name: string,
  base: readonly string[] | undefined,
): Promise<void> {
  if (session.permissions.whyNot('acl|list')) return
  const current = readUsers(await session.send(['ACL', 'LIST'])).find((user) => user.name === name)
  if (current?.rules.join('\n') !== base?.join('\n'))
    throw new ActionError(`Not saved: ${name} was changed elsewhere in the meantime.`)
}

/** Makes sure that an administrator is left, by never letting one remove their own access. */
export const OWN_ACCESS = 'You cannot remove your own access. Log in as another administrator.'

/** Says why a user or ceiling with these rules admits no client. Empty if it admits one, and for a role. */
export function loginObstacle(name: string, rules: readonly string[]): string {
  const kind = userKind(name)
  if (kind === 'role') return ''
  if (!endsWith(rules, /^on$/i, /^(off|reset)$/i)) return `${name} is off, and cannot log in.`
  if (kind === 'ceiling' || endsWith(rules, /^([>#].|nopass$)/is, /^reset(pass)?$/i)) return ''
  return `${name} has no password, and cannot log in. An issuer's ceiling needs none.`
}

/** @throws {ActionError} With these rules, the operator might be unable to log in to the console and undo the change. */
export async function checkOwnAccess(
  session: Session,
  base: readonly string[],
  rules: readonly string[],
): Promise<void> {
  const { user, permissions } = session
  if (loginObstacle(user, rules) !== '' || !keepsPassword(rules)) throw new ActionError(OWN_ACCESS)
  if (permissions.whyNot('respcast|check')) {
    if (checkableRules(user, base).join() === checkableRules(user, rules).join()) return
    throw new ActionError('To change your own rules, you need the permission respcast|check.')
  }
  const commands = (await checkRules(session, user, rules)).grants.flatMap((each) => each.commands)
  const needed = ['acl|list', 'acl|setuser'].filter((name) => !permissions.whyNot(name))
  if (needed.some((name) => !commands.includes(name))) throw new ActionError(OWN_ACCESS)
}

/** The page does not hash passwords, so a hash counts as removed by any password, and the other way round. */
function keepsPassword(rules: readonly string[]): boolean {
  return rules.some((rule, at) => {
    if (!/^[>#]./s.test(rule)) return false
    const [same, other] = rule.startsWith('>') ? ['<', '!'] : ['!', '<']
    const removes = (later: string): boolean =>
      later === same + rule.slice(1) ||
      later.startsWith(other) ||
      /^(reset|resetpass|nopass)$/i.test(later)
    return !rules.slice(at + 1).some(removes)
  })
}

/** Reports whether a rule that grants something comes after every rule that removes it. */
function endsWith(rules: readonly string[], grant: RegExp, removal: RegExp): boolean {
  const last = (pattern: RegExp): number => rules.findLastIndex((rule) => pattern.test(rule))
  return last(grant) > last(removal)
}
