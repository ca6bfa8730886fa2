import { mkdirSync, writeFileSync } from 'node:fs'
import { dirname, join, posix } from 'node:path'
import { MOVED_PAGES, MOVED_SECTIONS } from './moved.ts'

/** The link from a page to another, both relative to `docs/`. */
function linkFrom(page: string, to: string, extension = '.html'): string {
  return posix.relative(posix.dirname(page), to).replace(/(?=#|$)/, extension)
}

/** The new address of each fragment that a page has lost. */
function movedFrom(page: string): Record<string, string> {
  return Object.fromEntries(
    Object.entries(MOVED_SECTIONS)
      .filter(([from]) => from.startsWith(`${page}#`))
      .map(([from, to]) => [from.slice(page.length), linkFrom(page, to)]),
  )
}

/** The script that follows a link to a section that has left a page. @param path Relative to the repository. */
export function sectionRedirect(path: string): string | undefined {
  const sections = movedFrom(posix.relative('docs', path).replace(/\.md$/, ''))
  if (Object.keys(sections).length === 0) return undefined
  // The site changes pages without a load, so the listener outlives this one.
  return `{
const sections = ${JSON.stringify(sections)}
const { pathname } = location
const follow = () => location.pathname === pathname && sections[location.hash] && location.replace(sections[location.hash])
follow()
addEventListener('hashchange', follow)
}`
}

/** Writes a page at each old address that leads to the new one. A static host cannot redirect, and never sees the fragment. */
export function writeRedirects(outDir: string): void {
  for (const [page, target] of Object.entries(MOVED_PAGES)) {
    const href = linkFrom(page, target)
    const html = `<!doctype html>
<meta charset="utf-8">
<title>Moved</title>
<script>
const sections = ${JSON.stringify(movedFrom(page))}
const href = ${JSON.stringify(href)}
location.replace(sections[location.hash] ?? (location.hash ? href.split('#')[0] + location.hash : href))
</script>
<noscript><meta http-equiv="refresh" content="0; url=${href}"></noscript>
<p>This page has <a href="${href}">moved</a>.</p>
`
    const file = join(outDir, 'docs', page)
    mkdirSync(dirname(file), { recursive: true })
    writeFileSync(`${file}.html`, html)
    writeFileSync(`${file}.md`, `This page has [moved](${linkFrom(page, target, '.md')}).\n`)
  }
}
