import { delimiter, join } from 'node:path'
import { stripVTControlCharacters } from 'node:util'
import { expect, test } from 'vitest'
import { nodeBinaryFolder } from '../../support/node-binary.ts'
import { run, SHELL } from '../../support/packaged.ts'
import { ROOT } from '../../support/process.ts'

test.each(['22', '24', '26'])('npm test passes on Node.js %s', async (version) => {
  const bin = await nodeBinaryFolder(version)
  const env = { ...SHELL, PATH: `${bin}${delimiter}${SHELL['PATH']}` }
  expect((await run(ROOT, join(bin, 'node'), ['--version'])).stdout).toMatch(`v${version}.`)
  const { stdout } = await run(ROOT, 'npm', ['test'], env, 1_500_000)
  expect(stripVTControlCharacters(stdout)).toMatch(/Tests +\d+ passed/)
})
