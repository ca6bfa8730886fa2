import { existsSync, readdirSync, readFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { describe, expect, test } from 'vitest'
import { loadConfig } from '../../server/foundation/config/load.ts'
import { anchorsOf } from '../support/manual/anchors.ts'

const ROOT = join(import.meta.dirname, '../..')

function read(path: string): string {
  return readFileSync(join(ROOT, path), 'utf8')
}

/** The Markdown pages of the repository. */
const DOCS = readdirSync(join(ROOT, 'docs'), { recursive: true, encoding: 'utf8' })
  .filter((name) => name.endsWith('.md'))
  .map((name) => `docs/${name}`)

const PAGES = [
  ...readdirSync(ROOT).filter((name) => name.endsWith('.md')),
  ...DOCS,
  'test/README.md',
  'test/chaos/README.md',
  'test/compatibility/README.md',
]

const LINUX_PAGES = ['docs/operate/production.md']

/** Patterns for a command without its quoted text, each with a command that it must find. */
const PASTE_HAZARDS = [
  ['a comment, which interactive zsh passes as arguments', /(^|\s)#/, "echo 'a' # b"],
  ['a prompt', /^\$ /, '$ curl'],
  ['a glob in a channel or URL, which zsh rejects', /:\S*[*?[]/, 'respcast tail room:*'],
  ['a list in a variable, which zsh does not split', /\bin \$\w/, 'for port in $PORTS'],
  ['history expansion', /(?<!\$)![^\s=]/, 'echo "Hello!"'],
  [
    'GNU only',
    /\bsed .*-i\b|\b(sha\d+sum|md5sum|nproc)\b|(?<![\w-])(timeout \d|date -d|stat -c|base64 -w|grep -\w*P)/,
    "sed -i 's/a/b/' file",
  ],
] as const

function hazardsOf(script: string) {
  const commands = script
    .replaceAll(/<<'?(\w+)'?\n.*?^\1$/gms, '')
    // Double quotes stop neither history expansion nor command substitution.
    .replaceAll(/'[^']*'|"[^"]*"/g, (quoted) =>
      quoted[0] === '"' ? quoted.replaceAll(/[#*?[]/g, '') : "''",
    )
  return commands.split('\n').flatMap((line) =>
    PASTE_HAZARDS.filter(([, pattern]) => pattern.test(line)).map(([hazard]) => ({
      hazard,
      line,
    })),
  )
}

test.each(PASTE_HAZARDS)('the check of commands finds %s', (hazard, _pattern, command) => {
  expect(hazardsOf(command)).toMatchObject([{ hazard }])
})

test.each([...PAGES, 'web/examples/README.md', 'scripts/build/package/README.md'])(
  '%s has commands that can be pasted into zsh and bash',
  (path) => {
    const hazards = [...read(path).matchAll(/^ *```(?:sh|bash|console)\b.*\n([^]*?)^ *```$/gm)]
      .flatMap(([, script]) => hazardsOf(script))
      .filter(({ hazard }) => hazard !== 'GNU only' || !LINUX_PAGES.includes(path))
    expect(hazards).toEqual([])
  },
)

/** The links of a page into the repository. `to` is relative to the root. */
function linksOf(path: string) {
  return [...read(path).matchAll(/\]\((?![a-z]+:)([^)\s]+)\)/g)].map(([, target = '']) => {
    const [file = '', fragment] = target.split('#', 2)
    return { target, to: file === '' ? path : join(dirname(path), file), fragment }
  })
}

describe.each(PAGES)('%s', (path) => {
  const page = read(path)

  test('links to files and headings that are there', () => {
    const broken: string[] = []
    for (const { target, to, fragment } of linksOf(path)) {
      const isThere = existsSync(join(ROOT, to))
      const hasFragment =
        fragment === undefined || (isThere && anchorsOf(read(to)).includes(fragment))
      if (!isThere || !hasFragment) broken.push(target)
    }
    expect(broken).toEqual([])
  })

  test('has configurations of directives that exist, with values that are good', () => {
    const refused: string[] = []
    for (const [, block = ''] of page.matchAll(/^```conf\n(.*?)^```$/gms)) {
      for (const line of block.split('\n')) {
        if (line.trim() === '' || line.startsWith('#')) continue
        const [name = '', ...words] = line.split(' ')
        try {
          loadConfig({ argv: [`--${name}`, ...words], env: {}, cwd: ROOT })
        } catch (error) {
          refused.push(String(error))
        }
      }
    }
    expect(refused).toEqual([])
  })
})

test('no guide has a heading "Reference"', () => {
  const guides = DOCS.filter((path) => /^docs.(start|guides)/.test(path))
  expect(guides.filter((path) => anchorsOf(read(path)).includes('reference'))).toEqual([])
})

test('docs/README.md links to every page, and README.md links to it', () => {
  const index = 'docs/README.md'
  const linked = linksOf(index).map(({ to }) => to)
  expect(DOCS.filter((page) => page !== index && !linked.includes(join(page)))).toEqual([])
  expect(linksOf('README.md').map(({ to }) => to)).toContain(join(index))
})
