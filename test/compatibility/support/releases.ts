import { execFileSync, spawnSync } from 'node:child_process'
import { readdirSync, readFileSync, symlinkSync } from 'node:fs'
import { join } from 'node:path'
import { run } from '../../support/packaged.ts'
import { ROOT } from '../../support/process.ts'

/** The fixtures: one folder per release, named after its commit. */
export const RELEASES_DIR = join(import.meta.dirname, '../releases')

/** A recorded release: its `release.json`. */
export interface Release {
  readonly name: string
  /** The full commit hash. */
  readonly commit: string
  /** It can run as a gateway in front of an upstream. */
  readonly hasGateways: boolean
}

/** Reads a JSON file of a release's fixtures. */
export function readFixture(release: string, ...path: readonly string[]): unknown {
  return JSON.parse(readFileSync(join(RELEASES_DIR, release, ...path), 'utf8'))
}

/** Lists the recorded releases. */
export function releases(): Release[] {
  return readdirSync(RELEASES_DIR).map((name) => readFixture(name, 'release.json') as Release)
}

/** Reports whether the git history has a commit. A shallow clone or a source archive does not. */
export function hasCommit(commit: string): boolean {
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
  symlinkSync(join(ROOT, 'node_modules'), join(folder, 'node_modules'))
  const options = ['-p', 'tsconfig.build.json', '--noCheck', '--declaration', 'false']
  await run(folder, join(ROOT, 'node_modules/.bin/tsc'), options)
}
