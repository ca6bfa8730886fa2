import { execFileSync } from 'node:child_process'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { buildServer } from '../../compatibility/support/commits.ts'
import { releases } from '../../compatibility/support/releases.ts'
import { ROOT } from '../../support/process.ts'

/** Builds the newest recorded release. @returns Its `dist` folder, which is removed when this process exits. */
export async function buildPreviousRelease(): Promise<string> {
  const commits = releases().map(({ commit }) => commit)
  const newest = execFileSync('git', ['rev-list', '-1', ...commits], {
    cwd: ROOT,
    encoding: 'utf8',
  })
  const folder = mkdtempSync(join(tmpdir(), 'respcast-release-'))
  process.once('exit', () => rmSync(folder, { recursive: true, force: true }))
  await buildServer(newest.trim(), folder)
  return join(folder, 'dist')
}
