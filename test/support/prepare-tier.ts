import { execFileSync } from 'node:child_process'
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
  execFileSync(process.execPath, ['scripts/ensure-built.mjs'], { cwd: ROOT, stdio: 'inherit' })
}
