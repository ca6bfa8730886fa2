import { hasInvisible } from '../../../../shared/base/words.ts'
import { isParameter, sampleOf, type Template } from '../../../backend/channels/template.ts'
import { needsSender } from '../../../backend/channels/rules.ts'
import { hasLoneSurrogate, LONE_SURROGATE } from '../../../../shared/base/bytes.ts'
import { compileGlob, sampleOfGlob } from '../../../../shared/base/glob.ts'
import { hasParameter, templateOf } from '../../../../shared/protocol/hook/pattern.ts'
import { fromByteString, toByteString } from '../../base/byte-string.ts'
import { RespcastError } from '../../base/errors.ts'
import { shown } from '../../base/log.ts'
import { readHistoryRule } from '../history-rules.ts'
import { isCovered } from './glob-coverage.ts'
import type { Settings } from '../settings.ts'
import type { ValueWarning } from './warning.ts'
import { hasForeignSyntax, SWITCH } from '../lists.ts'

interface Rule {
  /** A byte string. */
  readonly glob: string
  /** The line and its place, for messages. */
  readonly label: string
}

/** What to do about a rule that earlier ones cover. Presence rules are all alike, so their order does not matter. */
const SHADOW_REMEDIES = {
  history: 'The first matching rule applies: put the more specific rule first, or remove one.',
  presence: 'Remove one of them.',
  'publish-hook':
    'Only the first matching hook is called: put the more specific one first, or join them into one.',
} as const

/** Lists the channel globs that match nothing useful, and the `history`, `presence` and `publish-hook` lines that can never apply. */
export function ruleWarnings(
  settings: Settings,
  templates: readonly Template[] = [],
): ValueWarning[] {
  const ofRules = (['history', 'presence', 'publish-hook'] as const).flatMap((directive) =>
    rulesOf(settings, directive).flatMap((rule, at, rules) => {
      const earlier = rules.slice(0, at)
      const text =
        directive === 'publish-hook'
          ? (deadHook(rule, earlier, templates) ?? doubtfulHook(rule, templates, 'line'))
          : (globProblem(rule, 'rule') ?? shadowProblem(rule, earlier, SHADOW_REMEDIES[directive]))
      return text === undefined ? [] : { directive, text }
    }),
  )
  return [...ofRules, ...senderWarnings(settings, templates), ...userWarnings(settings)]
}

/** The application's own `history` lines come before the declared ones, and record no sender by default. */
function senderWarnings(settings: Settings, templates: readonly Template[]): ValueWarning[] {
  return templates.filter(needsSender).flatMap((template) => {
    const rules = rulesOf(settings, 'history')
    const channel = toByteString(sampleOf(template))
    const at = rules.findIndex(({ glob }) => compileGlob(glob).matches(channel))
    const rule = readHistoryRule(settings.lines('history')[at] ?? [])
    if (typeof rule === 'string' || rule.hasSender) return []
    const text = `${rules[at]?.label} replaces the declared history of ${quoted(toByteString(template.text))}, so pages' messages there have no subject. Set sender yes in that rule, or declare sender: false.`
    return { directive: 'history', text }
  })
}

/**
 * Checks the pattern of an `onPublish` call.
 *
 * @param earlier The patterns of the calls before it.
 * @param lines The `publish-hook` lines, which come first.
 * @returns A warning if the hook can run, but perhaps not as meant.
 * @throws RespcastError `ERR_CONFIG` if it cannot.
 */
export function checkHookPattern(
  pattern: string,
  earlier: readonly string[],
  templates: readonly Template[] = [],
  lines: readonly Rule[] = [],
): string | undefined {
  const ruleOf = (text: string): Rule => {
    const glob = toByteString(text)
    return { glob, label: `onPublish(${quoted(glob)})` }
  }
  const rule = ruleOf(pattern)
  const problem = hasLoneSurrogate(pattern)
    ? `${rule.label} ${LONE_SURROGATE}.`
    : deadHook(rule, [...lines, ...earlier.map(ruleOf)], templates)
  if (problem !== undefined) throw new RespcastError('ERR_CONFIG', problem)
  return doubtfulHook(rule, templates, 'call')
}

/** Says why a hook never gets the messages that it is meant for. It must not guess: `onPublish` throws it. */
function deadHook(
  rule: Rule,
  earlier: readonly Rule[],
  templates: readonly Template[],
): string | undefined {
  const texts = textsOf(templates)
  const template = templateOf(rule.glob, texts)
  const { isLiteral } = compileGlob(rule.glob)
  if (template === undefined && isMeantAsTemplate(rule.glob, templates)) {
    return (
      `${rule.label} is none of the declared templates: ${texts.map(quoted).join(', ')}. ` +
      'Write one of them or a glob such as room:*, or put a backslash before each brace that you mean literally.'
    )
  }
  if (isCovered(rule.glob, [])) return globProblem(rule, 'rule')
  // A template takes only the names with its number of segments, and no empty one.
  const segments = rule.glob.split(':')
  const isBounded = isLiteral && !segments.includes('')
  const asGlob = (each: Rule): Rule => {
    const declared = templates[texts.indexOf(each.glob)]
    return isBounded && declared?.segments.length === segments.length
      ? { ...each, glob: toByteString(declared.glob) }
      : each
  }
  const remedy = SHADOW_REMEDIES['publish-hook']
  // With other parameter names, it takes a part of its template's channels.
  const widest = earlier.some(({ glob }) => glob === rule.glob) ? rule.glob : template
  return shadowProblem(asGlob({ ...rule, glob: widest ?? rule.glob }), earlier.map(asGlob), remedy)
}

