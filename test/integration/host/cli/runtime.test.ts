import { expect, test } from 'vitest'
import { opener } from '../../../support/wire/opened.ts'
import { respcast } from '../../../support/process.ts'

const open = opener()

test.each(['Bun', 'Deno'])('under %s, one sentence says that Node.js is required', async (name) => {
  const env = { NODE_OPTIONS: `--import=data:text/javascript,globalThis.${name}={}` }
  expect(await respcast(open, ['--check'], { env }).ended).toEqual({
    code: 1,
    output: '',
    errors: `respcast: Node.js 26 or newer is required; ${name} is not supported.\n`,
  })
})

test('an older Node.js is named', async () => {
  const older = "Object.defineProperty(process.versions,'node',{value:'24.16.0'})"
  const env = { NODE_OPTIONS: `--import=data:text/javascript,${older}` }
  expect(await respcast(open, ['--check'], { env }).ended).toMatchObject({
    code: 1,
    errors: 'respcast: Node.js 26 or newer is required; Node.js 24.16.0 is not supported.\n',
  })
})
