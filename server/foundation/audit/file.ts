import { existsSync } from 'node:fs'
import * as nodeFiles from 'node:fs/promises'
import type { FileHandle } from 'node:fs/promises'
import { extname } from 'node:path'
import type { Clock, Timer } from '../base/clock.ts'
import { RespcastError } from '../base/errors.ts'
import { keptSecondsOf, type PeerLog } from '../base/log.ts'
import { visibleJson } from '../base/visible-json.ts'
import { syncFile, syncFolderOf } from '../storage/files.ts'
import { linesWith } from './search.ts'

/** The location and limits of an audit file. */
export interface AuditOptions {
  /** Absolute, and final once the file is opened; empty keeps no file. */
  readonly path: () => string
  readonly clock: Clock
  /** The current `token-audit-max`. */
  readonly maxBytes: () => number
  /** Rejects if another process has taken the file over. Nothing may be written then. */
  readonly confirm?: () => Promise<void>
  /** Is warned when a rotation deletes recent entries. */
  readonly log?: PeerLog
  /** The file is created with its first entry. */
  readonly isLazy?: boolean
}

interface Dated {
  readonly atMs: number
}

/** The calls of the file system that the audit log makes; tests let them fail. */
export type AuditFiles = Pick<typeof nodeFiles, 'open' | 'rename'>

/** Format version. Each record carries it, so that the file stays plain JSON lines; a record without it is version 1. */
const FORMAT_VERSION = 1

/** Entries that are kept in memory. */
const RECENT_ENTRIES = 1_000

/** Entries that may wait for a stalled disk. */
const MAX_WAITING = 250_000

/** Time after a failure until the file is tried again, in ms. */
const RETRY_MS = 5_000

/** Bytes of the file that are read for them at start. */
const RECENT_BYTES = 524_288

/** A rotation that deletes younger entries causes a warning. */
const EXPECTED_KEPT_MS = 86_400_000

/**
 * An audit log: JSON lines in a file. A full file is renamed to `<path>.1` and replaces the one
 * before it, so that two of them are kept. Entries that come during a write go with the next one, and share its fsync.
 */
export class AuditFile<Entry extends Dated> {
  readonly #isEntry: (value: object) => value is Entry
  readonly #isLazy: boolean
  readonly #path: () => string
  readonly #maxBytes: () => number
  readonly #confirm: () => Promise<void>
  readonly #clock: Clock
  #problem: string | undefined
  /** Set if the files have an unknown format version. They are not written then, since rotation would delete them. */
  #unsupported: RespcastError | undefined
  #retry: Timer | undefined
  #recent: Entry[] = []
  #handle: FileHandle | undefined
  #bytes = 0
  /** Lines that are not in the file yet, oldest first. */
  #waiting: string[] = []
  /** The write that takes what waits, once the one under way is over. */
  #next: Promise<void> | undefined
  #last: Promise<void> = Promise.resolve()
  /** The last line may be unfinished, and must not swallow the next one. */
  #isTorn = false
  #isClosed = false
  readonly #files: AuditFiles
  readonly #log: PeerLog | undefined

  constructor(
    options: AuditOptions,
    isEntry: (value: object) => value is Entry,
    files: AuditFiles = nodeFiles,
  ) {
    this.#isEntry = isEntry
    this.#isLazy = options.isLazy ?? false
    this.#path = options.path
    this.#clock = options.clock
    this.#maxBytes = options.maxBytes
    this.#confirm = options.confirm ?? (() => Promise.resolve())
    this.#files = files
    this.#log = options.log
  }

  /** The problem that `/readyz` reports; undefined if there is none. */
  get problem(): string | undefined {
    return this.#unsupported?.message ?? this.#problem
  }

