import { copyFileSync, writeFileSync } from 'node:fs'
import { basename, join } from 'node:path'
import { inject } from 'vitest'
import { run } from '../../support/packaged.ts'

/**
 * Makes a folder an application that has both packages installed, and nothing of this project beside them. A package that wants another
 * version of Node.js is an error.
 *
 * @param others Packages that the application uses as well.
 */
export async function installPacked(folder: string, others: readonly string[]): Promise<void> {
  const tarballs = Object.values(inject('tarballs')).map((path) => {
    copyFileSync(path, join(folder, basename(path)))
    return `./${basename(path)}`
  })
  const manifest = { name: 'application', private: true, type: 'module' }
  writeFileSync(join(folder, 'package.json'), JSON.stringify(manifest))
  const quiet = ['--prefer-offline', '--no-audit', '--no-fund', '--ignore-scripts']
  await run(folder, 'npm', ['install', '--engine-strict', ...quiet, ...tarballs, ...others])
}
