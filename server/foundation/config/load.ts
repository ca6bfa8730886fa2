import { resolve } from 'node:path'
import { leavesLoopback } from '../base/addresses.ts'
import { toByteString } from '../base/byte-string.ts'
import { COMMENT_REMEDY, hasTrailingComment, loneHashes } from './comments.ts'
import { findDirective, isForeignName, nearestName } from './directives.ts'
import type { Directive } from './directives.ts'
import { readEnvironment, type Environment, type OnMistake } from './environment.ts'
import { isReadOnce } from './files.ts'
import { meetsStrangers } from './listeners.ts'
import { isForeignList } from './lists.ts'
import type { Refusal, Spec } from './spec.ts'
import { platformStatements } from './starter/platform.ts'
import { ACL } from './tables/access.ts'
import { holdsSecret, TOKENS } from './tables/tokens.ts'
import { ConfigError, expandIncludes, readConfigFile } from './parse.ts'
import type { SourceKind, Statement } from './parse.ts'
import { defaultSetting, defaultSettings, Settings, settingOf, valueOf } from './settings.ts'
import type { Setting, SettingMap } from './settings.ts'
import { hasPassword } from './tables/outbox.ts'
import { loginOf } from './upstream-url.ts'
import { parseValue, TRAILING_COMMENT } from './values.ts'
import { normalizeWords } from './words.ts'
import { quoteWord } from '../../../shared/base/words.ts'

