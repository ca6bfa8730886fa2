import type { Template } from '../../../backend/channels/template.ts'
import { fromByteString } from '../../base/byte-string.ts'
import type { LineLog } from '../../base/log.ts'
import { findTextMistake } from '../../base/text-mistakes.ts'
import { DIRECTIVES, findDirective, takesEffect } from '../directives.ts'
import { readRegularFile, readRegularText } from '../files.ts'
import { hasForeignSyntax, SWITCH, UNEXPANDED } from '../lists.ts'
import { issuersOf } from '../issuers.ts'
import { listenerRouters, routeWarnings, type Router } from '../routes.ts'
import { aclFileWarnings } from './acl-warnings.ts'
import { deploymentWarnings } from './deployment-warnings.ts'
import { durationWarnings } from './duration-warnings.ts'
import { feedWarnings } from './feed-warnings.ts'
import { hookWarnings } from './hook-warnings.ts'
import { findPlaceholder } from './placeholders.ts'
import { ruleWarnings } from './rule-warnings.ts'
import { secretWarnings } from './secret-warnings.ts'
import type { Settings } from '../settings.ts'
import type { ValueWarning } from './warning.ts'

/** Files whose readers ignore white space around the secret. */
const TRIMMED_FILES = [
  'upstream-password-file',
  'upstream-sentinel-password-file',
  'upstream-control-key-file',
] as const

/** Values that are compared with the text of a token's claims. */
const CLAIM_VALUE = /^(jwt-|issuer \S+ )(issuer|audience)$/

/** A secret, free text, or a name, which has no separators in it. */
type WordKind = 'secret' | 'text' | 'name'

/** A word of a directive that was set. */
interface WrittenWord {
  readonly directive: string
  readonly word: string
  readonly kind: WordKind
}

/**
 * Lists what is valid but probably not meant: values and secret files with a BOM, quotes, stray white space or the like, rules that
 * never apply, and routes that overlap. Unreadable files are skipped.
 *
 * @param routers The routers that serve HTTP; by default the server's own listeners.
 */
export function valueWarnings(
  settings: Settings,
  routers: readonly Router[] = listenerRouters(settings),
  templates?: readonly Template[],
): ValueWarning[] {
  const metricsFile = settings.path('metrics-token-file')
  return [
    ...secretWarnings(settings),
    ...aclFileWarnings(settings),
    ...wordWarnings(writtenWords(settings)),
    ...replacedLists(settings),
    ...unusedGroupRoles(settings),
    ...ignoredSwitches(settings),
    ...durationWarnings(settings),
    ...ruleWarnings(settings, templates),
    ...hookWarnings(settings),
    ...feedWarnings(settings),
    ...deploymentWarnings(settings),
    ...routers.flatMap((router) => routeWarnings(settings, router)),
    ...TRIMMED_FILES.flatMap((name) =>
      fileWarnings(name, settings.path(name), /^[ \t\r\n]+|[ \t\r\n]+$/g),
    ),
    ...secretWarning('metrics-token-file', metricsFile, readRegularText(metricsFile).trim()),
    ...hookSecretWarnings(settings.path('publish-hook-secret-file')),
    ...issuersOf(settings).flatMap(({ alias, secretFile, previousSecretFile }) => {
      const prefix = alias === undefined ? 'jwt-' : `issuer ${alias} `
      return [
        ...fileWarnings(`${prefix}secret-file`, secretFile, /\r?\n$/),
        ...fileWarnings(`${prefix}previous-secret-file`, previousSecretFile, /\r?\n$/),
      ]
    }),
  ]
}

/** Logs the {@link valueWarnings}. */
export function logValueWarnings(
  settings: Settings,
  log: Pick<LineLog, 'warn'>,
  routers?: readonly Router[],
  templates?: readonly Template[],
): void {
  for (const { directive, text } of valueWarnings(settings, routers, templates))
    log.warn({ directive }, text)
}

/** The text and list values that were set, including the properties of named issuers, and the names in other lines. */
function writtenWords(settings: Settings): WrittenWord[] {
  const plain = DIRECTIVES.filter(
    (directive) =>
      takesEffect(directive) &&
      (directive.type === 'string' || directive.type === 'list') &&
      // Any characters make sense there.
      directive.name !== 'placeholder-separators',
  )
    .map(({ name }) => name)
    .filter((name) => settings.source(name).kind !== 'default')
    .flatMap((name) => wordsOf(name, name, [settings.value(name) as string | string[]].flat()))
  const named = settings.lines('issuer').flatMap(([alias, property, ...words]) => {
    // `roles` has no jwt-* form, and is read like `jwt-default-roles`.
    const like = property === 'roles' ? 'jwt-default-roles' : `jwt-${property}`
    const items = findDirective(like)?.type === 'list' && words.length === 1
    return wordsOf(
      `issuer ${alias} ${property}`,
      like,
      items ? (words[0]?.split(' ') ?? []) : words,
    )
  })
  return [
    ...plain,
    ...named,
    ...settings
      .lines('jwt-group-role')
      .flatMap((words) => wordsOf('jwt-group-role', 'jwt-group-role', words)),
    ...settings
      .lines('rename-command')
      .flatMap((words) => wordsOf('rename-command', 'rename-command', words)),
    ...settings
      .lines('publish-hook')
      .flatMap((words) => wordsOf('publish-hook', 'publish-hook', words.slice(1))),
    ...settings.lines('user').flatMap((words) => wordsOf('user', 'user', words.slice(0, 1))),
  ]
}

