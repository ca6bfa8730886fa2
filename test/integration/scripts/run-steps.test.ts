import { spawnSync } from 'node:child_process'
import { existsSync, mkdirSync, readdirSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { folderWith } from '../../support/folder.ts'

const RUN_STEPS = new URL('../../../scripts/build/run-steps.mjs', import.meta.url)

const STEPS = [
  { name: 'copy', inputs: ['src', 'config'], outputs: ['out'], commands: [['copy.cjs']] },
  { name: 'pack', after: ['copy'], inputs: [], outputs: [], commands: [] },
  { name: 'other', inputs: [], outputs: [], commands: [] },
]

/** A project that has been built once. Its step `copy` fails, after it wrote its output, while the file `broken` exists. */
function builtProject() {
  const root = folderWith({
    config: '1',
    'copy.cjs': `fs = require('fs'); fs.cpSync('src', 'out', { recursive: true }); process.exit(+fs.existsSync('broken'))`,
    'build.mjs': `import { runSteps } from '${RUN_STEPS.href}'
      process.exitCode = await runSteps('.', ${JSON.stringify(STEPS)}, JSON.parse(process.argv[2])) ? 0 : 1`,
  })
  const path = (name: string): string => join(root, name)
  const build = (options: { names?: string[]; force?: boolean } = {}) => {
    const args = ['build.mjs', JSON.stringify(options)]
    const { status, stderr } = spawnSync(process.execPath, args, { cwd: root, encoding: 'utf8' })
    return { status, ran: stderr.match(/\w+(?= \.\.\.)/g)?.toSorted() ?? [] }
  }
  mkdirSync(path('src'))
  for (const name of ['src/a', 'src/b']) writeFileSync(path(name), '')
  expect(build()).toEqual({ status: 0, ran: ['copy', 'other', 'pack'] })
  return { path, build }
}

test('runs a fresh step only when forced, with the steps that it needs', () => {
  const { build } = builtProject()
  expect(build()).toEqual({ status: 0, ran: [] })
  expect(build({ names: ['pack'], force: true }).ran).toEqual(['copy', 'pack'])
  expect(build({ names: ['nonsense'] })).toEqual({ status: 1, ran: [] })
})

test('rebuilds after a changed input, a deleted source or a deleted output', () => {
  const { path, build } = builtProject()
  writeFileSync(path('config'), '2')
  expect(build().ran).toEqual(['copy', 'pack'])
  rmSync(path('src/b'))
  expect(build().ran).toEqual(['copy', 'pack'])
  expect(readdirSync(path('out'))).toEqual(['a'])
  rmSync(path('out/a'))
  expect(build().ran).toEqual(['copy'])
})

test('a failed step stops the steps that need it, and stays stale', () => {
  const { path, build } = builtProject()
  writeFileSync(path('broken'), '')
  expect(build({ force: true })).toEqual({ status: 1, ran: ['copy', 'other'] })
  expect(existsSync(path('out/a'))).toBe(true)
  rmSync(path('broken'))
  expect(build()).toEqual({ status: 0, ran: ['copy'] })
})

test.each([
  [0, /^warning\n$/],
  [1, /^warning\nreport\n.*failed/],
])('a quiet step that exits with %i prints %s', (code, output) => {
  const script = `console.error('warning'); console.log('report'); process.exitCode = ${code}`
  const steps = [{ name: 'a', inputs: [], outputs: [], commands: [['-e', script]] }]
  const cwd = folderWith({
    'build.mjs': `import { runSteps } from '${RUN_STEPS.href}'
      await runSteps('.', ${JSON.stringify(steps)}, { quiet: true })`,
  })
  const { stdout, stderr } = spawnSync(process.execPath, ['build.mjs'], { cwd, encoding: 'utf8' })
  expect(stdout + stderr).toMatch(output)
})
