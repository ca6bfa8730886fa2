import { sampleOf, type Family } from '../../library/channels/family.ts'
import { needsSender } from '../../library/channels/rules.ts'
import { hasLoneSurrogate, LONE_SURROGATE } from '../../../shared/base/bytes.ts'
import { compileGlob, sampleOfGlob } from '../../../shared/base/glob.ts'
import { templateOf } from '../../../shared/protocol/hook/pattern.ts'
import { fromByteString, toByteString } from '../../base/byte-string.ts'
import { shown } from '../../base/log.ts'
import { readHistoryRule } from '../history-rules.ts'
import { isCovered } from './glob-coverage.ts'
import type { Settings } from '../settings.ts'
import type { ValueWarning } from './warning.ts'
import { findGlobMistake, type GlobUse } from './word-mistakes.ts'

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
    'Only the first matching hook is called: put the more specific one first, or remove one.',
} as const

/** Lists the channel globs that match nothing useful, and the `history`, `presence` and `publish-hook` lines that can never apply. */
export function ruleWarnings(settings: Settings, families: readonly Family[] = []): ValueWarning[] {
  const ofRules = (['history', 'presence', 'publish-hook'] as const).flatMap((directive) =>
    rulesOf(settings, directive).flatMap((rule, at, rules) => {
      const earlier = rules.slice(0, at)
      const text =
        directive === 'publish-hook'
          ? hookProblem(rule, earlier, families, 'line')
          : (globProblem(rule, 'rule') ?? shadowProblem(rule, earlier, SHADOW_REMEDIES[directive]))
      return text === undefined ? [] : { directive, text }
    }),
  )
  return [...ofRules, ...senderWarnings(settings, families), ...userWarnings(settings)]
}

/** The application's own `history` lines come before the declared ones, and record no sender by default. */
function senderWarnings(settings: Settings, families: readonly Family[]): ValueWarning[] {
  return families.filter(needsSender).flatMap((family) => {
    const rules = rulesOf(settings, 'history')
    const channel = toByteString(sampleOf(family))
    const at = rules.findIndex(({ glob }) => compileGlob(glob).matches(channel))
    const rule = readHistoryRule(settings.lines('history')[at] ?? [])
    if (typeof rule === 'string' || rule.hasSender) return []
    const text = `${rules[at]?.label} replaces the declared history of ${quoted(toByteString(family.template))}, so pages' messages there have no subject. Set sender yes in that rule, or declare sender: false.`
    return { directive: 'history', text }
  })
}

/** Returns a check for the pattern of each `onPublish` call, as if it were a further `publish-hook` line. The check returns a warning, if any. */
export function hookPatternCheck(
  settings: Settings,
  families: readonly Family[] = [],
): (pattern: string) => string | undefined {
  const rules = rulesOf(settings, 'publish-hook')
  return (pattern) => {
    const glob = toByteString(pattern)
    const rule = { glob, label: `onPublish(${quoted(glob)})` }
    if (hasLoneSurrogate(pattern)) return `${rule.label} ${LONE_SURROGATE}.`
    const text = hookProblem(rule, rules, families, 'call')
    rules.push(rule)
    return text
  }
}

function hookProblem(
  rule: Rule,
  earlier: readonly Rule[],
  families: readonly Family[],
  howMany: string,
): string | undefined {
  const remedy = SHADOW_REMEDIES['publish-hook']
  const templates = families.map(({ template }) => toByteString(template))
  const template = templateOf(rule.glob, templates)
  if (template !== undefined && template !== rule.glob) {
    return (
      `${rule.label} applies to the channels of ${quoted(template)}, except those with another hash tag. ` +
      'Write the template as it is declared, or put a backslash before each brace that you mean literally.'
    )
  }
  // A template takes only the names with its number of segments.
  const segments = (glob: string): number => glob.split(':').length
  const isBounded = template !== undefined || compileGlob(rule.glob).isLiteral
  const asGlob = (each: Rule): Rule => {
    const family = families[templates.indexOf(each.glob)]
    return family && isBounded && segments(each.glob) === segments(rule.glob)
      ? { ...each, glob: toByteString(family.glob) }
      : each
  }
  const problem = template === undefined ? globProblem(rule, 'rule', howMany) : undefined
  if (problem === undefined) return shadowProblem(asGlob(rule), earlier.map(asGlob), remedy)
  return templates.length > 0 && rule.glob.includes('{')
    ? `${problem} It is none of the declared templates: ${templates.map(quoted).join(', ')}.`
    : problem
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
