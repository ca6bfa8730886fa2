// @ts-check
import { existsSync, readFileSync } from 'node:fs'
import { join, posix } from 'node:path'
import { filesIn } from './run-steps.mjs'

/** A relative path with an extension, in quotes or in `url()`. A match that is no import only costs a rebuild. */
const REFERENCE = /(?<=['"`(])\.\.?\/[^'"`()?#\n]*\.\w+(?=['"`)?#])/g

/**
 * Lists the files at or below some paths, and those that their scripts, pages and style sheets lead to. It adds each `tsconfig.json` and
 * `package.json` above them, because the compilers look for those. Listed files may be missing.
 *
 * @param {string} root
 * @param {readonly string[]} paths Relative to the root, as the result is.
 */
export function sourcesOf(root, paths) {
  const files = new Set(filesIn(root, paths))
  // The loop also visits the files that it adds.
  for (const file of files) {
    for (let folder = file; /[^./]/.test(folder);) {
      folder = posix.dirname(folder)
      for (const name of ['tsconfig.json', 'package.json']) files.add(posix.join(folder, name))
    }
    if (!/\.([cm]?[jt]sx?|css|html)$/.test(file) || !existsSync(join(root, file))) continue
    for (const [path] of readFileSync(join(root, file), 'utf8').matchAll(REFERENCE))
      files.add(posix.join(file, '..', path))
  }
  return [...files]
}
