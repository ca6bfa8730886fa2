import { resolve } from 'node:path'
import { leavesLoopback } from '../base/addresses.ts'
import { toByteString } from '../base/byte-string.ts'
import { COMMENT_REMEDY, hasTrailingComment, loneHashes, unquotedHashes } from './comments.ts'
import { findDirective, isForeignName, nearestName } from './directives.ts'
import type { Directive } from './directives.ts'
import { isReadOnce } from './files.ts'
import { meetsStrangers } from './listeners.ts'
import type { Spec } from './spec.ts'
import { ACL } from './tables/access.ts'
import { holdsSecret, TOKENS } from './tables/tokens.ts'
import { ConfigError, expandIncludes, readConfigFile } from './parse.ts'
import type { SourceKind, Statement } from './parse.ts'
import { defaultSetting, defaultSettings, Settings, settingOf, valueOf } from './settings.ts'
import type { Setting, SettingMap } from './settings.ts'
import { parseValue, TRAILING_COMMENT } from './values.ts'
import { isOneWord, normalizeWords } from './words.ts'
import { quoteWord, splitWords } from '../../shared/words.ts'

/** Prefix of the environment variables that count; clusters inject others that begin with `RESPCAST_`. */
const ENVIRONMENT_PREFIX = 'RESPCAST_CONF_'

/** Sources of a configuration. */
export interface LoadInput {
  /** `[file] [--name value [value...]]...`, without the program's name and without switches such as `--check`. */
  readonly argv: readonly string[]
  readonly env: Readonly<Record<string, string | undefined>>
  /** Folder that relative paths start in. */
  readonly cwd: string
}

/** A configuration, read and checked value by value. */
export interface LoadedConfig {
  readonly settings: SettingMap
  readonly cwd: string
  /** Absolute path of the configuration file; undefined without one and for standard input. */
  readonly file: string | undefined
  /**
   * A configuration file was named, or a directive was set that says who may come in, from where, or where that is kept. Otherwise the
   * development profile is used, with what was set.
   */
  readonly isConfigured: boolean
  /** Names that were set and have no effect on this server, as written, each once. */
  readonly withoutEffect: readonly string[]
  /** Reads the same sources again. Undefined if none of them can change. @throws {ConfigError} */
  readonly reread: (() => LoadedConfig) | undefined
}

/**
 * Reads the configuration: defaults, the file, the environment, the command line; later sources win.
 *
 * Additive directives: `user`, `issuer`, `rename-command` lines add up over all sources; the classes of
 * `client-output-buffer-limit` are replaced one by one; `save` lines add up within one source.
 *
 * @throws {ConfigError} With one line for people, at the first error.
 */
export function loadConfig(input: LoadInput): LoadedConfig {
  return loadSources({ ...input, ...splitArguments(input.argv) })
}

/** The sources of a configuration, with the command line or the plugin's options already parsed. */
export interface Sources extends Omit<LoadInput, 'argv'> {
  readonly file: string | undefined
  /** The place that names the file, for errors. The default is the command line. */
  readonly fileWhere?: string
  /** They override the file and the environment. */
  readonly statements: readonly Statement[]
}

/** Reads the configuration as {@link loadConfig} does. */
export function loadSources(input: Sources): LoadedConfig {
  const { file } = input
  // Before the includes are expanded, so that their paths are normalized too.
  const overrides = [...readEnvironment(input.env), ...input.statements].map(normalizeWords)
  const statements = [
    ...(file === undefined ? [] : readConfigFile(file, input.cwd, input.fileWhere)),
    ...expandIncludes(overrides, input.cwd),
  ].map((statement) => (statement.kind === 'file' ? normalizeWords(statement) : statement))
  const settings = defaultSettings()
  const withoutEffect = new Map<string, string>()
  for (const statement of statements) {
    const directive = findDirective(statement.name)
    if (directive) applyStatement(settings, directive, statement)
    else if (!isForeignName(statement.name)) throw unknownName(statement)
    if (!directive || directive.effect === 'none') {
      withoutEffect.set(directive?.name ?? statement.name.toLowerCase(), statement.name)
    }
  }
  const before = new Settings(settings, input.cwd)
  const isConfigured =
    file !== undefined ||
    statements.some(({ name }) => saysWhoMayEnter(name)) ||
    LISTENER_ADDRESSES.some((name) => leavesLoopback(before.list(name)))
  if (meetsStrangers(before)) tightenDefaults(settings)
  const canChange =
    file === undefined
      ? overrides.some(({ name }) => name.toLowerCase() === 'include')
      : file !== '-' && !isReadOnce(resolve(input.cwd, file))
  return {
    settings,
    cwd: input.cwd,
    file: file === undefined || file === '-' ? undefined : resolve(input.cwd, file),
    isConfigured,
    withoutEffect: [...withoutEffect.values()],
    reread: canChange ? () => loadSources(input) : undefined,
  }
}

/** Directives that say from where one may come in. */
const LISTENER_ADDRESSES = ['bind', 'http-bind', 'admin-bind'] as const

