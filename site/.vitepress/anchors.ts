import { readdirSync, readFileSync } from 'node:fs'
import { join, sep } from 'node:path'

/** Throws if a built page links to a missing heading. VitePress checks only that the page exists. */
export function checkAnchors(outDir: string, base: string): void {
  const pages = new Map(
    readdirSync(outDir, { recursive: true, encoding: 'utf8' })
      .filter((file) => file.endsWith('.html'))
      .map((file) => [base + file.replaceAll(sep, '/'), readFileSync(join(outDir, file), 'utf8')]),
  )
  const dead = [...pages].flatMap(([page, html]) =>
    [...html.matchAll(/<a [^>]*?href="(\/[^"#]*)?#([^"]+)"/g)]
      .filter(([, path = page, id = '']) => {
        const target = pages.get(path.replace(/\/$/, '/index.html'))
        return !target?.includes(` id="${decodeURIComponent(id)}"`)
      })
      .map(([, path = '', id]) => `dead link in ${page}: ${path}#${id}`),
  )
  if (dead.length > 0) throw new Error(dead.join('\n'))
}
