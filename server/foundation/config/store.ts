import { RespcastError } from '../base/errors.ts'
import type { DirectiveName, NameOf } from './directives.ts'
import { configuredFiles, isReadOnce } from './files.ts'
import { keepCredentials, type Merged } from './kept-credentials.ts'
import { meetsStrangers } from './listeners.ts'
import type { LoadedConfig } from './load.ts'
import { ConfigError, type SourceKind } from './parse.ts'
import { rewriteConfig, rewritingConfig } from './rewrite.ts'
import { defaultSetting, Settings, valueOf } from './settings.ts'
import { parseValue } from './values.ts'
import type { Setting, SettingMap } from './settings.ts'
import {
  listConfig,
  readPairs,
  setError,
  shownText,
  type Change,
  type Pair,
  type SetClient,
} from './access.ts'

/** Returns the reason why a configuration cannot be used as a whole; undefined if it can. */
type Validator = (candidate: Settings) => string | undefined

/**
 * Puts changed values into force. A text refuses them, and everything is rolled back: it is called again with the old
 * values if it or a later one refuses, and its answer is then ignored. It sets nothing itself.
 */
type Applier = (
  settings: Settings,
  changed: ReadonlySet<DirectiveName>,
) => string | undefined | void

/** Called after a change that is final; it cannot refuse any more. */
type Follower = (settings: Settings, changed: ReadonlySet<DirectiveName>) => void

/** Reads the files of a candidate configuration. @returns A function that puts their content into effect. */
type Reader = (candidate: Settings) => () => void

/** Outcome of {@link Config.reload}. */
interface Reloaded extends Omit<Merged, 'settings'> {
  /** Directives that have another value now, or name a file that is to be read again. */
  readonly changed: readonly string[]
  /** Changed directives that are read at start only. */
  readonly atNextStart: readonly string[]
  /** Directives whose file is a pipe, and was not read again. */
  readonly pipes: readonly string[]
}

/** The value that a restart would give a directive. */
interface AfterRestart {
  readonly name: string
  /** As CONFIG GET would show it. */
  readonly text: string
  readonly where: string
  /** It is the value in effect. */
  readonly lasts: boolean
  /** Its source wins over the configuration file, so CONFIG REWRITE cannot change it. */
  readonly overridesFile: boolean
}

/** The sources that win over the configuration file. */
export const OVERRIDING: readonly SourceKind[] = ['environment', 'command-line', 'option']

/** The highest value that the machine allows for a number. */
interface Bound {
  readonly name: NameOf<'integer'>
  readonly most: number
}

interface Watch<F> {
  readonly names: readonly DirectiveName[]
  readonly call: F
}

/**
 * The configuration in force: values by type, and CONFIG GET, SET and REWRITE.
 *
 * Getters always answer the value in force, so code that reads a value at each use needs no applier.
 */
export class Config extends Settings {
  /** Absolute path of the configuration file, which CONFIG REWRITE writes. */
  readonly file: string | undefined
  /** A configuration file was named, or a directive was set that is not about the upstream. */
  readonly isConfigured: boolean
  /** Names set at start that have no effect on this server; for one line in the log. */
  readonly withoutEffect: readonly string[]
  readonly #bounds: Bound[] = []
  readonly #validators: Watch<Validator>[] = []
  readonly #appliers: Watch<Applier>[] = []
  readonly #followers: Watch<Follower>[] = []
  readonly #readers: Watch<Reader>[] = []
  readonly #reread: LoadedConfig['reread']
  /** The sources as they were last read, to tell an edit of the file from a CONFIG SET. */
  #base: SettingMap

  constructor(loaded: LoadedConfig) {
    super(loaded.settings, loaded.cwd)
    this.file = loaded.file
    this.isConfigured = loaded.isConfigured
    this.withoutEffect = loaded.withoutEffect
    this.#reread = loaded.reread
    this.#base = loaded.settings
  }

