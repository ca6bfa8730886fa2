import { escapeGlob } from '../../../shared/base/glob.ts'
import { quoteWord } from '../../../shared/base/words.ts'

/** The rule that allows one channel, or one pattern. A rule cannot contain whitespace: what follows it would be read as another rule. */
export function ruleForChannel(name: string, isPattern: boolean): string {
  return `&${(isPattern ? name : escapeGlob(name)).replaceAll(/[\0\t-\r ]/g, '?')}`
}

/** The sentence that says how to add rules to an ACL user. It takes byte strings, and returns ASCII. */
export function remedyFor(
  user: string,
  rules: readonly string[],
  channelVariable?: string,
): string {
  if (channelVariable && rules.every((rule) => rule.startsWith('&')))
    return `To allow it, add a pattern that matches it to ${channelVariable}, and deploy`
  return `To allow it, run as an administrator: ACL SETUSER ${[user, ...rules].map(quoteWord).join(' ')}`
}
