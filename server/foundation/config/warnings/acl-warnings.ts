import { readFileSync, statSync } from 'node:fs'
import { decodeTextFile } from '../../base/text-encoding.ts'
import type { Settings } from '../settings.ts'
import type { ValueWarning } from './warning.ts'

/** An ACL file without users is valid, but more often the result of a failed copy or a wrong mount. */
export function aclFileWarnings(settings: Settings): ValueWarning[] {
  const path = settings.path('aclfile')
  if (path === '' || !isBlank(path)) return []
  const text = `${path} defines no users: it is empty, or has only comments. Add user lines, or restore the file.`
  return [{ directive: 'aclfile', text }]
}

function isBlank(path: string): boolean {
  try {
    // Reading a pipe would take its content from the server.
    if (!statSync(path).isFile()) return false
    const lines = decodeTextFile(readFileSync(path), path).split('\n')
    return lines.every((line) => /^[ \t\r]*(#|$)/.test(line))
  } catch {
    // Loading the file reports why it cannot be read.
    return false
  }
}
