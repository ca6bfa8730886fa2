import type { LocalState } from '../../fleet/control/journal.ts'
import type { Logger } from '../../foundation/base/log.ts'
import { printable } from './rules.ts'

/** Keys of the local state. `DIFFERS` is followed by a user name. */
const DIFFERS = 'differs:'
const DEFAULT_LIMITED = 'default-limited'

/** User names in one log line. */
const NAMES_PER_LINE = 100

/** The users whose shared definition overrides the local configuration without the operator having asked for it. Kept across restarts. */
export class Overrides {
  readonly #log: Logger
  readonly #names = new Set<string>()
  #isDefaultLimited = false
  #state: LocalState | undefined
  #sorted: readonly string[] | undefined

  constructor(log: Logger) {
    this.#log = log
  }

  get names(): readonly string[] {
    return (this.#sorted ??= [...this.#names].toSorted())
  }

  /** The shared `default` is more open than the local one, and is restricted to it. */
  get isDefaultLimited(): boolean {
    return this.#isDefaultLimited
  }

  set isDefaultLimited(isLimited: boolean) {
    this.#isDefaultLimited = isLimited
    this.#store(DEFAULT_LIMITED, isLimited)
  }

  start(state: LocalState): void {
    this.#state = state
    this.#isDefaultLimited = state.get(DEFAULT_LIMITED) !== undefined
    for (const key of state.keys()) {
      if (key.startsWith(DIFFERS)) this.#names.add(key.slice(DIFFERS.length))
    }
    this.#sorted = undefined
  }

  has(name: string): boolean {
    return this.#names.has(name)
  }

  set(name: string, differs: boolean): void {
    if (differs === this.#names.has(name)) return
    if (differs) this.#names.add(name)
    else this.#names.delete(name)
    this.#sorted = undefined
    this.#store(DIFFERS + name, differs)
  }

  clear(): void {
    for (const name of this.names) this.set(name, false)
    this.isDefaultLimited = false
  }

  report(names: readonly string[]): void {
    const exception =
      this.#isDefaultLimited && names.includes('default')
        ? ", except that 'default' never gets more permissions than configured here"
        : ''
    warnAboutUsers(
      this.#log,
      names,
      `shared users differ from this gateway's configuration, and the shared definitions apply${exception}. ` +
        'Run ACL LOAD here to apply the file to the fleet, or ACL SAVE to accept the shared users. ' +
        'Without an aclfile, use ACL SETUSER or CONFIG REWRITE',
    )
  }

  #store(key: string, isSet: boolean): void {
    void this.#state?.set(new Map([[key, isSet ? '' : undefined]]))
  }
}

/** Logs a warning that names every one of these users, in several lines if they are many. */
export function warnAboutUsers(log: Logger, names: readonly string[], message: string): void {
  for (let at = 0; at < names.length; at += NAMES_PER_LINE) {
    const users = names.slice(at, at + NAMES_PER_LINE).map(printable)
    log.warn({ users, count: names.length }, message)
  }
}
