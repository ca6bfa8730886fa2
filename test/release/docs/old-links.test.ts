import { execFileSync } from 'node:child_process'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { MOVED_SECTIONS } from '../../../site/.vitepress/moved.ts'
import { anchorsOf } from '../../support/manual/anchors.ts'
import { ROOT } from '../../support/process.ts'

const RELEASE = '6c552b1b'

const git = (...args) => execFileSync('git', args, { cwd: ROOT, encoding: 'utf8' })
const pages = git('ls-tree', '-r', '--name-only', RELEASE, 'docs').match(
  /(?<=^docs\/).+(?=\.md$)/gm,
)

test.each(pages)('each heading of %s in 0.5.0 is still there, or redirects', (page) => {
  const kept = anchorsOf(readFileSync(join(ROOT, `docs/${page}.md`), 'utf8'))
  // An unknown fragment leads to the title.
  const [, ...released] = anchorsOf(git('show', `${RELEASE}:docs/${page}.md`))
  const isRedirected = (anchor) => `${page}#${anchor}` in MOVED_SECTIONS
  expect(released.filter((anchor) => !kept.includes(anchor) && !isRedirected(anchor))).toEqual([])
  expect(kept.filter(isRedirected)).toEqual([])
})
