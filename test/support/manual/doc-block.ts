import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { ROOT } from '../process.ts'

/** The first fenced block after a heading of a page, in one language or any. @throws Error There is none. */
export function blockUnder(page: string, heading: string, language = '\\w+'): string {
  const [, section = ''] = readFileSync(join(ROOT, page), 'utf8').split(`# ${heading}\n`)
  const block = new RegExp(`^\`{3}${language}\n(.*?)^\`{3}$`, 'ms').exec(section)?.[1]
  if (block === undefined) throw new Error(`${page} has no block under ${heading}`)
  return block
}
