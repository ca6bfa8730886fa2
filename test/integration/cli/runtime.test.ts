import { expect, test } from 'vitest'
import { opener } from '../../support/wire/opened.ts'
import { respcast } from '../../support/process.ts'

const open = opener()

test.each(['Bun', 'Deno'])('under %s, one sentence says that Node.js is required', async (name) => {
  const env = { NODE_OPTIONS: `--import=data:text/javascript,globalThis.${name}={}` }
  expect(await respcast(open, ['--check'], { env }).ended).toEqual({
    code: 1,
    output: '',
    errors: `respcast: Node.js 20.19 or newer is required; ${name} is not supported.\n`,
  })
})
