import { readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { folderWith } from '../../support/folder.ts'
import { namedBlocks } from '../../support/manual/named-blocks.ts'
import { pinned, run } from '../../support/programs/packaged.ts'
import { installPacked } from '../packages/install-packed.ts'
import { ENV, guideApplication, SAVING, startNode } from './guide-application.ts'

const installed = folderWith({}, afterAll)
beforeAll(() =>
  installPacked(installed, [
    'jest@30.5.2',
    'jest-environment-jsdom@30.5.2',
    'supertest@7.3.2',
    '@testing-library/react@16.3.3',
    ...pinned('express', 'vitest', 'react', 'react-dom', 'vue'),
  ]),
)

const GUIDE = Object.fromEntries(
  namedBlocks('docs/guides/application-tests.md').map(({ file, text }) => [file, text]),
)
const sample = (name) => readFileSync(join(import.meta.dirname, name), 'utf8')
const [IN_JSDOM] = GUIDE['inbox.test.mjs'].split('\n')
const SIGNING = `
import { generateKeyPairSync } from 'node:crypto'
import { createBackend } from 'respcast/backend'

const { privateKey } = generateKeyPairSync('ec', { namedCurve: 'P-256' })
test.each([
  { secret: 'x'.repeat(32) },
  { algorithm: 'ES256', privateKey: privateKey.export({ type: 'sec1', format: 'pem' }) },
])('the backend library signs with key %#', async (jwt) => {
  expect(await createBackend({ env: {}, jwt }).token('42')).toMatch(/^ey/)
})`
const FILES = {
  ...GUIDE,
  'second.test.mjs': GUIDE['app.test.mjs'],
  'backend.test.mjs': sample('backend-sample.mjs'),
  'client.test.mjs': sample('client-sample.mjs'),
  'jsdom.test.mjs': `${IN_JSDOM}\n${sample('client-sample.mjs').replaceAll("'respcast/client", "'respcast-client").replaceAll("'respcast/", "'respcast-client/")}${SIGNING}`,
}

const asCommonJs = (text) =>
  text
    .replace(/^import .* from 'vitest'/m, '')
    .replaceAll(/^import (.*) from (.*)/gm, 'const $1 = require($2)')
    .replace(/^export (async function (\w+))/m, 'exports.$2 = $1')
    .replaceAll('.mjs', '.js')

test.each([
  ['vitest', ['run'], String],
  ['jest', ['--detectOpenHandles'], asCommonJs],
])('%s passes without configuration, beside a running server', async (runner, args, convert) => {
  const app = await guideApplication(SAVING, installed)
  for (const [name, text] of Object.entries({ ...FILES, 'package.json': '{}' }))
    writeFileSync(join(app.folder, convert(name)), convert(text))
  startNode(app.folder, ['server.mjs'])
  await app.started()
  await app.addState()
  const files = () => [
    readdirSync(app.folder),
    readdirSync(join(app.folder, '.respcast'), { recursive: true }),
  ]
  const before = files()
  const { stdout, stderr } = await run(
    app.folder,
    join(installed, 'node_modules/.bin', runner),
    [...args, '--testTimeout=60000'],
    ENV,
  )
  expect(stdout + stderr).toMatch(/Test (Files|Suites:) +6 passed/)
  expect(stdout + stderr).not.toMatch(/open handle|Warning|console\.error/)
  expect(files()).toEqual(before)
  await app.expectState()
})
