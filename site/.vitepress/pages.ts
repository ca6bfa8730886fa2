import { readFileSync } from 'node:fs'
import { join, posix } from 'node:path'
import { fileURLToPath } from 'node:url'

/** The repository. A page has the same path on the site, so relative links work in both. */
export const ROOT = fileURLToPath(new URL('../..', import.meta.url))

/** The page that becomes `index.html`. */
export const HOME = 'README.md'

/** The page that lists all others. */
export const INDEX = 'docs/README.md'

/** Reads a text file of the repository. */
export function read(path: string): string {
  return readFileSync(join(ROOT, path), 'utf8')
}

/** The package lacks this page, so the index cannot link to it. */
const CONTRIBUTING = { text: 'Contributing', path: 'CONTRIBUTING.md' }

/** The navigation: one section for each heading of the index that a list of pages follows. */
export const SECTIONS = [...read(INDEX).matchAll(/^#+ (.+)\n\n((?:- .+\n)+)/gm)].map(
  ([, title = '', list = '']) => {
    const pages = [...list.matchAll(/^- \[(.+?)\]\((.+?)\)/gm)].map(([, text = '', href = '']) => ({
      text,
      path: posix.join(posix.dirname(INDEX), href),
    }))
    return { title, pages: title === 'Project' ? [...pages, CONTRIBUTING] : pages }
  },
)

/** The paths of all Markdown files that the site shows. */
export const PAGES = [
  HOME,
  INDEX,
  ...SECTIONS.flatMap(({ pages }) => pages.map(({ path }) => path)),
]
