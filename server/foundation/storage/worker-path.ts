import { basename, dirname, join } from 'node:path'

/**
 * Returns a worker's own copy of a state file: `dir/token.log` becomes `dir/<index>/token.log`. The first worker uses the file of a
 * single process, so its state and directory lock carry over when `workers` changes.
 */
export function workerPath(path: string, index = 0): string {
  return path === '' || index === 0 ? path : join(dirname(path), String(index), basename(path))
}