  /**
   * Registers a rule over several values. It runs at start ({@link check}) and at every CONFIG SET.
   *
   * @param names The directives the rule is about: the error names the one that was set.
   */
  addValidator(names: readonly DirectiveName[], call: Validator): void {
    this.#validators.push({ names, call })
  }

  /**
   * Bounds a number by what the machine allows: a higher value of a file is lowered, now and when it is read again, and CONFIG SET
   * refuses one.
   *
   * @returns True if the present value was lowered.
   */
  bound(name: NameOf<'integer'>, most: number, refusal: string): boolean {
    this.#bounds.push({ name, most })
    this.addValidator([name], (settings) => (settings.integer(name) > most ? refusal : undefined))
    if (this.integer(name) <= most) return false
    this.replace(this.#lowered(this.settings))
    return true
  }

  #lowered(settings: SettingMap): SettingMap {
    const lowered = new Map(settings)
    for (const { name, most } of this.#bounds) {
      const setting = settings.get(name)
      if (setting === undefined || valueOf(setting, 'integer') <= most) continue
      const parsed = parseValue(setting.directive, [String(most)])
      // Below the range of the directive, the machine allows nothing.
      if (!('reason' in parsed)) lowered.set(name, { ...setting, ...parsed })
    }
    return lowered
  }

  /** Registers a function that puts changes of `names` into force. Appliers are called in the order of registration. */
  onChange(names: readonly DirectiveName[], call: Applier): void {
    this.#appliers.push({ names, call })
  }

  /** Registers a function that is called after changes of `names`, when every applier has accepted them. */
  afterChange(names: readonly DirectiveName[], call: Follower): void {
    this.#followers.push({ names, call })
  }

  /**
   * Registers the reader of the files that `names` refer to. At each change or reload of them, `read` runs before anything is applied, and
   * its RespcastError rejects the whole change. `use` gets the result once the change is final.
   */
  onReload<T>(
    names: readonly DirectiveName[],
    read: (candidate: Settings) => T,
    use?: (value: T) => void,
  ): void {
    const call: Reader = (candidate) => {
      const value = read(candidate)
      return () => use?.(value)
    }
    this.#readers.push({ names, call })
  }

  /** The same values, without anything that was registered. */
  copy(): Config {
    const { settings, cwd, file, isConfigured, withoutEffect } = this
    return new Config({ settings, cwd, file, isConfigured, withoutEffect, reread: undefined })
  }

  /** Reports whether a value that is not empty comes from such a source. */
  isWritten(name: DirectiveName, kind: SourceKind): boolean {
    const setting = this.settings.get(name)
    return setting !== undefined && setting.source.kind === kind && setting.text !== ''
  }

  /**
   * Runs every validator over the values in force.
   *
   * @throws {ConfigError} The refusal of the first validator that refuses, with the place of the value.
   */
  check(): void {
    for (const mistake of this.mistakes()) throw mistake
  }

  /** The refusal of each validator that refuses. */
  *mistakes(settings: Settings = this): Generator<ConfigError> {
    for (const { names, call } of this.#validators) {
      const reason = call(settings)
      if (reason === undefined) continue
      const written = names.filter((name) => settings.source(name).kind !== 'default')
      const [name = names[0] ?? ''] = written
      const where = written.map((each) => settings.source(each).where).join(', ')
      yield new ConfigError(
        where,
        name,
        name,
        reason.replace(/\.$/, ''),
        'See docs/reference/directives.md.',
        names,
      )
    }
  }

  /**
   * Answers CONFIG GET: names and values. Patterns are globs, in any case; a name without wildcards is answered as it
   * was typed. Secrets read `(redacted)`.
   *
   * @param patterns Byte strings.
   */
  get(patterns: readonly string[]): [name: string, value: string][] {
    return listConfig(this.settings, patterns)
  }

