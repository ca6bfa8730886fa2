import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { stripVTControlCharacters } from 'node:util'
import { expect, test } from 'vitest'
import { folderWith } from '../../support/folder.ts'
import { cloneWorkingTree, run, SHELL } from '../../support/packaged.ts'

test('npm test passes with the newest versions that the runtime ranges allow', async () => {
  const clone = folderWith()
  await cloneWorkingTree(clone)
  const npm = async (...args) => (await run(clone, 'npm', args, SHELL, 1_500_000)).stdout
  const { packages } = JSON.parse(readFileSync(join(clone, 'package-lock.json'), 'utf8'))
  expect(Object.values(packages[''].dependencies).filter((range) => range[0] !== '^')).toEqual([])

  // An application gets neither the overrides nor the locked versions.
  await npm('pkg', 'delete', 'overrides')
  const runtime = Object.keys(packages)
    .filter((path) => path !== '' && !packages[path].dev)
    .map((path) => path.replace(/.*node_modules\//, ''))
  await npm('update', '--no-audit', '--prefer-online', ...runtime)
  const outdated = JSON.parse(await npm('query', ':root > .prod:outdated(in-range)'))
  expect(outdated.filter(({ name }) => name in packages[''].dependencies)).toEqual([])

  expect(stripVTControlCharacters(await npm('test'))).toMatch(/Tests +\d+ passed/)
})
