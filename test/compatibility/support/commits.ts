import { execFileSync, spawnSync } from 'node:child_process'
import { run, SHELL } from '../../support/programs/packaged.ts'
import { ROOT } from '../../support/process.ts'

/** Extracts a commit into a folder, and installs its dependencies. A shallow clone or a source archive lacks the commit. */
export async function checkOut(commit: string, folder: string): Promise<void> {
  if (spawnSync('git', ['cat-file', '-e', `${commit}^{commit}`], { cwd: ROOT }).status !== 0) {
    throw new Error(`commit ${commit} is not in the git history; run: git fetch --unshallow`)
  }
  const input = execFileSync('git', ['archive', commit], { cwd: ROOT, maxBuffer: 2 ** 28 })
  execFileSync('tar', ['-x', '-C', folder], { input })
  const quiet = ['--prefer-offline', '--no-audit', '--no-fund', '--ignore-scripts']
  await run(folder, 'npm', ['ci', ...quiet], SHELL)
}