  /** The directives of `CONFIG GET *` that differ from their default, each with that default and the source of its value. */
  changed(): { readonly name: string; readonly initial: string; readonly where: string }[] {
    const isPublic = meetsStrangers(this)
    return [...this.settings.values()].flatMap(({ directive, text, source }) => {
      if (directive.hidden || directive.fileOnly || source.kind === 'default') return []
      const initial = defaultSetting(directive, isPublic).text
      return text === initial ? [] : [{ name: directive.name, initial, where: source.where }]
    })
  }

  /**
   * The directives that a restart would change, or would take from a source that overrides the file. It reads the file again.
   *
   * @throws {ConfigError} The configuration file cannot be used.
   */
  afterRestart(): AfterRestart[] {
    const settings = this.#fitted(this.#reread?.().settings ?? this.#base)
    for (const mistake of this.mistakes(new Settings(settings, this.cwd))) throw mistake
    return this.#compare(settings)
  }

  #compare(sources: SettingMap): AfterRestart[] {
    return [...sources].flatMap(([name, setting]) => {
      const { directive, source } = setting
      if (directive.hidden || directive.fileOnly) return []
      const lasts = sortedLines(setting) === sortedLines(this.settings.get(name))
      const overridesFile = OVERRIDING.includes(source.kind)
      if (lasts && !overridesFile) return []
      return [{ name, text: shownText(setting), where: source.where, lasts, overridesFile }]
    })
  }

  /** The values from CONFIG SET that a restart would undo, going by the file as it was last read or written. */
  unsaved(): AfterRestart[] {
    return this.#compare(this.#fitted(this.#base)).filter(({ lasts }) => !lasts)
  }

  /**
   * Carries out CONFIG SET: all pairs or none.
   *
   * @returns Undefined, or the error's text after `ERR `.
   */
  set(pairs: readonly Pair[], client: SetClient = { isLocal: false }): string | undefined {
    const changes = readPairs(this, this.settings, pairs, client)
    if (typeof changes === 'string') return changes
    const refusal = this.#put(changes)
    return refusal === undefined ? undefined : setError(...refusal)
  }

  /**
   * Applies the configuration file as it is now, as far as a running server can change, and rereads the files of `reloaded` directives:
   * all of it or nothing. Values from CONFIG SET revert, except for credentials. Without a configuration file, all values stay.
   *
   * @returns The changes, or a sentence that names the directive that was refused and the reason.
   * @throws {ConfigError} The configuration file cannot be used.
   */
  reload(loaded = this.#reread?.()): Reloaded | string {
    const current = this.settings
    const { settings, kept, reverted } = loaded
      ? keepCredentials({
          base: this.#fitted(this.#base),
          current,
          next: this.#fitted(loaded.settings),
        })
      : { settings: current, kept: [], reverted: [] }
    const readOnce = configuredFiles(this).filter(({ path }) => isReadOnce(path))
    const changes: Change[] = []
    const atNextStart: string[] = []
    const pipes: string[] = []
    for (const [name, setting] of settings) {
      const { directive, text, source } = setting
      // A new source object marks the directive as set again.
      const change = { typed: name, setting: { ...setting, source: { ...source } } }
      if (current.get(name)?.text !== text) {
        if (directive.mutable && directive.protected !== true) changes.push(change)
        else atNextStart.push(name)
      } else if (directive.reloaded && text !== '') {
        if (readOnce.some((file) => file.directive.split(' ')[0] === name)) pipes.push(name)
        else changes.push(change)
      }
    }
    const refusal = this.#put(changes)
    if (refusal !== undefined) return `${refusal[0]}: ${refusal[1]}`
    if (loaded) this.#base = loaded.settings
    return { changed: changes.map(({ typed }) => typed), atNextStart, pipes, kept, reverted }
  }

  /** The listeners are those of the start, whatever the file says now, and so are the defaults that go with them. */
  #fitted(settings: SettingMap): SettingMap {
    const isPublic = meetsStrangers(this)
    const fitted = new Map(this.#lowered(settings))
    for (const [name, { directive, source }] of fitted) {
      if (source.kind === 'default' && directive.beyondLoopback !== undefined)
        fitted.set(name, defaultSetting(directive, isPublic))
    }
    return fitted
  }

  /** Call after CONFIG REWRITE has replaced the file, so that the next reload does not take the saved values for edits. */
  rewritten(): void {
    const base = new Map(this.#base)
    try {
      // Read back, because the environment or an include may override a saved line.
      for (const [name, saved] of this.#reread?.().settings ?? []) {
        if (sortedLines(saved) === sortedLines(this.settings.get(name))) base.set(name, saved)
      }
    } catch (error) {
      // The next reload reports it.
      if (!(error instanceof RespcastError)) throw error
    }
    this.#base = base
  }

  /**
   * Returns the text by which CONFIG REWRITE replaces `fileText`.
   *
   * @param users The rules of each user as ACL LIST has them after the word `user`; empty with an `aclfile`.
   */
  rewrite(fileText: string, users: readonly string[]): string {
    return rewriteConfig(fileText, this.settings, users)
  }

  /** As {@link rewrite}, in slices: yields after each, and is about the settings and users of its beginning. */
  rewriting(fileText: string, users: Iterable<string>): Generator<void, string> {
    return rewritingConfig(fileText, this.settings, users)
  }

  /** @returns The directive at fault and the reason, if nothing was changed. */
  #put(changes: readonly Change[]): readonly [name: string, reason: string] | undefined {
    const candidate = new Map(this.settings)
    for (const { setting } of changes) candidate.set(setting.directive.name, setting)
    const view = new Settings(candidate, this.cwd)
    for (const { names, call } of this.#validators) {
      const reason = call(view)
      if (reason !== undefined) return [blamed(changes, names), reason]
    }
    return this.#apply(candidate, changes)
  }

  #apply(
    candidate: SettingMap,
    changes: readonly Change[],
  ): readonly [name: string, reason: string] | undefined {
    const before = this.settings
    const changed = changedNames(before, changes)
    const uses: (() => void)[] = []
    for (const { names, call } of this.#readers) {
      if (!names.some((name) => changed.has(name))) continue
      try {
        uses.push(call(new Settings(candidate, this.cwd)))
      } catch (error) {
        if (!(error instanceof RespcastError)) throw error
        return [blamed(changes, names), error.message]
      }
    }
    this.replace(candidate)
    const called: Watch<Applier>[] = []
    for (const applier of this.#appliers) {
      if (!applier.names.some((name) => changed.has(name))) continue
      called.push(applier)
      const reason = applier.call(this, changed)
      if (reason === undefined) continue
      this.replace(before)
      for (const { call } of called.toReversed()) call(this, changed)
      return [blamed(changes, applier.names), reason]
    }
    for (const use of uses) use()
    for (const { names, call } of this.#followers) {
      if (names.some((name) => changed.has(name))) call(this, changed)
    }
    return undefined
  }
}

/** The name to report in an error: the first pair about one of `names`, else the first. */
function blamed(changes: readonly Change[], names: readonly DirectiveName[]): string {
  const about = changes.find(({ setting }) => names.some((name) => name === setting.directive.name))
  return (about ?? changes[0])?.typed ?? ''
}

function changedNames(before: SettingMap, changes: readonly Change[]): ReadonlySet<DirectiveName> {
  const isNew = ({ directive, text }: Setting): boolean =>
    directive.reloaded === true || before.get(directive.name)?.text !== text
  const names = changes
    .filter(({ setting }) => isNew(setting))
    .map(({ setting }) => setting.directive.name)
  return new Set(names)
}

/** CONFIG REWRITE keeps the file's order of lines, not that of CONFIG SET. */
function sortedLines(setting: Setting | undefined): string | undefined {
  return setting?.text.split('\n').toSorted().join('\n')
}
