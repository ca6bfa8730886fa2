import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'

/** The repository. A page has the same path on the site, so relative links work in both. */
export const ROOT = fileURLToPath(new URL('../..', import.meta.url))

/** The page that becomes `index.html`. */
export const HOME = 'README.md'

/** Reads a text file of the repository. */
export function read(path: string): string {
  return readFileSync(join(ROOT, path), 'utf8')
}

const [, contents = ''] = read(HOME).split(/^## Documentation$/m)

/** The navigation: one section for each row of the README's table of pages. */
export const SECTIONS = [...contents.matchAll(/^\| (.+?) \| (\[.+) \|$/gm)].map(
  ([, title = '', links = '']) => ({
    title,
    pages: [...links.matchAll(/\[(.+?)\]\((.+?)\)/g)].map(([, text = '', path = '']) => ({
      text,
      path,
    })),
  }),
)

/** The paths of all Markdown files that the site shows. */
export const PAGES = [HOME, ...SECTIONS.flatMap(({ pages }) => pages.map(({ path }) => path))]
