import { copyFileSync, writeFileSync } from 'node:fs'
import { basename, join } from 'node:path'
import { inject } from 'vitest'
import { run } from '../../support/programs/packaged.ts'

/**
 * Makes a folder an application that has both packages installed, and nothing of this project beside them. A package that wants another
 * version of Node.js is an error.
 *
 * @param others Packages that the application uses as well.
 * @param packed Other tarballs than those of this checkout.
 */
export async function installPacked(
  folder: string,
  others: readonly string[],
  packed: readonly string[] = Object.values(inject('tarballs')),
): Promise<void> {
  const tarballs = packed.map((path) => {
    copyFileSync(path, join(folder, basename(path)))
    return `./${basename(path)}`
  })
  const manifest = { name: 'application', private: true, type: 'module' }
  writeFileSync(join(folder, 'package.json'), JSON.stringify(manifest))
  const quiet = ['--prefer-offline', '--no-audit', '--no-fund', '--ignore-scripts']
  await run(folder, 'npm', ['install', '--engine-strict', ...quiet, ...tarballs, ...others])
}
