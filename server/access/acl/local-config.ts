import { createHash } from 'node:crypto'
import type { Settings } from '../../foundation/config/settings.ts'
import type { LocalState } from '../../fleet/control/journal.ts'
import { withRequiredPassword } from './default-limit.ts'
import { describeUser } from './describe.ts'
import type { User } from './user.ts'

/** Keys of the local state. `SYNCED` is followed by a user name, and holds digests separated by spaces. */
const SYNCED = 'user:'
const SOURCE = 'users-source'
const SINCE = 'users-since'
const SAVED_FILE = 'aclfile'

/** The digest of a user that does not exist. */
export const ABSENT = '-'

/**
 * The users that a gateway's own configuration defines (ACL file or `user` lines, and `requirepass`), and a stored digest of each as it
 * was last synced with the fleet. Comparing the two tells an operator's edit from a line that is merely outdated.
 */
export class LocalConfig {
  readonly isOwner: boolean
  /** Its users never become the fleet's, since a job may run any version of the application. */
  readonly isJob: boolean
  readonly #settings: Settings
  readonly #digests = new WeakMap<User, string>()
  /** Undefined on a server that shares no users. */
  #state: LocalState | undefined
  #users: ReadonlyMap<string, User> = new Map()
  #edited = new Set<string>()
  #sinceMs: number | undefined
  /** `requirepass` at the start. The next start compares against this one, whatever CONFIG SET does. */
  #password = ''

  /** @param isOwner False for workers other than the first. They would mistake its writes to the ACL file for an operator's edits. */
  constructor(settings: Settings, isOwner = true, isJob = false) {
    this.isJob = isJob
    this.isOwner = isOwner
    this.#settings = settings
  }

  get isTracked(): boolean {
    return this.#state !== undefined
  }

  /** When this configuration was first synced, by the upstream's clock. Undefined until then, so that no edit can be recognized. */
  get sinceMs(): number | undefined {
    return this.#sinceMs
  }

  /** Users that the operator changed, added or removed since the last sync, and that the fleet does not have yet. */
  get edited(): ReadonlySet<string> {
    return this.#edited
  }

  /** The digest of the ACL file as this gateway last wrote it, in this run or an earlier one. */
  get savedFile(): string | undefined {
    return this.#state?.get(SAVED_FILE)
  }

  get(name: string): User | undefined {
    return this.#users.get(name)
  }

  names(): Iterable<string> {
    return this.#users.keys()
  }

  /** @param users As the configuration defines them. */
  start(state: LocalState, users: readonly User[]): void {
    this.#state = state
    this.#password = this.#settings.text('requirepass')
    this.#users = this.#shareable(users)
    const since = state.get(SINCE)
    // A start without the usual aclfile must not count as the deletion of every user.
    if (since === undefined || state.get(SOURCE) !== this.source) return
    this.#sinceMs = Number(since)
    if (!this.isOwner) return
    const names = [...this.#namesWith(this.#users)].filter((name) => !this.#isLocal(name))
    const isEdited = (name: string): boolean =>
      !this.#syncedDigests(name).includes(this.#digestOf(this.#users.get(name)))
    this.#edited = new Set(names.filter(isEdited).toSorted())
  }

  /** Records that the fleet has received the edits. */
  joined(nowMs: number): void {
    this.#edited = new Set()
    this.#sinceMs ??= nowMs
    this.#adopt(this.#users)
    void this.#state?.set(
      new Map([
        [SOURCE, this.source],
        [SINCE, String(this.#sinceMs)],
      ]),
    )
  }

  /** Records that ACL LOAD has applied these users to the fleet. */
  loaded(users: readonly User[]): void {
    if (this.isTracked) this.#adopt(this.#shareable(users))
  }

  /**
   * Runs a write of users to the configuration, so that the next start does not take it for an edit. The new digests are stored first,
   * beside the old ones, because a crash may leave either version of the file.
   *
   * @param fileDigest Of the new ACL file, if that is what is written.
   * @throws Error The digests cannot be stored, and nothing was written; or the error of `write`.
   */
  async saving(
    users: readonly User[],
    write: () => Promise<void>,
    fileDigest?: string,
  ): Promise<void> {
    const state = this.#state
    if (state === undefined) return write()
    const saved = this.#shareable(users)
    const both = this.#digestChanges(saved, (name, digest) => {
      const [synced = ABSENT] = this.#syncedDigests(name)
      return synced === digest ? digest : `${synced} ${digest}`
    })
    if (!(await state.set(both))) throw new Error('token-log-file cannot be written')
    await write()
    this.#adopt(saved)
    if (fileDigest !== undefined) void state.set(new Map([[SAVED_FILE, fileDigest]]))
  }

  #adopt(users: ReadonlyMap<string, User>): void {
    this.#users = users
    void this.#state?.set(this.#digestChanges(users, (_name, digest) => digest))
  }

  /** Pending edits keep their old digests, so that they are still edits after a restart. */
  #digestChanges(
    users: ReadonlyMap<string, User>,
    valueOf: (name: string, digest: string) => string,
  ): Map<string, string | undefined> {
    const changes = new Map<string, string | undefined>()
    for (const name of this.#namesWith(users)) {
      if (this.#edited.has(name)) continue
      const value = valueOf(name, this.#digestOf(users.get(name)))
      changes.set(SYNCED + name, value === ABSENT ? undefined : value)
    }
    return changes
  }

  /** The names of these users and of the synced ones. */
  #namesWith(users: ReadonlyMap<string, User>): Set<string> {
    const names = new Set(users.keys())
    for (const key of this.#state?.keys() ?? []) {
      if (key.startsWith(SYNCED)) names.add(key.slice(SYNCED.length))
    }
    return names
  }

  #syncedDigests(name: string): string[] {
    return (this.#state?.get(SYNCED + name) ?? ABSENT).split(' ')
  }

  #shareable(users: readonly User[]): Map<string, User> {
    const shareable = new Map<string, User>()
    for (const user of users) {
      if (this.#isLocal(user.name)) continue
      const isDefault = user.name === 'default'
      shareable.set(user.name, isDefault ? withRequiredPassword(user, this.#password) : user)
    }
    return shareable
  }

  #digestOf(user: User | undefined): string {
    if (user === undefined) return ABSENT
    const digest = this.#digests.get(user) ?? digestOf(describeUser(user))
    this.#digests.set(user, digest)
    return digest
  }

  #isLocal(name: string): boolean {
    return this.#settings.list('upstream-local-users').includes(name)
  }

  get source(): string {
    return this.#settings.text('aclfile') === '' ? 'configuration' : 'aclfile'
  }
}

/** 128 bits of the SHA-256 of bytes or a byte string, in hexadecimal. */
export function digestOf(content: string | Buffer): string {
  const bytes = typeof content === 'string' ? Buffer.from(content, 'latin1') : content
  return createHash('sha256').update(bytes).digest('hex').slice(0, 32)
}
