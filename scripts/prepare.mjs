import { spawnSync } from 'node:child_process'
import { existsSync, realpathSync } from 'node:fs'
import { join } from 'node:path'

/**
 * Builds the package when another project installs it from a git URL or a folder. `prepare` is the
 * only script that npm runs before it packs a git dependency.
 */
const root = realpathSync(join(import.meta.dirname, '..'))
const { env } = process
const isGlobal = env.npm_config_global === 'true' || env.npm_config_location === 'global'
const project = env.npm_config_local_prefix

// npm also runs `prepare` for `npm ci`, `npm install` and `npm pack` in the checkout itself.
// There, `npm start`, `npm test` and `prepack` do the build.
if (!isGlobal && project !== undefined && realpathSync(project) === root) process.exit(0)

if (existsSync(join(root, 'node_modules/typescript'))) {
  // Programs parse the output of `npm pack`, so the build writes to stderr.
  const { status } = spawnSync(process.execPath, [join(root, 'scripts/ensure-built.mjs')], {
    stdio: ['ignore', process.stderr, 'inherit'],
  })
  process.exit(status ?? 1)
}

if (!existsSync(join(root, 'dist/server/main.js'))) {
  // With --global, npm does not install the development dependencies of a git dependency.
  process.stderr.write(`Cannot build respcast: its development dependencies are not installed.
Run this in a clone of the repository, then install the tarball:

  npm ci && npm pack
  npm install ${isGlobal ? '--global ' : ''}./respcast-<version>.tgz
`)
  process.exit(1)
}
