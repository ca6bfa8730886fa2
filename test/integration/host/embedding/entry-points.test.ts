import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { fastifyPlugin } from 'fastify-plugin'
import { expect, test } from 'vitest'
import { hostApplication } from '../../../support/application/host-application.ts'
import { run } from '../../../support/programs/packaged.ts'
import { ROOT } from '../../../support/process.ts'

const { exports, typesVersions } = JSON.parse(readFileSync(join(ROOT, 'package.json'), 'utf8'))
const ENTRIES = Object.keys(exports).filter((path) => exports[path].types)
/** The AI SDK, which these two import, is only an ES module. */
const COMMONJS = ENTRIES.filter((path) => !['./ai/react', './answers'].includes(path))

test('the module is a plugin that others can depend on', async () => {
  const app = hostApplication()
  let receivers
  void app.register(import('../../../../server/index.ts'), { testing: true })
  await app.register(
    fastifyPlugin(async ({ respcast }) => void (receivers = await respcast.publish('a', 'b')), {
      dependencies: ['respcast'],
    }),
  )
  expect(receivers).toBe(0)
})

test.each([
  ['the very same exports', [], 'required[name] === imported[name]', ENTRIES],
  [
    'the same names without require(esm)',
    ['--no-experimental-require-module'],
    'name in required',
    COMMONJS,
  ],
])('require and import give %s', async (_, flags, isSame, entries) => {
  const program = `${JSON.stringify(entries)}.map((path) => 'respcast' + path.slice(1))
    .map((entry) => [entry, require(entry)])
    .forEach(async ([entry, required]) => {
      const imported = await import(entry)
      console.log(Object.keys(imported).every((name) => ${isSame}) || entry)
    })`
  expect((await run(ROOT, process.execPath, [...flags, '-e', program])).stdout).toBe(
    'true\n'.repeat(entries.length),
  )
})

test('moduleResolution node10 finds the types of every subpath', () => {
  expect(Object.entries(typesVersions['*'])).toEqual([
    ...ENTRIES.slice(1).map((path) => [path.slice(2), [exports[path].types]]),
    ['element.js', [exports['./element.js'].replace(/js$/, 'd.ts')]],
  ])
})
