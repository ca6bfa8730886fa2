// Releases up to 0.3.0 ignore the hidden folder, so a rollback leaves state in two. Each step replaces a file in one folder as a whole, and
// then renames its source in the other. Repeating a step after a crash adds nothing.

import { existsSync, readFileSync, renameSync } from 'node:fs'
import * as files from 'node:fs/promises'
import { basename, join } from 'node:path'
import { parseJsonObject } from '../../../../shared/token/text.ts'
import { siblingPath } from '../../../foundation/audit/file.ts'
import { visibleJson } from '../../../foundation/base/visible-json.ts'
import { systemClock } from '../../../foundation/base/clock.ts'
import type { Logger } from '../../../foundation/base/log.ts'
import { SNAPSHOT_NAME } from '../../../history/snapshot/snapshot-file.ts'
import type { DirectoryLock } from '../../../foundation/storage/directory-lock.ts'
import { DirectoryLocks } from '../../../foundation/storage/directory-locks.ts'
import { createFileNow, syncFolderOf } from '../../../foundation/storage/files.ts'
import { isAuditEntry, type AuditEntry } from '../../../access/token/revoke/audit.ts'
import { holdSnapshot, mergeSnapshots } from './history.ts'
import { mergedIdsOf, mergeTokenLogs } from './revocations.ts'

/** Two folders, and the configured paths whose file names both use. An empty path stands for no file. */
export interface Folders {
  readonly from: string
  readonly into: string
  readonly tokenLog: string
  readonly auditLog: string
  /** The user has named the audit log, so both folders have used the same. */
  readonly sharesAudit: boolean
}

/** Moves one folder's state into the other. @returns Undefined if it has none. @throws If a folder is in use, or a file is unusable. */
export async function mergeFolders(folders: Folders, log: Logger): Promise<object | undefined> {
  const { from, into, tokenLog, auditLog, sharesAudit } = folders
  const at = (folder: string, path: string): string => path && join(folder, basename(path))
  const audits = sharesAudit ? [] : auditLogsOf(auditLog)
  const hasSource = (path: string): boolean => existsSync(at(from, path))
  if (![SNAPSHOT_NAME, tokenLog, ...audits.flatMap(rotationOf)].some(hasSource)) return undefined
  const suffix = `.merged-${Math.floor(systemClock.wallMs())}`
  const retire = async (path: string): Promise<void> => {
    if (!hasSource(path)) return
    renameSync(at(from, path), at(from, path) + suffix)
    await syncFolderOf(at(from, path), files)
  }
  const locks = new DirectoryLocks(systemClock, log)
  const open = async (folder: string) => {
    const snapshotPath = at(folder, SNAPSHOT_NAME)
    const [lock] = locks.of([snapshotPath]) as [DirectoryLock]
    await lock.take()
    const snapshot = await holdSnapshot(snapshotPath, lock)
    const path = sharesAudit ? auditLog : at(folder, auditLog)
    const audit = [path, siblingPath(path, 'moderation')]
      .flatMap(linesOf)
      .map((line): object => parseJsonObject(line) ?? {})
      .filter((entry): entry is AuditEntry => isAuditEntry(entry))
    const erasedMs = timeOf(linesOf(siblingPath(path, 'data')).at(-1) ?? '')
    return { lock, snapshotPath, snapshot, erasedMs, audit, tokenLog: at(folder, tokenLog) }
  }
  try {
    const [source, target] = [await open(from), await open(into)]
    const newIds = hasSource(tokenLog) ? mergeTokenLogs(source, target) : {}
    await retire(tokenLog)
    const unusedHistory = mergeSnapshots(source, target, suffix)
    await retire(SNAPSHOT_NAME)
    const idOf = mergedIdsOf(target.tokenLog)
    for (const path of audits) {
      mergeAudits(at(from, path), at(into, path), idOf)
      for (const each of rotationOf(path)) await retire(each)
    }
    return { newIds, unusedHistory, backups: `*${suffix}` }
  } finally {
    locks.release()
  }
}

function mergeAudits(from: string, into: string, idOf: (entry: AuditEntry) => number): void {
  const known = new Set(linesOf(into).map(visibleJson))
  const isNew = (line: string): boolean => !known.has(line)
  const renumbered = (line: string): string => {
    const entry: object = parseJsonObject(line) ?? {}
    return isAuditEntry(entry) ? visibleJson(JSON.stringify({ ...entry, id: idOf(entry) })) : line
  }
  const added = linesOf(from).map(visibleJson).filter(isNew).map(renumbered).filter(isNew)
  if (added.length === 0) return
  const lines = [...added, ...linesIn(into)]
    .map((line) => ({ line, atMs: timeOf(line) }))
    .sort((one, other) => one.atMs - other.atMs)
  createFileNow(into, [Buffer.from(lines.map(({ line }) => `${line}\n`).join(''))])
}

/** The audit log, those beside it, and their rotated files. */
export function auditFilesOf(auditLog: string): string[] {
  return auditLogsOf(auditLog).flatMap(rotationOf)
}

function auditLogsOf(auditLog: string): string[] {
  const siblings = ['moderation', 'admin', 'data'].map((kind) => siblingPath(auditLog, kind))
  return auditLog === '' ? [] : [auditLog, ...siblings]
}

function rotationOf(path: string): string[] {
  return path === '' ? [] : [`${path}.1`, path]
}

function linesOf(auditLog: string): string[] {
  return rotationOf(auditLog).flatMap(linesIn)
}

function linesIn(path: string): string[] {
  return existsSync(path) ? readFileSync(path, 'utf8').split('\n').filter(Boolean) : []
}

function timeOf(line: string): number {
  return Number(parseJsonObject(line)?.['atMs']) || 0
}
