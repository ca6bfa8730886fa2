import { expect, test } from 'vitest'
import { parse } from '../../../../../server/host/cli/syntax/parse.ts'
import { MINT } from '../../../../../server/host/cli/syntax/table.ts'
import { readMintFlags } from '../../../../../server/host/cli/token/mint-flags.ts'

const read = (...flags: string[]) =>
  readMintFlags(parse(MINT, ['--sub', '42', ...flags]).flags, {
    iss: 'app',
    aud: 'chat',
    claim: 'respcast',
  })

test('--presence and --info become grants', () => {
  expect(read('--presence', 'a', '--presence', 'b', '--info', '{"name":"Ann"}')).toMatchObject({
    grants: { presence: ['a', 'b'], info: { name: 'Ann' } },
  })
})

test('--info must be JSON of at most 512 bytes', () => {
  expect(read('--info', 'Ann')).toContain('--info must be JSON')
  expect(read('--info', `"${'é'.repeat(255)}"`)).toHaveProperty('grants.info')
  expect(read('--info', `"${'é'.repeat(255)}x"`)).toContain('513 bytes of JSON, the maximum is 512')
})
