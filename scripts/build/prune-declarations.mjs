// `node scripts/build/prune-declarations.mjs FOLDER...`: deletes the declarations that no export of the package leads to.
import { readdirSync, readFileSync, rmdirSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { followTypes } from './declarations.mjs'
import { ROOT } from './steps.mjs'

const folders = process.argv.slice(2)
const manifest = JSON.parse(readFileSync(join(ROOT, 'package.json'), 'utf8'))
const reachable = new Set()
for (const types of [manifest.types, ...Object.values(manifest.typesVersions['*']).flat()]) {
  // The other entry points may still be building.
  if (!folders.some((folder) => types.startsWith(`./${folder}/`))) continue
  followTypes(join(ROOT, types), reachable, (from, to) => {
    throw new Error(`${from} imports ${to}, which has no declarations`)
  })
}
for (const folder of folders) prune(join(ROOT, folder))

function prune(folder) {
  for (const entry of readdirSync(folder, { withFileTypes: true })) {
    const path = join(folder, entry.name)
    if (entry.isDirectory()) prune(path)
    else if (path.endsWith('.d.ts') && !reachable.has(path)) rmSync(path)
  }
  if (readdirSync(folder).length === 0) rmdirSync(folder)
}
