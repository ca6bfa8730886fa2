import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { ROOT } from '../process.ts'

/** A fenced block of a page, whose first line names its language and its file: ` ```python views.py `. */
interface NamedBlock {
  readonly language: string
  readonly file: string
  readonly text: string
}

/** The blocks of a page, or of one of its sections, that name a file, in order. @throws Error There is no such section. */
export function namedBlocks(page: string, section?: string): readonly NamedBlock[] {
  const whole = readFileSync(join(ROOT, page), 'utf8')
  const text = section
    ? whole.split(/^## /m).find((each) => each.startsWith(`${section}\n`))
    : whole
  if (text === undefined) throw new Error(`${page} has no section ${section}`)
  return [...text.matchAll(/^```(\w+) (\S+)\n([^]*?)^```$/gm)].map(
    ([, language = '', file = '', block = '']) => ({ language, file, text: block }),
  )
}

/** The text of the block of a page that names a file. @throws Error There is none. */
export function namedBlock(page: string, file: string): string {
  const found = namedBlocks(page).find((block) => block.file === file)
  if (found === undefined) throw new Error(`${page} has no block ${file}`)
  return found.text
}

/** Moves a page's script below the folder `machine`, and replaces its ports. */
export function relocated(
  script: string,
  machine: string,
  ports: ReadonlyMap<number, number>,
): string {
  return script
    .replaceAll(
      /(\d+) \+ n/g,
      (_sum, base: string) => `n == 1 ? ${Number(base) + 1} : ${Number(base) + 2}`,
    )
    .replaceAll(/\b\d+\b/g, (digits) => String(ports.get(Number(digits)) ?? digits))
    .replaceAll(/(?<=[ ='])\/(?=etc|opt|var|usr\/local)/g, `${machine}/`)
}
