// Puts a page's code into an application, as its reader would.

import { existsSync, mkdirSync, readdirSync, readFileSync, statSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { namedBlocks } from '../../support/manual/named-blocks.ts'

/** Where text goes in a file that exists: before the first match. Other files get it at their end. */
const PLACES = [
  [/application\.html\.erb$/, /^ *<\/head>/m],
  [/(?<!seeds)\.rb$/, /^end\s*$(?![^])/m],
  [/AppServiceProvider\.php$/, /(?<=function boot\(\): void\s+\{\n)/],
]

/** Replaces a text that must be there. */
export function edit(path, from, to) {
  const text = readFileSync(path, 'utf8')
  if (!(from instanceof RegExp ? from.test(text) : text.includes(from)))
    throw new Error(`${path} lacks ${from}`)
  writeFileSync(path, text.replace(from, to))
}

/** Writes a file, or inserts the text into the generated code. */
export function add(folder, file, text) {
  const path = join(folder, file)
  mkdirSync(dirname(path), { recursive: true })
  if (!existsSync(path) || file.endsWith('.yml')) return writeFileSync(path, text)
  const [, imports, code] = /^((?:use .*\n)*)([^]*)$/.exec(text)
  if (imports) edit(path, /^(?=use )/m, () => imports)
  const [, place = /$/] = PLACES.find(([name]) => name.test(file)) ?? []
  edit(path, place, (found) => code + found)
}

/** Adds the files of `apps/<name>`, which are the users, team and URLs that all applications share. */
export function addFixture(folder, name) {
  const root = join(import.meta.dirname, 'apps', name)
  for (const file of readdirSync(root, { recursive: true, encoding: 'utf8' }))
    if (statSync(join(root, file)).isFile())
      add(folder, file, readFileSync(join(root, file), 'utf8'))
}

/** Adds the blocks of a page's section that are files. */
export function addBlocks(folder, page, section) {
  for (const { language, file, text } of namedBlocks(page, section))
    if (language !== 'sh') add(folder, file, text)
}
