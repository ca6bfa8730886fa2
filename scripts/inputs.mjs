// @ts-check
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { sourcesOf } from './build/sources.mjs'

/** Pages, tests and benchmarks count only for the jobs that reach them. Any other file counts for every job. */
const NEEDS_REACHING = /\.md$|^(test|bench)\/.*\.ts$/

/** The fixed end of a file name in a string. That of `docs/${name}.md` is `.md`, which reaches every page. */
const NAME_END = /[\w/-]*\.md(?=['"`#])|(?<=(?<!from )['"`])[\w/-]+\.ts(?=['"`])/g

/**
 * Selects the files that can change the result of a program. It errs toward too many.
 *
 * @param {string} root
 * @param {readonly string[]} paths All files, relative to the root.
 * @param {readonly string[]} entries The files that the program starts from.
 */
export function inputsOf(root, paths, entries) {
  const reached = new Set()
  for (let found = entries; found.length > 0;) {
    const added = sourcesOf(root, found).filter((path) => !reached.has(path))
    for (const path of added) reached.add(path)
    const ends = added
      .filter((path) => /^(test|bench|scripts)\/.*\.(ts|mjs)$/.test(path) && paths.includes(path))
      .flatMap((path) => readFileSync(join(root, path), 'utf8').match(NAME_END) ?? [])
    found = paths.filter(
      (path) =>
        NEEDS_REACHING.test(path) &&
        !reached.has(path) &&
        ends.some((end) => `/${path}`.endsWith(end)),
    )
  }
  return paths.filter((path) => reached.has(path) || !NEEDS_REACHING.test(path))
}
