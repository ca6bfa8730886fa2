import { hasInvisible } from '../../../shared/base/words.ts'

/** A pattern, and the clause that describes what it finds. */
type Mistakes = readonly (readonly [RegExp, string])[]

const SWITCH = /^(yes|no|on|off|true|false|enabled?|disabled?)$/i
const VARIABLE =
  /\$\{\w[^}]*\}|\$\{\{|^\{\{$|:\/\/(?:\$\w|\{\{)|\$\(\w+\)|^\$[A-Z][A-Z_]+$|^%[A-Z][A-Z_]+%$/
const EDGE_QUOTE = /^["'`‘’“”„«»]|["'`‘’“”«»]$/

/** Mistakes that can be named even in a secret. */
const IN_ANY_VALUE: Mistakes = [
  [SWITCH, 'looks like yes or no, but this directive is not a switch'],
]

const IN_PLAIN_VALUE: Mistakes = [
  [VARIABLE, 'contains a variable that was not expanded'],
  [/^<[\w -]+>$/, 'looks like a placeholder'],
  [/.[,;]$|^;$/, 'ends with a comma or semicolon'],
  [EDGE_QUOTE, 'starts or ends with a quote'],
]

const IN_NAME: Mistakes = [
  [/[,;]/, 'contains a comma or semicolon (lists are separated by spaces)'],
  [/\s/, 'contains white space within one item'],
  [/\{[\w.]+\}/, 'contains a placeholder, which works only in the channel patterns of roles'],
]

/** What a word is: a secret, free text, or a name, which has no separators in it. */
export type WordKind = 'secret' | 'text' | 'name'

/** Finds the syntax of other configuration formats in a word. @returns A clause that does not repeat the word. */
export function findWordMistake(word: string, kind: WordKind): string | undefined {
  return firstMistake(word, [
    ...IN_ANY_VALUE,
    ...(kind === 'secret' ? [] : IN_PLAIN_VALUE),
    ...(kind === 'name' ? IN_NAME : []),
  ])
}

const IN_GLOB: Mistakes = [
  [/["“”„‘’«»]|^['`]|['`]$/, 'contains a quote'],
  [/\s/, 'contains white space'],
  [/[,;|]/, 'contains a comma, semicolon or |, which do not separate patterns'],
  [VARIABLE, 'contains a variable that was not expanded'],
  [/^RESPCAST_\w+=/, "starts with a variable's name"],
  [/^=/, 'starts with ='],
  [/^\^|\$$|[:/]\.[*+]|[\])]\+/, 'looks like a regular expression'],
  [/[:./][#>+%]$|\/\+\//, 'has a wildcard of another system instead of *'],
  [/[:./-]$|[^_]_$/, 'looks like a prefix, but does not end with *'],
]

/** A leading `{name}`, or one with digits, is more likely a Cluster hash tag. */
const PLACEHOLDER = /\{(sub|iss|claim\.[^}]+)\}|.\{[a-z_.]+\}|<[\w-]+>|\/:[a-z]+(\/|$)/i

const AS_RULE: Mistakes = [
  [SWITCH, 'looks like yes or no, but this directive takes a pattern'],
  [/^(all|none|null|undefined|\d+)$/i, 'looks like a setting, but this directive takes a pattern'],
  [/^(count|age|bytes|sender|conflate)$/i, 'is the name of a history option'],
  [/^&/, 'starts with &, which belongs to ACL rules only'],
]

/** What a glob is used for: a `history`, `presence` or `publish-hook` line, or a channel permission of a user or of a role. */
export type GlobUse = 'rule' | 'user' | 'role'

/**
 * Finds what keeps a channel glob from matching the channels that were meant. A character after a backslash is taken as intended.
 *
 * @param glob Decoded text, not a byte string.
 * @returns A clause such as `contains a quote`.
 */
export function findGlobMistake(glob: string, use: GlobUse): string | undefined {
  const unescaped = glob.replaceAll(/\\./gs, '\u00b7')
  if (/\[[^\]]*$|^\[[^\]]*[*:][^\]]*\]$/.test(unescaped) && use !== 'role') {
    return 'has a [ that starts a character class, which matches a single byte'
  }
  const mistake = firstMistake(unescaped.replaceAll(/\[[^\]]*\]/g, '[]'), [
    ...IN_GLOB,
    ...(use === 'rule' ? AS_RULE : []),
    ...(use === 'role'
      ? []
      : [[PLACEHOLDER, 'has a placeholder, which only roles fill in'] as const]),
  ])
  return mistake ?? (hasInvisible(unescaped) ? 'contains an invisible character' : undefined)
}

function firstMistake(text: string, mistakes: Mistakes): string | undefined {
  return mistakes.find(([pattern]) => pattern.test(text))?.[1]
}
