import { readFile } from 'node:fs/promises'
import { describeUser } from '../../../access/acl/describe.ts'
import type { LocalConfig } from '../../../access/acl/local-config.ts'
import type { User } from '../../../access/acl/user.ts'
import type { UserTable } from '../../../access/acl/users.ts'
import type { DirectiveName } from '../../../foundation/config/directives.ts'
import { editedDirectives } from '../../../foundation/config/rewrite.ts'
import type { Config } from '../../../foundation/config/store.ts'
import { replaceFileLater, SharedWrites } from '../../../foundation/storage/files.ts'
import type { Logger } from '../../../foundation/base/log.ts'
import type { Scheduler } from '../../../foundation/base/scheduler.ts'
import { decodeTextFile, toUtf8 } from '../../../foundation/base/text-encoding.ts'

/** The configuration file, which CONFIG REWRITE brings up to date off the event loop, one write at a time. */
export class ConfigFile {
  readonly #config: Config
  readonly #users: UserTable
  readonly #log: Logger
  readonly #scheduler: Scheduler
  readonly #localConfig: LocalConfig
  readonly #writes = new SharedWrites(() => this.#write())

  constructor(
    config: Config,
    users: UserTable,
    log: Logger,
    scheduler: Scheduler,
    localConfig: LocalConfig,
  ) {
    this.#localConfig = localConfig
    this.#config = config
    this.#users = users
    this.#log = log
    this.#scheduler = scheduler
  }

  /** CONFIG REWRITE. Never rejects. @returns The error without its code, if any. */
  rewrite(): Promise<string | undefined> {
    return this.#writes.request()
  }

  /** A dry run of {@link rewrite}. @returns The directives whose lines would change, or the error. */
  async preview(): Promise<DirectiveName[] | string> {
    try {
      const { before, after } = await this.#render()
      return editedDirectives(before, after)
    } catch (error) {
      return `Reading config file: ${(error as NodeJS.ErrnoException).code ?? 'failed'}`
    }
  }

  /** Settles when no write is under way or waits. */
  settled(): Promise<void> {
    return this.#writes.settled()
  }

  /** Reads the file, and brings its text up to date. */
  async #render(): Promise<{ saved: Buffer; before: string; after: string; users: User[] }> {
    const config = this.#config
    const path = config.file ?? ''
    const saved = await readFile(path)
    const before = decodeTextFile(saved, path)
    // Settings and users are replaced and never changed, so that all slices see one state.
    const users = config.text('aclfile') === '' ? this.#users.list() : []
    const steps = config.rewriting(before, rulesOf(users))
    const slice = this.#scheduler.timeSlice()
    let step = steps.next()
    while (step.done !== true) {
      if (slice.isOver) await slice.next()
      step = steps.next()
    }
    return { saved, before, after: step.value, users }
  }

  async #write(): Promise<string | undefined> {
    const config = this.#config
    const path = config.file ?? ''
    try {
      const { saved, after, users } = await this.#render()
      const lineEnd = toUtf8(saved, path).includes('\r\n') ? '\r\n' : '\n'
      const content = Buffer.from(after.replaceAll('\n', lineEnd), 'latin1')
      const write = (): Promise<void> => replaceFileLater(path, content, undefined, 'kept')
      await (users.length === 0 ? write() : this.#localConfig.saving(users, write))
      config.rewritten()
      return undefined
    } catch (error) {
      this.#log.error({ err: error }, 'CONFIG REWRITE failed')
      return `Rewriting config file: ${(error as NodeJS.ErrnoException).code ?? 'failed'}`
    }
  }
}

/** Describes users lazily, so that the work is time-sliced with the rewrite. */
function* rulesOf(users: readonly User[]): Iterable<string> {
  for (const user of users) yield describeUser(user).replace(/^user /, '')
}
