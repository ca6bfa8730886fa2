import { spawnSync } from 'node:child_process'
import { join } from 'node:path'
import type { TestProject } from 'vitest/node'
import { describeMissingTools } from '../../scripts/test-tools.mjs'

const ROOT = join(import.meta.dirname, '../..')

/** All that `npm test` needs, which is about half of the build. */
const E2E_STEPS = ['server', 'client']

/** Fails before the first test if a program is missing, and builds whatever is stale. */
export default function setup({ name }: TestProject): void {
  const missing = describeMissingTools(name)
  if (missing !== '') {
    // After an exception, vitest would also report that it found no test files.
    console.error(missing)
    process.exit(1)
  }
  const build = ['scripts/ensure-built.mjs', '--quiet', ...(name === 'quick:e2e' ? E2E_STEPS : [])]
  const { status, error } = spawnSync(process.execPath, build, { cwd: ROOT, stdio: 'inherit' })
  if (error) throw error
  if (status !== 0) process.exit(1)
}
