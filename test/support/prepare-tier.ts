import { spawnSync } from 'node:child_process'
import { join } from 'node:path'
import type { TestProject } from 'vitest/node'
import { describeMissingTools } from '../../scripts/test-tools.mjs'

const ROOT = join(import.meta.dirname, '../..')

/** Fails before the first test if a program is missing, and builds whatever is stale. */
export default function setup({ name }: TestProject): void {
  const missing = describeMissingTools(name)
  if (missing !== '') {
    // After an exception, vitest would also report that it found no test files.
    console.error(missing)
    process.exit(1)
  }
  const build = ['scripts/ensure-built.mjs', '--quiet']
  const { status, error } = spawnSync(process.execPath, build, { cwd: ROOT, stdio: 'inherit' })
  if (error) throw error
  if (status !== 0) process.exit(1)
}