/** Braces in a glob may be a Cluster hash tag, unless they hold the name of a declared parameter. */
function isMeantAsTemplate(glob: string, templates: readonly Template[]): boolean {
  const unescaped = fromByteString(glob).replaceAll(/\\./gs, '\u00b7')
  const isNamed = (segment: string): boolean => isParameter(segment) && unescaped.includes(segment)
  const isWhole = compileGlob(glob).isLiteral && hasParameter(unescaped)
  return templates.some(({ segments }) => isWhole || segments.some(isNamed))
}

function doubtfulHook(
  rule: Rule,
  templates: readonly Template[],
  howMany: string,
): string | undefined {
  const template = templateOf(rule.glob, textsOf(templates))
  if (template === undefined) return globProblem(rule, 'rule', howMany)
  if (template === rule.glob) return undefined
  return (
    `${rule.label} applies to the channels of ${quoted(template)}, except those with another hash tag. ` +
    'Write the template as it is declared, or put a backslash before each brace that you mean literally.'
  )
}

function textsOf(templates: readonly Template[]): string[] {
  return templates.map(({ text }) => toByteString(text))
}

/** The lines of a directive that begins with a glob. */
export function rulesOf(settings: Settings, directive: keyof typeof SHADOW_REMEDIES): Rule[] {
  return settings.lines(directive).map(([glob = '', ...rest], at) => {
    // The URL of a hook may hold a secret.
    const line = [directive, glob, ...(directive === 'publish-hook' ? ['...'] : rest)].join(' ')
    return { glob, label: `${quoted(line)} (${settings.lineSource(directive, at).where})` }
  })
}

/** Only channel patterns are shown: the other words of a `user` line may be passwords. */
function userWarnings(settings: Settings): ValueWarning[] {
  return settings.lines('user').flatMap(([name = '', ...rules], at) => {
    const { where } = settings.lineSource('user', at)
    const globs = rules
      // A selector may be one word, and its parentheses are not part of a pattern.
      .flatMap((rule) => (rule.startsWith('(') ? rule.slice(1).split(' ') : rule))
      .filter((rule) => rule.startsWith('&'))
      .map((rule) => rule.slice(1).replace(/\)$/, ''))
    return globs.flatMap((glob) => {
      const label = `the rule ${quoted(`&${glob}`)} of user ${quoted(name)} (${where})`
      const text = globProblem({ glob, label }, name.startsWith('role:') ? 'role' : 'user')
      return text === undefined ? [] : { directive: 'user', text }
    })
  })
}

/** What a glob is used for: a `history`, `presence` or `publish-hook` line, or a channel permission of a user or of a role. */
type GlobUse = 'rule' | 'user' | 'role'

/** A leading `{name}`, or one with digits, is more likely a Cluster hash tag. */
const PLACEHOLDER = /\{(sub|iss|claim\.[^}]+)\}|.\{[a-z_.]+\}|<[\w-]+>/i

/** A prefix, an ACL rule, or the wildcard of another system. */
const NO_GLOB = /^&|[:./-][#>+%]?$|[:/]\.\*/

/** A character after a backslash, or in a class after other text, is taken as intended. */
function findGlobMistake(glob: string, use: GlobUse): string | undefined {
  const plain = glob.replaceAll(/\\.|(?<=.)\[[^[\]]*\]/gs, '_')
  if (hasForeignSyntax(plain) || hasInvisible(plain))
    return 'has a quote, a separator, a variable or an invisible character'
  if (NO_GLOB.test(plain) || (use === 'rule' && SWITCH.test(plain)))
    return 'does not look like a glob'
  return use !== 'role' && PLACEHOLDER.test(plain)
    ? 'has a placeholder, which only roles fill in'
    : undefined
}

function globProblem(
  { glob, label }: Rule,
  use: GlobUse,
  howMany = use === 'rule' ? 'line' : '& rule',
): string | undefined {
  const mistake = findGlobMistake(fromByteString(glob), use)
  if (mistake === undefined) {
    const isEmpty = use === 'rule' && isCovered(glob, [])
    return isEmpty ? `${label} matches no channel. Correct the pattern.` : undefined
  }
  return (
    `${label} ${mistake}. It matches only ${matchesOf(glob)}. ` +
    `Write one pattern such as room:* per ${howMany}, or put a backslash before a character that you mean literally.`
  )
}

function matchesOf(glob: string): string {
  const { isLiteral, literalHead } = compileGlob(glob)
  if (isLiteral) return `the channel named ${quoted(literalHead)}`
  const example = sampleOfGlob(glob)
  return example === undefined
    ? `channels that fit the whole text ${quoted(glob)} as one pattern`
    : `channels with names like ${quoted(example)}`
}

function shadowProblem(rule: Rule, earlier: readonly Rule[], remedy: string): string | undefined {
  const isCoveredBy = (rules: readonly Rule[]): boolean =>
    isCovered(
      rule.glob,
      rules.map(({ glob }) => glob),
    )
  const compiled = compileGlob(rule.glob)
  let covering = earlier.filter(({ glob }) => compileGlob(glob).mayOverlap(compiled))
  if (covering.length === 0 || !isCoveredBy(covering)) return undefined
  // Name only the rules that it takes to cover it.
  for (const candidate of covering.toReversed()) {
    const rest = covering.filter((other) => other !== candidate)
    if (isCoveredBy(rest)) covering = rest
  }
  const labels = covering.map(({ label }) => label).join(' and ')
  return `${rule.label} never applies: all its channels are matched earlier by ${labels}. ${remedy}`
}

function quoted(bytes: string): string {
  return `'${shown(fromByteString(bytes))}'`
}
