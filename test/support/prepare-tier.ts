import { execFileSync } from 'node:child_process'
import { join } from 'node:path'
import type { TestProject } from 'vitest/node'
import { describeMissingTools } from '../../scripts/test-tools.mjs'

const ROOT = join(import.meta.dirname, '../..')

/** Fails before the first test if a program is missing, and builds whatever is stale. */
export default function setup({ name }: TestProject): void {
  const missing = describeMissingTools(name)
  // Without a stack, so that the install command is the last thing on the screen.
  if (missing !== '') throw Object.assign(new Error(missing), { stack: '' })
  execFileSync(process.execPath, ['scripts/ensure-built.mjs'], { cwd: ROOT, stdio: 'inherit' })
}