/** Reports whether a directive is about issuers, users, or the folder where they are kept. */
function saysWhoMayEnter(written: string): boolean {
  const name = findDirective(written)?.name
  return name !== undefined && (name in TOKENS || name in ACL || name === 'dir')
}

function tightenDefaults(settings: Map<string, Setting>): void {
  for (const [name, { directive, source }] of settings) {
    if (source.kind === 'default') settings.set(name, defaultSetting(directive, true))
  }
}

function applyStatement(
  settings: Map<string, Setting>,
  directive: Directive,
  statement: Statement,
): void {
  const isSecret = directive.secret ?? (directive.name === 'issuer' && holdsSecret(statement.words))
  if (isSecret && statement.kind === 'command-line') {
    const reason =
      'secrets are not allowed on the command line, where other users of the machine can read them'
    const file = directive.secret
      ? `--${directive.name}-file <path>`
      : 'the -file variant of the property'
    throw new ConfigError(
      statement.where,
      `--${statement.name} ...`,
      statement.name,
      reason,
      `Use ${file}.`,
    )
  }
  if (hasTrailingComment(directive, statement.words, statement.hashes)) {
    throw valueError(statement, directive, TRAILING_COMMENT.reason)
  }
  const current = settingOf(settings, directive)
  const parsed = parseValue(directive, statement.words, addedTo(current, statement.kind))
  if ('reason' in parsed) throw valueError(statement, directive, parsed.reason)
  if (directive.name === 'user') refuseSecondUser(current, directive, statement)
  const source = { kind: statement.kind, where: statement.where }
  const setting = { directive, ...parsed, source }
  settings.set(directive.name, {
    ...setting,
    ...(directive.type === 'lines' && { lineSources: [...(current.lineSources ?? []), source] }),
    ...(dropsItems(current, setting) && { replaced: current.source }),
  })
}

/** Overriding a list from another file or source is deliberate. Within one, the lines were probably meant to add up. */
function dropsItems(current: Setting, next: Setting): boolean {
  const placeOf = ({ source }: Setting): string => source.where.replace(/:\d+$/, '')
  if (next.directive.type !== 'list' || placeOf(current) !== placeOf(next)) return false
  const items = valueOf(next, 'list')
  return items.length > 0 && valueOf(current, 'list').some((item) => !items.includes(item))
}

/** The value that a further statement adds to; undefined if it replaces. */
function addedTo(current: Setting, kind: SourceKind): Setting['value'] | undefined {
  const { directive } = current
  if (!directive.multi) return undefined
  if (directive.type !== 'list') return current.value
  return current.source.kind === kind ? current.value : undefined
}

function refuseSecondUser(current: Setting, directive: Directive, statement: Statement): void {
  const [name] = statement.words
  if (valueOf(current, 'lines').some(([known]) => known === name)) {
    throw valueError(
      statement,
      directive,
      `Error in user declaration '${name}': Duplicate user found. A user can only be defined once in config files`,
    )
  }
}

function unknownName(statement: Statement): ConfigError {
  // The rest of the word may be a secret.
  const [start = ''] = /^[\w-]*/.exec(statement.name) ?? []
  const mistake = syntaxMistake(statement, start)
  if (mistake) return new ConfigError(statement.where, `${start} ...`, start, ...mistake)
  const nearest = nearestName(statement.name)
  // A misspelt `requirepass` must not put its password into the log, however it is misspelt.
  const shown = statement.words.length === 0 ? statement.text : `${statement.name} ...`
  const reason = `unknown directive '${statement.name}'`
  const remedy = nearest === undefined ? 'See docs/directives.md.' : `Did you mean '${nearest}'?`
  return new ConfigError(statement.where, shown, statement.name, reason, remedy)
}

const SEPARATOR_REMEDY = 'Separate the directive and its value with a space, without = or :.'

/** Recognizes the syntax of other formats, and damage by editors. @param start The part of the name that is well-formed. */
function syntaxMistake(
  { name, text, kind }: Statement,
  start: string,
): [reason: string, remedy: string] | undefined {
  const rest = name.slice(start.length)
  if (/^[=:]/.test(rest)) return [`unexpected '${rest[0]}' after the name`, SEPARATOR_REMEDY]
  if (kind === 'command-line' && /^conf(ig)?(-file)?$/.test(name)) {
    return [`unknown directive '${name}'`, 'Pass the configuration file as the first argument.']
  }
  if (kind !== 'file') return undefined
  if (rest.startsWith('\xc2\xa0')) {
    return ['the line contains a non-breaking space', 'Replace it with an ordinary space.']
  }
  if (text.includes('\0') || /^[\x80-\xff]/.test(name)) {
    return [
      'the line is not plain text, or the file mixes encodings',
      'Retype the line, and save the whole file as UTF-8.',
    ]
  }
  return undefined
}

