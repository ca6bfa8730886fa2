import { cpSync, mkdirSync, mkdtempSync, readdirSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { pathToFileURL } from 'node:url'

/** A release that is being recorded. */
export interface Recording {
  /** Its sources and its build. */
  readonly root: string
  /** The folder of its fixtures. */
  readonly target: string
  /** A temporary folder. */
  readonly scratch: string
}

/** Imports a module of a release. */
export function load(root: string, path: string): Promise<object> {
  return import(pathToFileURL(join(root, path)).href) as Promise<object>
}

/** Creates an empty temporary folder. */
export function newFolder({ scratch }: Pick<Recording, 'scratch'>): string {
  return mkdtempSync(join(scratch, 'folder-'))
}

/** Copies a data directory without its lock and the server's output. */
export function copyStoredFiles(dir: string, target: string): void {
  for (const file of readdirSync(dir).filter((name) =>
    /\.(conf|acl|key|log|snapshot)$/.test(name),
  )) {
    cpSync(join(dir, file), join(target, file))
  }
}

/** Writes a fixture, and creates its folder. */
export function writeText(path: string, text: string): void {
  mkdirSync(dirname(path), { recursive: true })
  writeFileSync(path, text)
}

/** Writes a fixture as indented JSON. */
export function writeJson(path: string, value: unknown): void {
  writeText(path, `${JSON.stringify(value, undefined, 2)}\n`)
}
