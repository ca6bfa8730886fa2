// Keeps the secrets of `respcast init`, and the state that the server writes beside them, out of git.

import { spawnSync } from 'node:child_process'
import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { readRegularFile } from '../../../foundation/config/files.ts'

export const GITIGNORE = '.gitignore'

/** With the temporary, rotated and backup copies of each file. */
const STATE = [
  'token.log',
  'token.log.*',
  'token-audit*.log*',
  'history.snapshot*',
  'respcast.lock.*',
]

/** They name each file, because users keep their own beside them. Further workers keep their state in the folders 1, 2 and so on. */
export function ignoreLines(secrets: readonly string[]): string[] {
  return [...secrets, ...STATE, ...STATE.map((name) => `[1-9]*/${name}`)].map((name) => `/${name}`)
}

/** The lines for whose files the folder has no ignore rule. None if it shows no sign of git. */
export function missingIgnoreLines(folder: string, lines: readonly string[]): string[] {
  const exampleOf = (line: string): string => line.slice(1).replaceAll(/(\[1-9\])?\*/g, '1')
  const { status, stdout } = spawnSync(
    'git',
    ['check-ignore', '--no-index', '--', ...lines.map(exampleOf)],
    { cwd: folder, encoding: 'utf8', timeout: 5_000 },
  )
  if (status === 0 || status === 1)
    return lines.filter((line) => !stdout.split('\n').includes(exampleOf(line)))
  // There is no git, or no repository yet.
  if (!existsSync(join(folder, GITIGNORE))) return []
  const present = readRegularFile(join(folder, GITIGNORE)).split(/\r?\n/)
  return lines.filter((line) => !present.includes(line))
}
