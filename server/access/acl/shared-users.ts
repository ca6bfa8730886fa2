import type { Settings } from '../../foundation/config/settings.ts'
import { KEY_UNITS, VALUE_UNITS } from '../../fleet/control/codec.ts'
import type { LocalState } from '../../fleet/control/journal.ts'
import type { Change, Edit, Namespace, SharedPart } from '../../fleet/control/part.ts'
import { splitKey, type Register } from '../../fleet/control/register.ts'
import type { Eventually } from '../../foundation/base/eventually.ts'
import type { Logger } from '../../foundation/base/log.ts'
import { limitDefault, withRequiredPassword } from './default-limit.ts'
import { Deploy } from './deploy/deploy.ts'
import { rulesOf } from './describe.ts'
import type { AclFile } from './file.ts'
import type { LocalConfig } from './local-config.ts'
import { Overrides, warnAboutUsers } from './overrides.ts'
import { printable } from './rules.ts'
import { isValidUserName, type User } from './user.ts'
import type { UserTable } from './users.ts'

/** Values of registers to be committed; undefined deletes. */
type UserValues = readonly Edit[]

/** Users, and UTF-16 units of their names and rules, of one entry of an ACL LOAD: it has to stay within the limits of entries. */
const MOST_AT_ONCE = 1_000
const MOST_UNITS = 300_000
const MOST_DECLARATIONS = 100

/**
 * The users that gateways share, `default` among them: the name of a register is that of a user, and its value the rules as a line of
 * an ACL file has them. The users of `upstream-local-users` are left out.
 *
 * A user that the operator edited in the local configuration replaces the shared one; see {@link Deploy}. For all others the shared definition applies. If
 * that differs from the configuration, and is not a change made after this gateway first synced, it is reported, and it cannot open `default`.
 */
export class SharedUsers implements SharedPart {
  readonly prefix = 'u'
  readonly #users: UserTable
  readonly #settings: Settings
  readonly #log: Logger
  readonly #file: Pick<AclFile, 'mirror'>
  readonly #config: LocalConfig
  readonly #overrides: Overrides
  /** The shared definitions. The user table deviates from them for `default` and for edits that are not committed yet. */
  readonly #shared = new Map<string, Pick<Register, 'value' | 'version'>>()
  /** The users here are those of the namespace, and no longer those of this gateway's file. */
  #isJoined = false
  /** Undefined on a server that shares no users. */
  #deploy: Deploy | undefined
  #saved: Promise<string | undefined> | undefined

  constructor(
    users: UserTable,
    settings: Settings,
    log: Logger,
    file: Pick<AclFile, 'mirror'>,
    config: LocalConfig,
  ) {
    this.#users = users
    this.#settings = settings
    this.#log = log
    this.#file = file
    this.#config = config
    this.#overrides = new Overrides(log)
  }

  /** The users whose shared definition overrides this gateway's configuration, sorted. */
  get differing(): readonly string[] {
    return this.#overrides.names
  }

  /** The digest of the configured users; empty on a server that shares none. */
  get digest(): string {
    return this.#deploy?.digest ?? ''
  }

