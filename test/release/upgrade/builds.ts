import { join } from 'node:path'
import { pathToFileURL } from 'node:url'
import { inject } from 'vitest'
import { checkOut } from '../../compatibility/support/commits.ts'
import { previousRelease } from '../../compatibility/support/releases.ts'
import { folderWith } from '../../support/folder.ts'
import { run, SHELL } from '../../support/programs/packaged.ts'
import { installPacked } from '../packages/install-packed.ts'

/** Installs a tarball. @returns The package's folder, and its `respcast/backend`. */
async function install(tarball: string, onEnd) {
  const folder = folderWith({}, onEnd)
  await installPacked(folder, [], [tarball])
  const root = join(folder, 'node_modules/respcast')
  return { root, library: await import(pathToFileURL(join(root, 'dist/server/backend.js')).href) }
}

/** Installs the tarballs of the previous release, which it packs from the git history, and of this checkout. */
export async function installBuilds(onEnd) {
  const source = folderWith({}, onEnd)
  await checkOut(previousRelease().commit, source)
  const { stdout } = await run(source, 'npm', ['pack', '--silent'], SHELL)
  return {
    previous: await install(join(source, stdout.trim()), onEnd),
    current: await install(inject('tarballs').server, onEnd),
  }
}
