import { AuditFile, siblingPath, type AuditOptions } from './file.ts'

/** An administrative command, as one line of its log. Texts are UTF-8. */
export interface CommandEntry {
  readonly atMs: number
  /** The ACL user. */
  readonly by: string
  /** `ip:port` of the connection. */
  readonly address: string
  /** The gateway's id; empty on a standalone server. */
  readonly node: string
  /** As ACL rules name it: `acl|setuser`. */
  readonly command: string
  /** Secrets are redacted, and long lists truncated. */
  readonly arguments: readonly string[]
  /** `ok`, the code of an error reply, or `unknown` if the client was closed before the reply. */
  readonly result: string
  /** Ways in which the change may fall short of what was meant. */
  readonly warnings: readonly string[]
}

/** `data` is for commands that erase history, which a backend may send at any rate. */
export type CommandKind = 'admin' | 'data'

/**
 * The audit logs of administrative commands, next to that of revocations. Each kind has its own file and memory, so that one cannot
 * evict another. Until they are opened, entries are kept in memory only, because the server does not own `dir`.
 */
export class CommandLog {
  readonly #files: Readonly<Record<CommandKind, AuditFile<CommandEntry>>>
  #isOpen = false

  /** @param options Those of the revocations' audit log. */
  constructor(options: AuditOptions) {
    const fileOf = (kind: CommandKind): AuditFile<CommandEntry> =>
      new AuditFile(
        { ...options, path: () => siblingPath(options.path(), kind), isLazy: true },
        isCommandEntry,
      )
    this.#files = { admin: fileOf('admin'), data: fileOf('data') }
  }

  /** The problem that `/readyz` reports; undefined if there is none. */
  get problem(): string | undefined {
    return this.#files.admin.problem ?? this.#files.data.problem
  }

  /** @throws RespcastError See {@link AuditFile.open}. */
  async open(): Promise<void> {
    for (const file of Object.values(this.#files)) await file.open()
    this.#isOpen = true
  }

  /** See {@link AuditFile.append}. */
  async append(kind: CommandKind, entry: CommandEntry): Promise<void> {
    const file = this.#files[kind]
    if (this.#isOpen) await file.append(entry)
    else file.remember(entry)
  }

  /** The newest `count` entries of each kind, newest first. */
  recent(count: number, sinceMs = 0): readonly CommandEntry[] {
    return Object.values(this.#files)
      .flatMap((file) => file.recent(count, sinceMs))
      .sort((one, other) => other.atMs - one.atMs)
  }

  /** Closes the files after the pending writes. */
  async close(): Promise<void> {
    await Promise.all(Object.values(this.#files).map((file) => file.close()))
  }
}

function isCommandEntry(value: object): value is CommandEntry {
  const fields: Partial<Record<keyof CommandEntry, unknown>> = value
  const { atMs, by, address, node, command, result, warnings } = fields
  const lists = [[by, address, node, command, result], fields.arguments, warnings]
  return (
    typeof atMs === 'number' &&
    lists.every((list) => Array.isArray(list) && list.every((text) => typeof text === 'string'))
  )
}