  /** Reports whether a user is missing because the fleet's configuration lacks it, and not because a command deleted it. */
  isUndeclared(name: string): boolean {
    if (!this.#deploy || this.isLocal(name) || this.#users.get(name)) return false
    return !this.#shared.has(name) || this.#deploy.hasRemoved(name)
  }

  /** Why a configured user cannot be shared; undefined if all can. */
  get sizeProblem(): string | undefined {
    const name = [...this.names()].find(
      (each) => !this.#isShareable(each) || (this.valueOf(each)?.length ?? 0) > VALUE_UNITS,
    )
    if (name === undefined) return undefined
    return (
      `the user '${printable(name.slice(0, 100))}' cannot be shared between gateways: its rules are limited to ${VALUE_UNITS} bytes ` +
      `and its name must be 1 to ${KEY_UNITS - 2} bytes. Use fewer rules, or list it in upstream-local-users.`
    )
  }

  /** The write of the ACL file that changes in force have asked for (`acl-autosave`), if there is one; settles with the text of its error. */
  get saving(): Promise<string | undefined> | undefined {
    return this.#saved
  }

  /** Reports whether this gateway has a user for itself: `upstream-local-users`. */
  isLocal(name: string): boolean {
    return this.#settings.list('upstream-local-users').includes(name)
  }

  /** The change that ACL SETUSER asks for, made on top of what is in force here; or the text after `-ERR `. */
  edit(
    name: string,
    rules: readonly string[],
  ): { readonly changes: UserValues } | { readonly error: string } {
    const shared = this.valueOf(name)
    // `requirepass` of this gateway is not to become everybody's.
    const before = name === 'default' && shared !== undefined ? this.#read(name, shared) : undefined
    const result = this.#users.edited(name, rules, before ?? this.#users.get(name))
    if ('error' in result) return result
    const value = rulesOf(result.after)
    return {
      changes: [{ key: this.#keyOf(name), value }, ...(this.#deploy?.commanded(name, value) ?? [])],
    }
  }

  /** The changes that ACL DELUSER asks for. Unknown users get a tombstone too: a gateway that is down may still have them. */
  deletion(names: readonly string[]): UserValues {
    return [...new Set(names)]
      .filter((name) => this.#isShareable(name))
      .map((name) => ({ key: this.#keyOf(name), value: undefined }))
  }

  /** The next changes by which all users become those of a file, as many as one entry may have; none: they are. */
  differences(file: readonly User[]): UserValues {
    const wanted = this.#byName(file)
    const changes: UserValues[number][] = []
    let units = 0
    for (const name of new Set([...wanted.keys(), ...this.names()])) {
      if (this.isLocal(name)) continue
      const user = wanted.get(name)
      const value = user && rulesOf(user)
      // A seed is committed again as a change, so that older state cannot return and replace it.
      if (value === this.valueOf(name) && this.#shared.get(name)?.version !== 1) continue
      units += name.length + (value?.length ?? 0)
      if (changes.length === MOST_AT_ONCE || (units > MOST_UNITS && changes.length > 0)) break
      changes.push({ key: this.#keyOf(name), value })
    }
    if (changes.length > 0) return changes
    return file
      .flatMap((user) => this.#deploy?.commanded(user.name, rulesOf(user)) ?? [])
      .slice(0, MOST_DECLARATIONS)
  }

  /** Completes an ACL LOAD whose changes are committed: applies the file's local users, and records the file as synced. */
  loaded(file: readonly User[]): void {
    const wanted = this.#byName(file)
    this.#config.loaded(file)
    this.#overrides.clear()
    this.#deploy?.cancel()
    const local = this.#settings.list('upstream-local-users')
    const users = new Map(local.map((name) => [name, wanted.get(name)]))
    if (!this.isLocal('default')) users.set('default', this.#effective('default'))
    void this.#users.replaceSome(users)
  }

  /** The operator has written the users to the configuration (ACL SAVE, CONFIG REWRITE). */
  saved(): void {
    this.#deploy?.cancel()
    this.#reviewOverrides()
  }

  #reviewOverrides(): void {
    for (const name of this.#overrides.names) this.#overrides.set(name, this.#differs(name))
  }

  *names(): IterableIterator<string> {
    for (const { name } of this.#users.list()) if (!this.isLocal(name)) yield name
  }

  valueOf(name: string): string | undefined {
    if (this.isLocal(name)) return undefined
    const shared = this.#shared.get(name)
    if (shared !== undefined) return shared.value
    const user = this.#users.get(name)
    return user && rulesOf(user)
  }

  start(state: LocalState, namespace: Namespace): void {
    this.#config.start(state, this.#users.list())
    this.#overrides.start(state)
    this.#deploy = new Deploy({
      config: this.#config,
      settings: this.#settings,
      namespace,
      keyOf: (name) => this.#keyOf(name),
      sharedRules: (name) => this.#shared.get(name)?.value,
    })
  }

  /** The first gateway, and any on a new disk, brings along the users that the namespace has never had. Others drop them. */
  strays(
    isKnown: (name: string) => boolean,
    isNew: boolean,
  ): readonly { readonly name: string; readonly value: string }[] {
    const { edited } = this.#config
    const unknown = [...this.names()].filter((name) => !isKnown(name) && !edited.has(name))
    const dropped = unknown.filter((name) => name !== 'default')
    if (isNew || this.#deploy?.isNew) {
      return (isNew ? unknown : dropped).map((name) => ({
        name,
        value: this.valueOf(name) as string,
      }))
    }
    for (const name of dropped) this.#overrides.set(name, true)
    void this.#users.replaceSome(new Map(dropped.map((name) => [name, undefined])))
    return []
  }

  offlineEdits(): UserValues {
    return this.#deploy?.atJoin() ?? []
  }

  dueEdits(): UserValues {
    const edits = this.#deploy?.due() ?? []
    this.#reportApplied()
    return edits
  }

  #reportApplied(): void {
    warnAboutUsers(
      this.#log,
      this.#deploy?.takeApplied() ?? [],
      "users changed in this gateway's configuration: replacing the shared definitions on all gateways",
    )
  }

  joined(nowMs: number): void {
    const edited = [...this.#config.edited]
    const isReturning = this.#config.sinceMs !== undefined
    this.#config.joined(nowMs)
    this.#isJoined = true
    this.#reportApplied()
    // Another gateway may have changed one of them since its commit.
    void this.#users.replaceSome(new Map(edited.map((name) => [name, this.#effective(name)])))
    this.#reviewOverrides()
    const waiting = new Set(this.#deploy?.waiting.filter((name) => this.#differs(name)))
    warnAboutUsers(
      this.#log,
      [...waiting],
      "this gateway's configuration applies to these users once the gateways with other users have stopped",
    )
    this.#overrides.report(this.#overrides.names.filter((name) => !waiting.has(name)))
    // Otherwise ACL LOAD here would undo what changed while this gateway was down. A reported difference is left to the operator.
    if (
      isReturning &&
      this.differing.length === 0 &&
      [...this.#shared.keys()].some((name) => this.#differs(name))
    ) {
      this.#saved = this.#file.mirror()
    }
  }

  accepts(name: string, value: string): boolean {
    return this.#read(name, value) !== undefined
  }

  /** @returns The number of sessions that were closed, or lost a subscription. */
  apply(registers: readonly Register[], change: Change): Eventually<number> {
    const users = new Map<string, User | undefined>()
    const overridden: string[] = []
    for (const { key, value, version } of registers) {
      const [, name] = splitKey(key)
      if (this.isLocal(name) || (name === 'default' && value === undefined)) continue
      this.#shared.set(name, { value, version })
      // An edit stays in effect here until it is committed.
      if (this.#config.edited.has(name)) continue
      const isExpected = this.#isExpected(version, change)
      if (!isExpected && name === 'default') this.#overrides.isDefaultLimited = true
      users.set(name, this.#effective(name))
      if (isExpected && !this.#overrides.has(name)) continue
      const differs = this.#differs(name)
      if (differs && !this.#overrides.has(name)) overridden.push(name)
      this.#overrides.set(name, differs)
    }
    const hit = this.#users.replaceSome(users)
    // The file keeps the users that a gateway came with until it has joined.
    if (!this.#isJoined) return hit
    this.#overrides.report(overridden.toSorted())
    if (users.size > 0) this.#saved = this.#file.mirror()
    return hit
  }

  /** Reports whether a shared value is a change made after this gateway first synced, or one that it has already checked. */
  #isExpected(version: number, { isRestored = false }: Change): boolean {
    const { isTracked, sinceMs } = this.#config
    if (!isTracked) return true
    return sinceMs !== undefined && (version > sinceMs || isRestored)
  }

  /** The user that a shared definition amounts to here. Lifts the limit on `default` once it has no effect. */
  #effective(name: string): User | undefined {
    const rules = this.valueOf(name)
    const user = rules === undefined ? undefined : this.#read(name, rules)
    if (user === undefined || name !== 'default') return user
    const password = this.#settings.text('requirepass')
    const guarded = user.noPassword ? withRequiredPassword(user, password) : user
    const local = this.#config.get(name)
    if (!this.#overrides.isDefaultLimited || local === undefined) return guarded
    const limited = limitDefault(guarded, withRequiredPassword(local, password))
    if (limited === guarded) this.#overrides.isDefaultLimited = false
    return limited
  }

  #differs(name: string): boolean {
    const local = this.#config.get(name)
    return !this.isLocal(name) && (local && rulesOf(local)) !== this.valueOf(name)
  }

  #isShareable(name: string): boolean {
    return name !== '' && isValidUserName(name) && this.#keyOf(name).length <= KEY_UNITS
  }

  #byName(file: readonly User[]): Map<string, User> {
    return new Map(file.map((user) => [user.name, user]))
  }

  #keyOf(name: string): string {
    return `${this.prefix}:${name}`
  }

  #read(name: string, rules: string): User | undefined {
    return this.#users.read(name, rules.split(' '))
  }
}
