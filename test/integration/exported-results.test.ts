import { cpSync, readFileSync, unlinkSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { createApplication } from '../compatibility/support/application.ts'
import { APPLICATIONS, CASES, emitDeclarations } from '../support/application/exported-results.ts'
import { folderWith } from '../support/folder.ts'
import { ROOT } from '../support/process.ts'
import { run } from '../support/programs/packaged.ts'
import { TSC } from '../support/programs/tsc.ts'

const project = folderWith({}, afterAll)
beforeAll(() => {
  createApplication(project)
  const installed = join(project, 'node_modules/respcast')
  unlinkSync(installed)
  for (const path of [
    'package.json',
    'dist/cjs',
    'dist/client/types',
    'dist/server',
    'dist/shared',
  ])
    cpSync(join(ROOT, path), join(installed, path), { recursive: true })
})

test.each(CASES)('the results of %s have declarations in %s', async (name, format) => {
  await expect(emitDeclarations(project, TSC, name, format)).resolves.toBeUndefined()
})

const { exports } = JSON.parse(readFileSync(join(ROOT, 'package.json'), 'utf8'))
const ENTRIES = Object.keys(exports)
  .filter((path) => exports[path].types)
  .map((path) => `respcast${path.slice(1)}`)

test.each(ENTRIES)('every function and class of %s has a row', async (entry) => {
  const program = `import('${entry}').then((api) =>
    console.log(Object.keys(api).filter((name) => typeof api[name] === 'function').join()))`
  const names = (await run(ROOT, process.execPath, ['-e', program])).stdout.trim().split(',')
  const used = Object.values(APPLICATIONS)
    .filter((application) => application.entry === entry)
    .flatMap(({ rows }) => Object.values(rows))
    .flatMap((expression) => expression.match(/(?<=\bapi\.)\w+/g) ?? [])
  // The client's bundle also exports its shared code, under minified names.
  expect(names.filter((name) => name.length > 2 && !used.includes(name))).toEqual([])
})
