import { existsSync, renameSync } from 'node:fs'
import * as files from 'node:fs/promises'
import { EVENT_PREFIX } from '../../../shared/protocol/event-channels.ts'
import type { Clock } from '../../foundation/base/clock.ts'
import type { PlainLog } from '../../foundation/base/log.ts'
import type { MemoryIds } from '../../fleet/broker/once/memory-ids.ts'
import { idLimitsOf } from '../../fleet/broker/once/once.ts'
import { savesHistory } from '../../foundation/config/files.ts'
import type { Settings } from '../../foundation/config/settings.ts'
import type { DirectoryLock } from '../../foundation/storage/directory-lock.ts'
import type { StateFiles } from '../../foundation/storage/directory-locks.ts'
import {
  createFileNow,
  isDiskFull,
  removeLeftovers,
  syncFolderOf,
} from '../../foundation/storage/files.ts'
import { MemoryHistoryStore } from '../memory-store.ts'
import type { HistoryStore } from '../store.ts'
import { encodeSnapshot, readSnapshot } from './format.ts'
import { Restore } from './restore.ts'

export const SNAPSHOT_NAME = 'history.snapshot'

interface SnapshotParts extends StateFiles {
  readonly clock: Clock
  readonly config: Settings
  readonly history: HistoryStore
  readonly ids: MemoryIds
  readonly log: PlainLog
}

/**
 * Carries a standalone server's history and publish ids across a clean restart (`history-save`). The file exists only while no server
 * runs, so a crash cannot bring back an older state.
 */
export class SnapshotFile {
  /** The plugin replaces it with the application's logger. */
  log: PlainLog
  /** Set by the save. A later message would be lost without a gap. */
  isFinal = false
  readonly #parts: SnapshotParts
  /** Set after the load, so that an earlier exit saves no empty history. */
  #lock: DirectoryLock | undefined

  constructor(parts: SnapshotParts) {
    this.#parts = parts
    this.log = parts.log
  }

  get #path(): string {
    return this.#parts.statePath(this.#parts.config.inDir(SNAPSHOT_NAME))
  }

  /**
   * Loads and removes the file. One that cannot be used is logged and renamed.
   *
   * @throws RespcastError `dir` is in use, or this user cannot write to it.
   */
  async load(): Promise<void> {
    const { config, history: store, locks } = this.#parts
    if (!savesHistory(config) || !(store instanceof MemoryHistoryStore)) {
      // A later start must not continue from it as if this run had not happened.
      if (existsSync(this.#path)) this.#setAside('this server does not use history-save')
      return
    }
    const [lock] = locks.of([this.#path]) as [DirectoryLock]
    await lock.take().catch((error: unknown) => {
      if (!isDiskFull((error as Error).cause)) throw error
    })
    try {
      await lock.confirm()
      await removeLeftovers(this.#path)
      if (existsSync(this.#path)) await this.#read(store, lock)
      else if (lock.previous && lock.tookOver) {
        this.log.warn(
          { path: this.#path },
          'history: nothing was saved, because the last server was killed; followers get a gap',
        )
      }
    } catch (error) {
      this.#setAside((error as Error).message)
    }
    this.#lock = lock
  }

  /** Writes the file. Nothing may be published from this call on. A failure is logged. */
  save(): void {
    const lock = this.#lock
    if (lock === undefined || this.isFinal) return
    this.isFinal = true
    const { clock, history, ids } = this.#parts
    const { head, log, rules } = history
    const path = this.#path
    const monotonicMs = clock.monotonicMs()
    const wallMs = Math.floor(clock.wallMs())
    try {
      lock.takeNow()
      const stamp = lock.stamp()
      if (stamp === undefined) throw new Error('another server has taken over dir')
      if (existsSync(path)) this.#rename()
      const floors = rules.all.map((rule) => ({ pattern: rule.pattern, floor: log.floorOf(rule) }))
      const summary = { lock: stamp, wallMs, monotonicMs, head, jumps: log.jumps, rules: floors }
      createFileNow(path, encodeSnapshot(summary, log.tails(), ids.saved()))
      this.log.info(this.#facts(monotonicMs), 'history: saved')
    } catch (error) {
      this.log.error(
        { path, reason: (error as Error).message },
        'history: cannot save the snapshot; followers get a gap after the restart',
      )
    }
  }

  /** Saves in a process that exits without a stop. The last events of its sessions are never published, so their channels get a gap. */
  saveAtExit(): void {
    const { head, log, recordedCount } = this.#parts.history
    if (recordedCount > 0 && !this.isFinal) {
      for (const { channel, rule } of log.tails())
        if (channel.startsWith(EVENT_PREFIX)) log.skip(channel, rule, head.number + 1)
    }
    this.save()
  }

  async #read(store: MemoryHistoryStore, { previous }: DirectoryLock): Promise<void> {
    const { clock, config, history, ids } = this.#parts
    const startMs = clock.monotonicMs()
    const maxBytes = config.memory('history-max-memory')
    const parts = { clock, maxBytes, previous, rules: store.rules }
    const restored = await readSnapshot(this.#path, (summary) => new Restore(summary, parts))
    await files.rm(this.#path)
    await syncFolderOf(this.#path, files)
    store.head = restored.head
    store.log = restored.log
    history.outage = { endMs: Math.floor(clock.wallMs()), head: restored.head }
    ids.restore(restored.ids, idLimitsOf(config), clock.monotonicMs())
    const facts = { ...this.#facts(startMs), reason: restored.doubt }
    if (restored.doubt === undefined) this.log.info(facts, 'history: loaded')
    else this.log.warn(facts, 'history: loaded under a new epoch; followers get a gap')
  }

  #setAside(reason: string): void {
    let renamedTo: string | undefined
    try {
      renamedTo = this.#rename()
    } catch {
      // The save tries again.
    }
    this.log.error(
      { path: this.#path, reason, renamedTo },
      'history: cannot load the snapshot; followers get a gap',
    )
  }

  #rename(): string {
    for (let suffix = Math.floor(this.#parts.clock.wallMs()); ; suffix++) {
      const target = `${this.#path}.unused-${suffix}`
      if (existsSync(target)) continue
      renameSync(this.#path, target)
      return target
    }
  }

  #facts(startMs: number): object {
    const { clock, history, ids } = this.#parts
    const { messageCount: messages, channelCount: channels } = history.log
    const ms = Math.round(clock.monotonicMs() - startMs)
    return { path: this.#path, messages, channels, ids: ids.size, ms }
  }
}