/** @param like The directive that defines the type of the words. */
function wordsOf(directive: string, like: string, words: readonly string[]): WrittenWord[] {
  const { type, sensitive } = findDirective(like) ?? {}
  if (type !== 'string' && type !== 'list' && type !== 'lines') return []
  const kindAt = (at: number): WordKind => {
    if (type === 'string') return sensitive === true && like !== 'jwt-jwks-url' ? 'secret' : 'text'
    if (type === 'list') return like.endsWith('audience') ? 'text' : 'name'
    // A group may be an LDAP name, with commas and spaces.
    return like === 'jwt-group-role' && at === 1 ? 'name' : 'text'
  }
  return words.map((word, at) => ({ directive, word, kind: kindAt(at) }))
}

/** At most one warning for each directive. */
function wordWarnings(words: readonly WrittenWord[]): ValueWarning[] {
  const mistakes = new Map<string, string>()
  for (const written of words) {
    const mistake = mistakes.get(written.directive) ?? wordMistake(written)
    if (mistake !== undefined) mistakes.set(written.directive, mistake)
  }
  return Array.from(mistakes, ([directive, mistake]) => ({
    directive,
    text: `the value ${mistake}, and is used as it is. Correct it.`,
  }))
}

function wordMistake({ directive, word, kind }: WrittenWord): string | undefined {
  const bytes = Buffer.from(directive === 'metrics-token' ? word.trim() : word, 'latin1')
  if (word === '=') return 'contains a lone ='
  if (SWITCH.test(word)) return 'looks like yes or no, but this directive is not a switch'
  if (CLAIM_VALUE.test(directive)) {
    if (!Buffer.from(bytes.toString('utf8')).equals(bytes)) return 'is not valid UTF-8'
    if (directive.endsWith('audience') && word.includes(',')) {
      return 'contains a comma (lists are separated by spaces)'
    }
  }
  if (kind !== 'secret' && UNEXPANDED.test(word)) return 'contains a variable that was not expanded'
  // The reader of origins splits at commas.
  const name = directive === 'ws-allowed-origins' ? word.replaceAll(',', '') : word
  if (kind === 'name' && hasForeignSyntax(fromByteString(name)))
    return 'contains a comma, a quote or other syntax (lists are separated by spaces)'
  return kind === 'text' && /.[,;]$/.test(word)
    ? 'ends with a comma or semicolon'
    : findTextMistake(bytes)
}

function replacedLists(settings: Settings): ValueWarning[] {
  return DIRECTIVES.filter(takesEffect).flatMap((directive) => {
    const { name } = directive
    const replaced = settings.replacedSource(name)
    if (!replaced) return []
    const text =
      `the list at ${replaced.where} never applies: a later one (${settings.source(name).where}) replaces it. ` +
      'Put all items on one line.'
    return { directive: name, text }
  })
}

function ignoredSwitches(settings: Settings): ValueWarning[] {
  return DIRECTIVES.filter(({ name, alwaysOn }) => alwaysOn && settings.value(name) === false).map(
    ({ name }) => ({ directive: name, text: 'no has no effect: it is always on. Remove it.' }),
  )
}

function unusedGroupRoles(settings: Settings): ValueWarning[] {
  return issuersOf(settings).flatMap(({ alias, groupRoles, claimsFormat }) => {
    if (groupRoles.length === 0 || claimsFormat === 'groups') return []
    const prefix = alias === undefined ? 'jwt-' : `issuer ${alias} `
    const text = `the mapping never applies, because the claims format is ${claimsFormat}. Set ${prefix}claims-format groups.`
    return { directive: `${prefix}group-role`, text }
  })
}

/** @param ignored The part of the file that its reader drops. */
function fileWarnings(directive: string, path: string, ignored: RegExp): ValueWarning[] {
  return secretWarning(directive, path, readRegularFile(path).replace(ignored, ''))
}

function secretWarning(directive: string, path: string, secret: string): ValueWarning[] {
  const mistake = findTextMistake(Buffer.from(secret, 'latin1'))
  if (mistake === undefined) return []
  const text =
    `the secret in ${path} ${mistake}, and is used as it is. ` +
    'Unless the other side uses the same bytes, save only the secret, as UTF-8 without a BOM.'
  return [{ directive, text }]
}

/** Its reader rejects anything but secrets. This names the cause of that error. */
function hookSecretWarnings(path: string): ValueWarning[] {
  return readRegularText(path)
    .split('\n')
    .flatMap((line, at) => {
      const secret = line.trim()
      // It has a security warning already.
      if (findPlaceholder(secret)) return []
      const mistake = secret.startsWith('#')
        ? 'is a comment'
        : wordMistake({ directive: '', word: secret, kind: 'text' })
      if (mistake === undefined) return []
      const text = `line ${at + 1} of ${path} ${mistake}. Save only the secret.`
      return { directive: 'publish-hook-secret-file', text }
    })
}
