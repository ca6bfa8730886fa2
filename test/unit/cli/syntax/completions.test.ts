import { expect, test } from 'vitest'
import { completion, SHELLS } from '../../../../server/cli/syntax/completions.ts'
import { runHere } from '../../../support/process.ts'

const scriptFor = async (shell: string): Promise<string> =>
  (await runHere('/', () => Promise.resolve(completion([shell])))).output

test('every shell gets a script that names commands and directives', async () => {
  for (const shell of SHELLS) {
    const script = await scriptFor(shell)
    for (const word of ['healthcheck', 'jwt-issuer', 'explain']) expect(script).toContain(word)
  }
})

test('another shell is answered with those that are known', async () => {
  const { code, output, errors } = await runHere('/', () => Promise.resolve(completion(['tcsh'])))
  expect([code, output]).toEqual([2, ''])
  expect(errors).toMatch(/^Usage: respcast completion bash\|zsh\|fish/)
})
