import { execFileSync, spawnSync } from 'node:child_process'
import { existsSync, symlinkSync } from 'node:fs'
import { join } from 'node:path'
import { run } from '../../support/programs/packaged.ts'
import { ROOT } from '../../support/process.ts'
import { runCompiler } from './application.ts'

/** Reports whether the git history has a commit. A shallow clone or a source archive does not. */
function hasCommit(commit: string): boolean {
  return spawnSync('git', ['cat-file', '-e', `${commit}^{commit}`], { cwd: ROOT }).status === 0
}

/** Extracts the sources of a commit into a folder. */
export function extractCommit(commit: string, folder: string): void {
  if (!hasCommit(commit)) {
    throw new Error(`commit ${commit} is not in the git history; run: git fetch --unshallow`)
  }
  const input = execFileSync('git', ['archive', commit], { cwd: ROOT, maxBuffer: 2 ** 28 })
  execFileSync('tar', ['-x', '-C', folder], { input })
}

/** Builds only the server of a commit, with the dependencies of this checkout. Their types may differ, so none are checked. */
export async function buildServer(commit: string, folder: string): Promise<void> {
  extractCommit(commit, folder)
  symlinkSync(join(ROOT, 'node_modules'), join(folder, 'node_modules'), 'junction')
  const options = ['-p', 'tsconfig.build.json', '--noCheck', '--declaration', 'false']
  const bundler = join(folder, 'scripts/build/bundle-server.mjs')
  if (existsSync(bundler)) await run(folder, process.execPath, [bundler])
  else await runCompiler(folder, options)
}