function readEnvironment(env: LoadInput['env']): Statement[] {
  const names = Object.keys(env).filter((name) => name.startsWith(ENVIRONMENT_PREFIX))
  return names.toSorted().flatMap((variable) => {
    const name = variable.slice(ENVIRONMENT_PREFIX.length).toLowerCase().replaceAll('_', '-')
    const directive = findDirective(name)
    const text = toByteString(env[variable] ?? '')
    const where = `environment ${variable}`
    // A single value may hold anything; quoting matters only for directives of several words.
    const values =
      directive && isOneWord(directive)
        ? [{ words: [text], hashes: [] }]
        : splitLines(text, where, name).filter(
            ({ words: [first] }) => directive?.type !== 'lines' || first !== '',
          )
    return values.map(
      ({ words, hashes }) =>
        ({
          name,
          words,
          hashes,
          text: [name, ...words].join(' '),
          kind: 'environment',
          where,
        }) as const,
    )
  })
}

function splitLines(
  text: string,
  where: string,
  name: string,
): Pick<Statement, 'words' | 'hashes'>[] {
  // A blank line must not empty the list before it.
  const lines = text
    .replace(/^\xef\xbb\xbf/, '')
    .split('\n')
    .filter((line) => /[^ \t\r]/.test(line))
  return (lines.length === 0 ? [''] : lines).map((line) => {
    const words = splitWords(line)
    if (words) return { words: words.length === 0 ? [''] : words, hashes: unquotedHashes(line) }
    throw new ConfigError(
      where,
      '',
      name,
      'unbalanced quotes',
      /\s#/.test(line)
        ? `Close each quote. ${COMMENT_REMEDY}`
        : 'Close each quote, and follow it with a space or the end of the value.',
    )
  })
}

function splitArguments(argv: readonly string[]): {
  file: string | undefined
  statements: Statement[]
} {
  const where = 'command line'
  const rest = [...argv]
  const file = rest[0] === undefined || rest[0].startsWith('--') ? undefined : rest.shift()
  const groups: string[][] = []
  for (const arg of rest) {
    if (arg.startsWith('--')) groups.push(/^--([^=]*)=(.*)$/s.exec(arg)?.slice(1) ?? [arg.slice(2)])
    else if (groups.length > 0) (groups.at(-1) as string[]).push(arg)
    else
      throw new ConfigError(
        where,
        arg,
        '',
        'only one configuration file is allowed',
        'Prefix directives with --.',
      )
  }
  const statements = groups.map(([name = '', ...values]): Statement => {
    const words = values.map(toByteString)
    return {
      name,
      words,
      hashes: loneHashes(words),
      text: [`--${name}`, ...words.map(quoteWord)].join(' '),
      kind: 'command-line',
      where,
    }
  })
  return { file, statements }
}

/** The error of a statement whose value is refused. Text that may hold a secret is not repeated. */
function valueError(statement: Statement, spec: Spec, reason: string): ConfigError {
  const shown = spec.sensitive ? `${statement.name} ...` : statement.text
  const text = reason.endsWith('.') ? reason.slice(0, -1) : reason
  const remedy = remedyFor(spec, statement, reason)
  return new ConfigError(statement.where, shown, statement.name, text, remedy)
}

function remedyFor(spec: Spec, statement: Statement, reason: string): string {
  if (reason.endsWith(TRAILING_COMMENT.reason)) {
    return `${COMMENT_REMEDY} Quote values that start with #.`
  }
  // The remedy must not reveal that a part of a secret starts with #.
  if (statement.words.some((word) => (spec.sensitive ? word === '#' : word.startsWith('#')))) {
    return COMMENT_REMEDY
  }
  if (statement.words.length > 1 && /^[=:]$/.test(statement.words[0] ?? '')) return SEPARATOR_REMEDY
  if (reason === spec.closes?.why) return spec.closes.remedy
  switch (spec.type) {
    case 'boolean':
      return 'Use yes or no.'
    case 'integer':
    case 'seconds':
      return `Use an integer from ${spec.range?.[0]} to ${spec.range?.[1]}${spec.unit ? ` ${spec.unit}` : ''}.`
    case 'octal':
      return 'Use octal permissions such as 700.'
    case 'memory':
      return 'Use a number of bytes, optionally with kb, mb or gb.'
    case 'memory-or-percent':
      return 'Use a number of bytes, optionally with kb, mb or gb, or a percentage such as 5%.'
    case 'enumeration':
    case 'flags':
      return `Use ${spec.type === 'flags' ? 'one or more' : 'one'} of ${spec.values?.join(', ')}.`
    case 'buffer-limits':
      return 'Specify a class (normal, replica, pubsub, websocket), a hard limit, a soft limit and seconds.'
    case 'list':
      return 'Separate values with spaces.'
    case 'string':
      if (statement.name.toLowerCase() === 'workers') return 'Use auto for one worker per CPU.'
      return statement.words.length > 1
        ? 'Quote values that contain spaces.'
        : 'Specify one value, or "" for an empty one.'
    case 'lines':
      return 'See docs/directives.md.'
  }
}