/** Sources of a configuration. */
export interface LoadInput {
  /** `[file] [--name value [value...]]...`, without the program's name and without switches such as `--check`. */
  readonly argv: readonly string[]
  readonly env: Environment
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
 * @throws {ConfigError} With one line for people, at the first error that `onMistake` does not take.
 */
export function loadConfig(input: LoadInput, onMistake?: OnMistake): LoadedConfig {
  return loadSources({ ...input, ...splitArguments(input.argv) }, onMistake)
}

/** The sources of a configuration, with the command line or the plugin's options already parsed. */
export interface Sources extends Omit<LoadInput, 'argv'> {
  readonly file: string | undefined
  /** The place that names the file, for errors. The default is the command line. */
  readonly fileWhere?: string
  /** They override the file and the environment. */
  readonly statements: readonly Statement[]
  /** Adds statements for what the other sources leave open. */
  readonly defaults?: typeof platformStatements | undefined
}

/** Reads the configuration as {@link loadConfig} does. */
export function loadSources(input: Sources, onMistake: OnMistake = raise): LoadedConfig {
  const { file } = input
  // Before the includes are expanded, so that their paths are normalized too.
  const overrides = [...readEnvironment(input.env, onMistake), ...input.statements].map(
    normalizeWords,
  )
  const statements = [
    ...(file === undefined ? [] : readConfigFile(file, input.cwd, input.fileWhere)),
    ...expandIncludes(overrides, input.cwd),
  ].map((statement) => (statement.kind === 'file' ? normalizeWords(statement) : statement))
  const settings = defaultSettings()
  const withoutEffect = new Map<string, string>()
  const apply = (statement: Statement): void => {
    const directive = findDirective(statement.name)
    try {
      if (directive) applyStatement(settings, directive, statement)
      else if (!isForeignName(statement.name)) throw unknownName(statement)
    } catch (error) {
      if (!(error instanceof ConfigError)) throw error
      return onMistake(error)
    }
    if (!directive || (directive.effect === 'none' && !directive.alwaysOn)) {
      withoutEffect.set(directive?.name ?? statement.name.toLowerCase(), statement.name)
    }
  }
  const before = new Settings(settings, input.cwd)
  statements.forEach(apply)
  const defaults = before.boolean('platform')
    ? platformStatements(before, input.env, onMistake)
    : []
  defaults.forEach(apply)
  input.defaults?.(before, input.env, onMistake).forEach(apply)
  // The login of an overridden URL must not go to another server.
  const upstream = [...statements, ...defaults].findLast(
    ({ name }) => name.toLowerCase() === 'upstream',
  )
  if (upstream && upstream.kind !== 'command-line') loginStatements(upstream).forEach(apply)
  const isConfigured =
    before.boolean('platform') ||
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

/** Overrides directives of a loaded configuration, as statements after all of its sources would. */
export function overridden(loaded: LoadedConfig, statements: readonly Statement[]): LoadedConfig {
  const settings = new Map(loaded.settings)
  for (const each of statements)
    applyStatement(settings, findDirective(each.name) as Directive, each)
  if (meetsStrangers(new Settings(settings, loaded.cwd))) tightenDefaults(settings)
  const { reread } = loaded
  return { ...loaded, settings, reread: reread && (() => overridden(reread(), statements)) }
}

function loginStatements(upstream: Statement): Statement[] {
  return loginOf(upstream.words[0] ?? '').map(([name, value]) => ({
    ...upstream,
    name,
    words: [value],
    text: name,
  }))
}

function raise(mistake: ConfigError): never {
  throw mistake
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

/** Where else to put the secret of a statement. Undefined if it has none. */
function secretRemedy({ name, secret }: Directive, statement: Statement): string | undefined {
  if (secret) return `Use --${name}-file <path>.`
  if (name === 'issuer' && holdsSecret(statement.words))
    return 'Use the -file variant of the property.'
  if (name === 'upstream' && loginStatements(statement).length > 0)
    return 'Put the URL in RESPCAST_CONF_UPSTREAM, or use --upstream-password-file <path>.'
  if (name === 'outbox' && statement.words.some(hasPassword))
    return 'Put the URL in RESPCAST_CONF_OUTBOX, or the password in PGPASSWORD.'
  return undefined
}

function applyStatement(
  settings: Map<string, Setting>,
  directive: Directive,
  statement: Statement,
): void {
  const remedy = statement.kind === 'command-line' ? secretRemedy(directive, statement) : undefined
  if (remedy !== undefined) {
    const reason =
      'secrets are not allowed on the command line, where other users of the machine can read them'
    throw new ConfigError(
      statement.where,
      `--${statement.name} ...`,
      statement.name,
      reason,
      remedy,
    )
  }
  if (hasTrailingComment(directive, statement.words, statement.hashes)) {
    throw valueError(statement, directive, TRAILING_COMMENT)
  }
  if (
    directive.type === 'list' &&
    statement.kind !== 'environment' &&
    isForeignList(statement.words)
  ) {
    const { where, name } = statement
    const reason = 'the value has a comment, a variable or a JSON array'
    throw new ConfigError(
      where,
      `${name} ...`,
      name,
      reason,
      'Write only the items, separated by spaces.',
    )
  }
  const current = settingOf(settings, directive)
  const parsed = parseValue(directive, statement.words, addedTo(current, statement.kind))
  if ('reason' in parsed) throw valueError(statement, directive, parsed)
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
  if (valueOf(current, 'lines').some((line) => line[0] === name)) {
    throw valueError(statement, directive, {
      reason: `Error in user declaration '${name}': Duplicate user found. A user can only be defined once in config files`,
    })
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
  const remedy =
    nearest === undefined ? 'See docs/reference/directives.md.' : `Did you mean '${nearest}'?`
  return new ConfigError(statement.where, shown, statement.name, reason, remedy)
}

const SEPARATOR_REMEDY = 'Separate the directive and its value with a space, without = or :.'

/** Recognizes the syntax of other formats, and damage by editors. @param start The part of the name that is well-formed. */
function syntaxMistake(
  { name, kind }: Statement,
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
  if (/^[\x80-\xff]/.test(name)) {
    return [
      'the line is not plain text, or the file mixes encodings',
      'Retype the line, and save the whole file as UTF-8.',
    ]
  }
  return undefined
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
    const words = name === 'platform' && values.length === 0 ? ['yes'] : values.map(toByteString)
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
function valueError(statement: Statement, spec: Spec, refusal: Refusal): ConfigError {
  const { reason } = refusal
  const shown = spec.sensitive ? `${statement.name} ...` : statement.text
  const text = reason.endsWith('.') ? reason.slice(0, -1) : reason
  const remedy = remedyFor(spec, statement, refusal)
  return new ConfigError(statement.where, shown, statement.name, text, remedy)
}

function remedyFor(spec: Spec, statement: Statement, refusal: Refusal): string {
  if (refusal.isComment) {
    return `${COMMENT_REMEDY} Quote values that start with #.`
  }
  // The remedy must not reveal that a part of a secret starts with #.
  if (statement.words.some((word) => (spec.sensitive ? word === '#' : word.startsWith('#')))) {
    return COMMENT_REMEDY
  }
  if (statement.words.length > 1 && /^[=:]$/.test(statement.words[0] ?? '')) return SEPARATOR_REMEDY
  if (statement.words[0] === statement.name)
    return `Write only the value, without ${statement.name}.`
  if (refusal.remedy !== undefined) return refusal.remedy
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
      return 'See docs/reference/directives.md.'
  }
}
