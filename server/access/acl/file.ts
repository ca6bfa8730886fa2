import { readFileSync } from 'node:fs'
import { readFile } from 'node:fs/promises'
import type { Settings } from '../../foundation/config/settings.ts'
import type { Clock, Timer } from '../../foundation/base/clock.ts'
import { replaceFileLater, SharedWrites } from '../../foundation/storage/files.ts'
import type { Logger } from '../../foundation/base/log.ts'
import type { Scheduler } from '../../foundation/base/scheduler.ts'
import { RespcastError } from '../../foundation/base/errors.ts'
import { decodeTextFile, textOrEmpty } from '../../foundation/base/text-encoding.ts'
import type { WorkerLink } from '../../foundation/base/worker-link.ts'
import type { UserTable } from './users.ts'
import type { CommandCatalog } from './catalog.ts'
import { configuredUsers } from './configured-users.ts'
import { describeUser } from './describe.ts'
import { NO_COMMENTS, readComments, splitAclLine, trimBlanks, withComments } from './file-syntax.ts'
import { digestOf, type LocalConfig } from './local-config.ts'
import { isRoleName, isValidUserName, type User } from './user.ts'
import {
  BAD_USER_NAME,
  RULE_ERRORS,
  UserDraft,
  joinSelectors,
  newUser,
  printable,
  type RuleOptions,
} from './rules.ts'

const NOT_CONFIGURED =
  'This Redis instance is not configured to use an ACL file. You may want to specify users via the ACL SETUSER ' +
  'command and then issue a CONFIG REWRITE (assuming you have a Redis configuration file set) in order to store ' +
  'users in the Redis configuration.'

const CANNOT_SAVE =
  'There was an error trying to save the ACLs. Please check the server logs for more information'

const NOT_MIRRORED =
  'aclfile was edited, so acl-autosave leaves it alone. Restart to apply the edits, or run ACL LOAD or ACL SAVE'

/** Errors of a file that is read-only on purpose. A rename onto a mounted file gives EBUSY. */
const READ_ONLY: readonly unknown[] = ['EROFS', 'EACCES', 'EPERM', 'EBUSY']

/** Time after an autosave that failed until the next one, in ms. */
const RETRY_MS = 5_000

/** The users of the file, and the digest of its bytes. */
interface FileContent {
  readonly users: readonly User[]
  readonly digest: string
  /** The file defines no users, so there is only the built-in `default`. */
  readonly isEmpty: boolean
}

/** The ACL file of `aclfile`, which is written off the event loop. All methods return the error's text without its code, if any. */
export class AclFile {
  /** Absolute; empty without one. */
  readonly #path: string
  readonly #catalog: CommandCatalog
  readonly #users: UserTable
  readonly #settings: Settings
  readonly #log: Logger
  readonly #clock: Clock
  readonly #scheduler: Scheduler
  readonly #config: LocalConfig
  /** Set in workers other than the first, which alone writes the file. */
  readonly #delegate: WorkerLink | undefined
  readonly #writes = new SharedWrites(() => this.#write())
  #retry: Timer | undefined
  #problem: string | undefined
  #isClosed = false
  /** The last write found the file read-only, and `acl-autosave` is only the default. Changes then succeed, as in Redis. */
  #isReadOnly = false
  /** Digests of the file as this process last loaded or wrote it. Any other content has edits that are not applied. */
  #loaded: string | undefined
  #written: string | undefined
  /** The digest of the last edited file that the operator is aware of. */
  #reported: string | undefined
  /** The next write is the only durable copy of a change, or was asked for, so it replaces an edited file too. */
  #mustWrite = false
  /** The comments in the file that was last written. */
  #comments = NO_COMMENTS
  #wasEmpty = false

  constructor(
    catalog: CommandCatalog,
    users: UserTable,
    settings: Settings,
    log: Logger,
    clock: Clock,
    scheduler: Scheduler,
    config: LocalConfig,
    worker?: WorkerLink,
  ) {
    this.#delegate = worker?.index === 0 ? undefined : worker
    this.#path = settings.path('aclfile')
    this.#catalog = catalog
    this.#users = users
    this.#settings = settings
    this.#log = log
    this.#clock = clock
    this.#scheduler = scheduler
    this.#config = config
  }

  /** The problem that `/readyz` reports; undefined if there is none. It is tried again until it works. */
  get problem(): string | undefined {
    // A gateway's users are durable at the upstream and in its token log.
    return this.#config.isTracked ? undefined : this.#problem
  }