  /**
   * Opens the file, and reads its last entries into memory.
   *
   * @throws RespcastError `ERR_DATA_DIR`: it cannot be written, or has an unknown format version.
   */
  async open(): Promise<void> {
    const path = this.#path()
    if (path === '') return
    this.#isClosed = false
    try {
      if (!this.#handle && (!this.#isLazy || existsSync(path))) await this.#openHandle()
      const text = this.#handle ? await readTail(path) : ''
      const records = recordsOf(text)
      const rotated = `${path}.1`
      // A rotated file that is missing or unreadable does not prevent the start.
      const rotatedRecords = recordsOf(await readTail(rotated).catch(() => ''))
      this.#unsupported = versionError(path, records) ?? versionError(rotated, rotatedRecords)
      this.#recent = this.#entriesOf(records).slice(-RECENT_ENTRIES)
      this.#isTorn = text !== '' && !text.endsWith('\n')
    } catch (error) {
      const { code } = error as NodeJS.ErrnoException
      throw new RespcastError(
        'ERR_DATA_DIR',
        `token-audit-file ${path} cannot be written (${code ?? String(error)}). ` +
          'Set dir to a directory that the server can write to.',
        { cause: error, directives: ['token-audit-file', 'dir'] },
      )
    }
    if (this.#unsupported) {
      await this.close()
      throw this.#unsupported
    }
  }

  /**
   * Adds an entry. Settles when it is on disk; entries stay in order. What could not be written is tried again until it works.
   *
   * @throws The system's error; the entry is still in memory.
   */
  append(entry: Entry): Promise<void> {
    this.remember(entry)
    if (this.#path() === '') return Promise.resolve()
    if (this.#unsupported) return Promise.reject(this.#unsupported)
    if (this.#waiting.length >= MAX_WAITING)
      return Promise.reject(new Error('the disk cannot keep up'))
    this.#waiting.push(`${visibleJson(JSON.stringify(lineOf(entry)))}\n`)
    return this.#writeNext()
  }

  /** Adds an entry to those in memory only. */
  remember(entry: Entry): void {
    this.#recent.push(entry)
    if (this.#recent.length > RECENT_ENTRIES) this.#recent.shift()
  }

  #writeNext(): Promise<void> {
    if (!this.#next) {
      this.#next = this.#last.then(() => this.#writeWaiting())
      this.#last = this.#next.catch(() => {})
    }
    return this.#next
  }

  /**
   * The newest entries, newest first.
   *
   * @param sinceMs Entries that are older are left out.
   */
  recent(count: number, sinceMs = 0): readonly Entry[] {
    const entries = this.#recent.filter(({ atMs }) => atMs >= sinceMs)
    return entries.slice(-Math.max(count, 0) || entries.length).toReversed()
  }

  /**
   * Searches both files, newest first; or the entries in memory if there is no usable file.
   *
   * @param texts The line of a match contains one of them. Other lines are not parsed.
   */
  async search(
    texts: readonly string[],
    test: (entry: Entry) => boolean,
    count: number,
  ): Promise<Entry[]> {
    const path = this.#path()
    await this.#last
    if (path === '' || this.problem) return this.recent(Infinity).filter(test).slice(0, count)
    const found: Entry[] = []
    // Stored lines may have either spelling.
    const spellings = [...new Set([...texts, ...texts.map(visibleJson)])]
    for await (const line of linesWith([path, `${path}.1`], spellings)) {
      if (found.push(...this.#entriesOf(recordsOf(line)).filter(test)) >= count) break
    }
    return found
  }

  #entriesOf(records: readonly AuditRecord[]): Entry[] {
    return records
      .map(({ at: _text, version: _version, ...entry }): object => entry)
      .filter(this.#isEntry)
  }

  /** Closes the file after the writes that are under way. */
  async close(): Promise<void> {
    this.#isClosed = true
    this.#last = this.#last.then(() => this.#release())
    await this.#last
  }

  async #release(): Promise<void> {
    this.#retry?.cancel()
    const handle = this.#handle
    this.#handle = undefined
    await handle?.close().catch(() => {})
  }

  async #writeWaiting(): Promise<void> {
    const lines = this.#waiting
    this.#waiting = []
    this.#next = undefined
    this.#retry?.cancel()
    this.#retry = undefined
    try {
      await this.#confirm()
      await this.#appendAll(lines)
      if (this.#handle) await syncFile(this.#handle)
      this.#problem = undefined
    } catch (error) {
      // After an fsync that failed, what was written before it may be lost: rather twice than never.
      this.#waiting = [...lines, ...this.#waiting].slice(-RECENT_ENTRIES)
      const { code } = error as NodeJS.ErrnoException
      this.#problem = `token-audit-file cannot be written (${code ?? String(error)})`
      this.#retry = this.#clock.after(RETRY_MS, () => void this.#writeNext().catch(() => {}))
      throw error
    } finally {
      // A write after close() reopens the file.
      if (this.#isClosed) await this.#release()
    }
  }

  /** Writes the lines in batches, and rotates the file between two lines when it is full. */
  async #appendAll(lines: readonly string[]): Promise<void> {
    if (!this.#handle) await this.#openHandle()
    let batch: Buffer[] = []
    let size = this.#bytes
    for (const text of lines) {
      const line = Buffer.from(text, 'utf8')
      if (size > 0 && size + line.length > this.#maxBytes()) {
        if (batch.length > 0) await this.#append(Buffer.concat(batch))
        await this.#rotate()
        batch = []
        size = 0
      }
      batch.push(line)
      size += line.length
    }
    await this.#append(Buffer.concat(batch))
  }

  async #append(lines: Buffer): Promise<void> {
    const handle = this.#handle ?? (await this.#openHandle())
    const bytes = this.#isTorn ? Buffer.concat([Buffer.from('\n'), lines]) : lines
    this.#isTorn = true
    await handle.appendFile(bytes)
    this.#isTorn = false
    this.#bytes += bytes.length
  }

  async #rotate(): Promise<void> {
    const handle = this.#handle
    this.#handle = undefined
    try {
      if (handle) await syncFile(handle)
    } finally {
      // Node.js 26 ends the process when it collects an open handle.
      await handle?.close()
    }
    // Read from the file, because it may be from before a restart, or a log shipper may have taken it.
    const replaced = await readTail(`${this.#path()}.1`).catch(() => '')
    await this.#files.rename(this.#path(), `${this.#path()}.1`)
    this.#isTorn = false
    this.#noteDeleted(this.#entriesOf(recordsOf(replaced)).at(-1))
  }

  #noteDeleted(newest: Entry | undefined): void {
    const keptMs = newest ? this.#clock.wallMs() - newest.atMs : Infinity
    if (keptMs >= EXPECTED_KEPT_MS) return
    const path = this.#path()
    this.#log?.warnOfLoss('audit', () => ({ path, keptSeconds: keptSecondsOf(keptMs) }), path)
  }

  /** Opens the file. A new one is in its folder for good before anything is said to be in it. */
  async #openHandle(): Promise<FileHandle> {
    const handle = await this.#files.open(this.#path(), 'a', 0o600)
    this.#handle = handle
    this.#bytes = (await handle.stat()).size
    if (this.#bytes === 0) await syncFolderOf(this.#path(), this.#files)
    return handle
  }
}

/** Such as `token-audit.admin.log`, which a log shipper's glob `token-audit.log*` does not match. */
export function siblingPath(path: string, name: string): string {
  const extension = extname(path)
  return path && `${path.slice(0, path.length - extension.length)}.${name}${extension}`
}

/** The time as text comes first, for human readers. */
function lineOf(entry: Dated): object {
  return { at: new Date(entry.atMs).toISOString(), ...entry, version: FORMAT_VERSION }
}

type AuditRecord = Readonly<Record<string, unknown>>

/** The complete JSON objects among the lines of a text. */
function recordsOf(text: string): AuditRecord[] {
  return text.split('\n').flatMap((line) => {
    try {
      const value: unknown = JSON.parse(line)
      return typeof value === 'object' && value !== null ? [{ ...value }] : []
    } catch {
      // The first line may be cut, and the last one unfinished.
      return []
    }
  })
}

function versionError(path: string, records: readonly AuditRecord[]): RespcastError | undefined {
  const unknown = records.find(({ version = 1 }) => version !== FORMAT_VERSION)
  if (unknown === undefined) return undefined
  return new RespcastError(
    'ERR_DATA_DIR',
    `token-audit-file ${path} has records of format version ${JSON.stringify(unknown['version'])}, and this server supports ` +
      `version ${FORMAT_VERSION}. Upgrade the server, or move the file away.`,
    { directives: ['token-audit-file'] },
  )
}

async function readTail(path: string): Promise<string> {
  const file = await nodeFiles.open(path, 'r')
  try {
    const { size: bytes } = await file.stat()
    const length = Math.min(bytes, RECENT_BYTES)
    const { buffer, bytesRead } = await file.read(
      Buffer.alloc(length),
      0,
      length,
      Math.max(0, bytes - length),
    )
    return buffer.toString('utf8', 0, bytesRead)
  } finally {
    await file.close()
  }
}
