import { spawnSync } from 'node:child_process'
import { rmSync } from 'node:fs'
import { join } from 'node:path'

/** Builds everything anew, so that nothing of an older build is packed, and checks both packages. */
const root = join(import.meta.dirname, '..')

function run(...args) {
  // What `npm pack` prints is read by programs: the build writes to the other stream.
  const stdio = ['ignore', process.stderr, 'inherit']
  const { status } = spawnSync(process.execPath, args, { cwd: root, stdio })
  if (status !== 0) process.exit(status ?? 1)
}

rmSync(join(root, 'dist'), { recursive: true, force: true })
run('scripts/ensure-built.mjs')
run('scripts/check-package.mjs', '.', 'dist/package')
