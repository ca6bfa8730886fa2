import { expect, test } from 'vitest'
import { scriptFor } from '../../../../../server/host/cli/syntax/completions.ts'
import { SHELLS } from '../../../../../server/host/cli/syntax/table.ts'
import { commandHere } from '../../../../support/process.ts'

test('every shell gets a script that names commands and directives', () => {
  for (const shell of SHELLS) {
    const script = scriptFor(shell)
    for (const word of ['healthcheck', 'jwt-issuer', 'explain']) expect(script).toContain(word)
  }
})

test('another shell is answered with those that are known', async () => {
  const { code, output, errors } = await commandHere(['completion', 'tcsh'])
  expect([code, output]).toEqual([2, ''])
  expect(errors).toMatch(/^Usage: respcast completion bash\|zsh\|fish/m)
})
