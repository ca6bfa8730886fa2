import { cpSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { HOME, INDEX, PAGES, read, ROOT, SECTIONS } from './pages.ts'

function topicsOf(path: string): string {
  const prose = read(path).replaceAll(/^```[^]*?^```$/gm, '')
  return [...prose.matchAll(/^##? (.+)$/gm)].map(([, heading]) => heading).join('; ')
}

/** Writes `llms.txt` (see https://llmstxt.org), and the Markdown pages that it links to. */
export function writeLlmsText(outDir: string): void {
  for (const path of PAGES) cpSync(join(ROOT, path), join(outDir, path))
  const [title, summary = ''] = read(HOME).split('\n\n')
  const parts = [
    title,
    `> ${summary.replaceAll('\n', ' ')}`,
    `The [README](${HOME}) has the first steps and the main limits. The [index](${INDEX}) lists the pages below.`,
    ...SECTIONS.flatMap((section) => [
      `## ${section.title}`,
      section.pages.map(({ text, path }) => `- [${text}](${path}): ${topicsOf(path)}`).join('\n'),
    ]),
  ]
  writeFileSync(join(outDir, 'llms.txt'), `${parts.join('\n\n')}\n`)
}
