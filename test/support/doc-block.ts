import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { ROOT } from './process.ts'

/** The first fenced block after a heading of a page. @throws Error There is none. */
export function blockUnder(page: string, heading: string): string {
  const [, section = ''] = readFileSync(join(ROOT, page), 'utf8').split(`# ${heading}\n`)
  const block = /^```\w+\n(.*?)^```$/ms.exec(section)?.[1]
  if (block === undefined) throw new Error(`${page} has no block under ${heading}`)
  return block
}