  /** The file defined no users when it was last loaded. An autosave may have rewritten it since. */
  get wasEmpty(): boolean {
    return this.#wasEmpty
  }

  /** A write is under way or waits. */
  get isBusy(): boolean {
    return this.#writes.isBusy
  }

  /** Warns if the file has changed since this process last loaded or wrote it. Never rejects. */
  async reportEdits(): Promise<void> {
    const path = this.#path
    if (path === '' || this.#delegate) return
    await this.settled()
    const content = await readFile(path).catch(() => undefined)
    if (content === undefined || digestOf(content) === (this.#loaded ?? this.#written)) return
    this.#log.warn({ path }, 'aclfile was edited, but a reload does not apply it. Run ACL LOAD')
  }

  /** ACL SAVE: replaces the file as a whole or not at all. Never rejects. */
  save(): Promise<string | undefined> {
    if (this.#path === '') return Promise.resolve(NOT_CONFIGURED)
    if (this.#delegate) return this.#delegate.ask({ kind: 'acl-save' })
    this.#mustWrite = true
    return this.#writes.request()
  }

  /** Saves after a change of a user, if `acl-autosave` asks for it. Undefined if it does not. */
  autosave(): Promise<string | undefined> | undefined {
    return this.isAutosaved ? this.save().then(this.#unlessReadOnly) : undefined
  }

  /** As {@link autosave}, after a change of a shared user. An edited file is left alone, so that a restart or ACL LOAD can apply it. */
  mirror(): Promise<string | undefined> | undefined {
    return this.isAutosaved ? this.#writes.request().then(this.#unlessReadOnly) : undefined
  }

  readonly #unlessReadOnly = (error: string | undefined): string | undefined =>
    this.#isReadOnly ? undefined : error

  get #isAutosavedByDefault(): boolean {
    return this.isAutosaved && this.#settings.source('acl-autosave').kind === 'default'
  }

  /** Reports at startup that the default differs from Redis. */
  announceAutosave(): void {
    if (!this.#isAutosavedByDefault) return
    this.#log.info(
      { path: this.#path },
      "aclfile will be rewritten after each change to a user; 'acl-autosave no' gives the behavior of Redis",
    )
  }

  /** Settles when no write is under way or waits. */
  async settled(): Promise<void> {
    await this.#writes.settled()
  }

  /** Waits for the writes under way; nothing is tried again afterwards. */
  async close(): Promise<void> {
    this.#isClosed = true
    this.#retry?.cancel()
    await this.settled()
  }

  /** This process writes the file after each change of a user. */
  get isAutosaved(): boolean {
    return this.#path !== '' && !this.#delegate && this.#settings.boolean('acl-autosave')
  }

  async #write(): Promise<string | undefined> {
    const mustWrite = this.#mustWrite
    this.#mustWrite = false
    try {
      await this.#replace(mustWrite)
      return this.#noteResult()
    } catch (error) {
      return this.#noteResult(error, mustWrite)
    }
  }

  async #replace(mustWrite: boolean): Promise<void> {
    const path = this.#path
    const users = this.#users.list()
    const lines = await this.#lines(users)
    const old = await readIfExists(path)
    const found = old && digestOf(old)
    const comments =
      old && found !== this.#written ? readComments(textOrEmpty(old)) : this.#comments
    const content = withComments(lines, comments)
    const digest = digestOf(content)
    const oldDigest = found ?? digest
    const isOwn = [digest, this.#written, this.#config.savedFile].includes(oldDigest)
    const isEdited = !isOwn && oldDigest !== this.#loaded
    if (isEdited && !mustWrite) {
      if (this.#reported !== oldDigest)
        this.#log.warn({ path, directives: ['acl-autosave'] }, NOT_MIRRORED)
      this.#reported = oldDigest
      return
    }
    // What a gateway writes comes from the fleet, and may lack what the operator's file says.
    if (old !== undefined && (isEdited || (!isOwn && this.#config.isTracked))) {
      const copy = `${path}.${oldDigest.slice(0, 8)}.bak`
      await replaceFileLater(copy, old)
      this.#log.warn(
        { path, copy },
        'overwriting aclfile with the users in effect; a copy of it is kept',
      )
    }
    await this.#config.saving(users, () => replaceFileLater(path, content), digest)
    this.#written = digest
    this.#comments = comments
    this.#loaded = undefined
  }

  /** Users are never changed but replaced, so that slices see one state. */
  async #lines(users: readonly User[]): Promise<Map<string, Buffer>> {
    const lines = new Map<string, Buffer>()
    const slice = this.#scheduler.timeSlice()
    for (const user of users) {
      if (slice.isOver) await slice.next()
      lines.set(user.name, Buffer.from(lineOf(user), 'latin1'))
    }
    return lines
  }

  /** Keeps the problem until a write succeeds, and tries again. @returns The text of the reply. */
  #noteResult(error?: unknown, mustWrite = false): string | undefined {
    this.#retry?.cancel()
    this.#retry = undefined
    const code = (error as NodeJS.ErrnoException | undefined)?.code
    this.#isReadOnly = this.#isAutosavedByDefault && READ_ONLY.includes(code)
    if (error === undefined) {
      if (this.#problem !== undefined) {
        this.#log.info({ path: this.#path }, 'the ACL file is writable again')
      }
      this.#problem = undefined
      return undefined
    }
    if (this.#isReadOnly) {
      this.#problem = undefined
      this.#log.warn(
        { path: this.#path, code, directives: ['acl-autosave'] },
        "aclfile is read-only: user changes are in effect but not saved there. Edit the file too; 'acl-autosave no' ends this warning",
      )
      return CANNOT_SAVE
    }
    if (this.#problem === undefined) {
      const remedy = this.isAutosaved ? "; if it is read-only, set 'acl-autosave no'" : ''
      this.#log.error(
        {
          err: error,
          path: this.#path,
          directives: this.isAutosaved ? ['acl-autosave'] : undefined,
        },
        `the ACL file cannot be written${remedy}`,
      )
    }
    this.#problem = `aclfile cannot be written (${code ?? 'failed'}): user changes are in effect but not saved`
    if (this.isAutosaved && !this.#isClosed) {
      this.#retry = this.#clock.after(RETRY_MS, () => this.#tryAgain(mustWrite))
    } else if (!this.isAutosaved) this.#problem = undefined
    return CANNOT_SAVE
  }

  #tryAgain(mustWrite: boolean): void {
    if (!this.isAutosaved) this.#problem = undefined
    else void (mustWrite ? this.save() : this.mirror())
  }

  /** ACL LOAD. */
  load(): string | undefined {
    const result = this.read()
    if ('error' in result) return result.error
    this.#users.replaceAll(result.users)
    this.loaded(result)
    return undefined
  }

  /** Records that the users which {@link read} returned are in effect. */
  loaded({ digest, isEmpty }: FileContent): void {
    this.#wasEmpty = isEmpty
    this.#loaded = digest
  }

  /** The users that a start with the current file would have. */
  read(): FileContent | { readonly error: string } {
    const path = this.#path
    if (path === '') return { error: NOT_CONFIGURED }
    let bytes: Buffer
    let text: string
    try {
      bytes = readFileSync(path)
      text = decodeTextFile(bytes, path)
    } catch (error) {
      if (error instanceof RespcastError) return { error: `${error.message} ${NOTHING_CHANGED}` }
      const { code } = error as NodeJS.ErrnoException
      const reason = code === 'ENOENT' ? 'No such file or directory' : (code ?? 'unreadable')
      return { error: `Error loading ACLs, opening file '${path}': ${reason}` }
    }
    const parsed = parseAclFile(this.#catalog, text, path, this.#users.ruleOptions)
    if ('error' in parsed) return parsed
    const configured = configuredUsers(parsed.users, this.#users.builtInDefault, this.#settings)
    if ('error' in configured) return configured
    this.#reported = digestOf(bytes)
    return { ...configured, digest: this.#reported, isEmpty: parsed.users.length === 0 }
  }
}

function readIfExists(path: string): Promise<Buffer | undefined> {
  return readFile(path).catch((error: NodeJS.ErrnoException) => {
    if (error.code === 'ENOENT') return undefined
    throw error
  })
}

/** Ends the errors of {@link parseAclFile}. */
const NOTHING_CHANGED =
  'WARNING: ACL errors detected, no change to the previously active ACL rules was performed'

/**
 * Reads an ACL file: one `user <name> <rule>...` per line, and comment lines that start with `#`. Every user
 * starts from nothing, `default` included.
 *
 * @param text The decoded file, a byte string.
 * @param fileName As errors name it.
 * @returns All users in the order of the file, or, if any line is wrong, one line that lists all errors.
 */
export function parseAclFile(
  catalog: CommandCatalog,
  text: string,
  fileName: string,
  options: RuleOptions,
): { readonly users: readonly User[] } | { readonly error: string } {
  const users = new Map<string, User>()
  let errors = ''
  for (const [index, untrimmed] of text.split('\n').entries()) {
    const line = trimBlanks(untrimmed)
    if (line === '' || line.startsWith('#')) continue
    const lineNumber = index + 1
    const place = `${fileName}:${lineNumber}`
    const [keyword, name, ...rules] = splitAclLine(line)
    if (keyword?.includes('\xc2\xa0')) {
      errors += `${place}: replace the non-breaking spaces with ordinary ones. `
    } else if (keyword !== 'user' || name === undefined) {
      errors += `${place} should start with user keyword followed by the username. `
    } else if (!isValidUserName(name)) {
      errors += `'${place}: username '${printable(name)}' contains invalid characters. `
    } else if (users.has(name)) {
      errors += `WARNING: Duplicate user '${name}' found on line ${lineNumber}. `
    } else {
      const draft = new UserDraft(catalog, newUser(catalog, name, options), options)
      const lineErrors = applyLine(draft, rules, place)
      errors += lineErrors
      if (lineErrors !== '' && name === '') errors += 'Put only one space before the username. '
      users.set(name, draft.finish())
    }
  }
  return errors === '' ? { users: [...users.values()] } : { error: errors + NOTHING_CHANGED }
}

/** The text of an ACL file that {@link parseAclFile} reads as the same users (ACL SAVE). */
export function printAclFile(users: Iterable<User>): string {
  return [...users].map(lineOf).join('')
}

function lineOf(user: User): string {
  return `${describeUser(user)}\n`
}

/** A `user` line of the configuration, already split into words. */
interface UserLine {
  readonly name: string
  readonly rules: readonly string[]
}

/**
 * Makes the users of a configuration's `user` lines. `default` starts from `reset`, others from nothing.
 *
 * @returns The users, and a notice for each that is off; or the error of the first bad line.
 */
export function usersOfConfig(
  catalog: CommandCatalog,
  lines: readonly UserLine[],
  options: RuleOptions,
):
  | { readonly users: readonly User[]; readonly notices: readonly string[] }
  | { readonly error: string } {
  const users = new Map<string, User>()
  const notices: string[] = []
  for (const { name, rules } of lines) {
    const wrong = (shown: string, message: string): { readonly error: string } => ({
      error: `Error in user declaration '${printable(shown)}': ${message}`,
    })
    if (!isValidUserName(name)) return wrong(name, BAD_USER_NAME)
    if (users.has(name)) {
      return wrong(name, 'Duplicate user found. A user can only be defined once in config files')
    }
    const joined = joinSelectors(rules)
    if ('unmatched' in joined) return wrong(shownRule(name, joined.rule), joined.error)

    const draft = new UserDraft(catalog, newUser(catalog, name, options), options)
    for (const rule of joined.rules) {
      const error = draft.apply(rule)
      if (error === RULE_ERRORS.unknownCommand) {
        return {
          error: `Error loading ACL rule '${printable(rule)}' for the user named '${name}': ${error}`,
        }
      }
      if (error !== undefined) return wrong(shownRule(name, rule), error)
    }
    const user = draft.finish()
    users.set(name, user)
    // A role is always off: no client logs in as it.
    if (!user.enabled && !isRoleName(name)) {
      notices.push(
        `The user '${name}' is disabled (there is no 'on' modifier in the user description). ` +
          'Make sure this is not a configuration error.',
      )
    }
  }
  return { users: [...users.values()], notices }
}

/**
 * The part of a `user` line that an error repeats: the rule, if it begins as rules of commands, keys and channels do. Any other
 * may be a password, perhaps without its `>`; then it is the user.
 */
function shownRule(name: string, rule: string): string {
  return /^[-+~%&@]/.test(rule) ? rule : `${name} ...`
}

/**
 * Applies the rules of one line of the file and goes on after errors: names of unknown commands are reported one by
 * one. Of other errors only the first is reported, without the rule, which may be a password.
 */
function applyLine(draft: UserDraft, rules: readonly string[], place: string): string {
  const joined = joinSelectors(rules)
  if ('unmatched' in joined) return `${place}: Unmatched parenthesis in selector definition.`
  if (rules.includes('#')) return `${place}: comments must be on their own line. `
  let errors = ''
  let otherError = false
  for (const rule of joined.rules) {
    const trimmed = rule.replace(/^[\t\r]+|[\t\r]+$/g, '')
    const error = draft.apply(trimmed)
    if (error === undefined) continue
    if (error === RULE_ERRORS.unknownCommand) {
      errors += `${place}: Error in applying operation '${printable(trimmed)}': ${error}. `
    } else if (!otherError) {
      errors += `${place}: ${error}. `
      otherError = true
    }
  }
  return errors
}
