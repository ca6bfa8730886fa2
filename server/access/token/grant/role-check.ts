import type { CommandCatalog } from '../../acl/catalog.ts'
import { describeUser } from '../../acl/describe.ts'
import { applyRules, newUser, setUserErrorText, type RuleOptions } from '../../acl/rules.ts'
import { hasCommand, type Selector, type User } from '../../acl/user.ts'
import { fixedText, parseRolePattern } from './placeholders.ts'
import { CHANNEL_COMMANDS, CommandSets, HISTORY_RULE, PRESENCE_RULE } from './token-commands.ts'

/** The name under which rules are tried: that of a role, so that placeholders are checked. */
const TRIED = 'role:'

/** The answer of RESPCAST CHECK: the rules as they would be stored with warnings about them, or the error. */
type CheckedRules =
  | {
      /** As a line of ACL LIST, from the flags on. */
      readonly rules: string
      /** One sentence each. */
      readonly warnings: readonly string[]
      readonly selectors: readonly Selector[]
    }
  /** The text after `ERR ` with which ACL SETUSER would refuse them. */
  | { readonly error: string }

/**
 * Checks the rules of a role without storing them (RESPCAST CHECK).
 *
 * @param rules As ACL SETUSER takes them, byte strings.
 */
export function checkRoleRules(
  catalog: CommandCatalog,
  rules: readonly string[],
  options: RuleOptions,
): CheckedRules {
  const applied = applyRules(catalog, newUser(catalog, TRIED, options), rules, options)
  if ('error' in applied) return { error: setUserErrorText(applied) }
  return {
    rules: describeUser(applied.user).slice(`user ${TRIED} `.length),
    warnings: warningsOf(catalog, applied.user),
    selectors: applied.user.selectors,
  }
}

function warningsOf(catalog: CommandCatalog, user: User): string[] {
  const commands = new CommandSets(catalog)
  const warnings: string[] = []
  if (user.selectors.every((selector) => commands.restrict(selector).length === 0)) {
    warnings.push(`grants nothing to tokens: none of ${CHANNEL_COMMANDS.join(', ')} is allowed`)
  }
  for (const [at, selector] of user.selectors.entries()) {
    const where = at === 0 ? 'the root permissions' : `selector ${at}`
    const granted = commands.restrict(selector)
    const hasChannels = selector.allChannels || selector.channels.length > 0
    if (granted.length > 0 && !hasChannels)
      warnings.push(`${where}: allows commands but no channels`)
    if (granted.length === 0 && selector.channels.length > 0) {
      warnings.push(`${where}: allows channels but no command that tokens can use`)
    }
    if (granted.length > 0 && selector.allChannels) warnings.push(`${where}: allows all channels`)
    if (hasForeignCommand(catalog, selector)) {
      warnings.push(`${where}: commands that tokens cannot use are ignored`)
    }
    for (const { pattern } of selector.channels) {
      const parsed = parseRolePattern(pattern)
      if (typeof parsed === 'string' || fixedText(parsed) !== undefined) continue
      if (typeof parsed[0] !== 'string') {
        warnings.push(
          `${where}: &${pattern} starts with a placeholder, so the token controls the channel namespace`,
        )
      }
    }
  }
  return warnings
}

function hasForeignCommand(catalog: CommandCatalog, selector: Selector): boolean {
  // The documented ways to grant history and presence bring other commands with them, which is no mistake.
  const hasHistoryRule = selector.commandRules.includes(HISTORY_RULE)
  const hasPresenceRule = selector.commandRules.includes(PRESENCE_RULE)
  return catalog.all.some(
    ({ id, name, categories }) =>
      !CHANNEL_COMMANDS.includes(name) &&
      (hasCommand(selector, id) || selector.firstArguments.has(id)) &&
      !(hasHistoryRule && categories.includes('stream')) &&
      !(hasPresenceRule && name.split('|')[0] === 'presence'),
  )
}
