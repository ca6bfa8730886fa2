import { cpSync, readFileSync, symlinkSync } from 'node:fs'
import { join } from 'node:path'
import { brotliDecompressSync, gunzipSync } from 'node:zlib'
import { expect, test } from 'vitest'
import { filesIn, runSteps } from '../../../scripts/build/run-steps.mjs'
import { ROOT, STEPS } from '../../../scripts/build/steps.mjs'
import { folderWith } from '../../support/folder.ts'
import { variants } from '../../support/variants.ts'

type Step = (typeof STEPS)[number]

const earlierThan = ({ after = [] }: Step): Step[] =>
  STEPS.filter(({ name }) => after.includes(name)).flatMap((step) => [step, ...earlierThan(step)])

const inputsOf = (step: Step) =>
  filesIn(
    ROOT,
    [step, ...earlierThan(step)].flatMap(({ inputs }) => inputs),
  )

const writtenBy = (root: string, { name }: Step) =>
  readFileSync(join(root, 'dist/.stamps', name), 'utf8')
    .split('\n')
    .slice(1)

/** Another version of Node.js may have built `dist/`, and its zlib compresses to other bytes. */
function bytesOf(path: string) {
  const bytes = readFileSync(path)
  if (path.endsWith('.br')) return brotliDecompressSync(bytes)
  return path.endsWith('.gz') ? gunzipSync(bytes) : bytes
}

/** A bundle's comments name each dependency by its real path, which a linked `node_modules` changes. */
const contentOf = (root: string, file: string) =>
  bytesOf(join(root, file))
    .toString('latin1')
    .replaceAll(/^\/\/.*node_modules/gm, '')

test.each(variants(STEPS, ({ name }) => name === 'console'))(
  '$name builds the same files from its inputs alone',
  async (step) => {
    const root = folderWith()
    const built = filesIn(
      ROOT,
      earlierThan(step).flatMap(({ outputs }) => outputs),
    )
    for (const file of new Set([...inputsOf(step), ...built]))
      cpSync(join(ROOT, file), join(root, file))
    symlinkSync(join(ROOT, 'node_modules'), join(root, 'node_modules'), 'junction')

    expect(await runSteps(root, [{ ...step, after: [] }], { quiet: true })).toBe(true)
    const files = writtenBy(root, step)
    expect(files).toEqual(writtenBy(ROOT, step))
    expect(files.filter((file) => contentOf(root, file) !== contentOf(ROOT, file))).toEqual([])
  },
)

test.each([
  ['server/host/core.ts', 'server man commonjs package'],
  ['server/backend/index.ts', 'server man commonjs package'],
  ['server/backend/checks.ts', 'server man bindings commonjs package'],
  ['web/client/index.ts', 'client bindings page console commonjs package'],
  ['web/client/tabs/tabs-worker.ts', 'client bindings commonjs package'],
  ['web/style/base.css', 'page console'],
  ['web/console/style/table.css', 'console'],
  ['scripts/build/package/README.md', 'package'],
  ['scripts/build/man.mjs', 'man'],
  ['package-lock.json', 'server man client bindings page console commonjs package'],
])('an edit of %s makes these steps stale: %s', (file, names) => {
  const stale = STEPS.filter((step) => inputsOf(step).includes(file))
  expect(stale.map(({ name }) => name).join(' ')).toBe(names)
})
