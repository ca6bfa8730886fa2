import { readdirSync } from 'node:fs'
import { decodeJwt } from 'jose'
import { expect, test } from 'vitest'
import { mayBeCommand } from '../../../../server/host/cli/server-arguments.ts'
import { COMMANDS } from '../../../../server/host/cli/syntax/table.ts'
import { folderWith } from '../../../support/folder.ts'
import { commandHere } from '../../../support/process.ts'

test.each([
  ...COMMANDS.map(({ name }) => name).filter((name) => name !== 'serve' && name !== 'help'),
  'token verify a.b.c',
  'token explain a.b.c',
])('%s answers --help, and does nothing else', async (line) => {
  const [words, cwd] = [line.split(' '), folderWith()]
  const answer = await commandHere([...words, '--help'], cwd)
  expect(answer).toEqual({
    code: 0,
    output: expect.stringMatching(`^Usage: respcast ${words[0]}`),
    errors: '',
  })
  expect(await commandHere(['help', ...words], cwd)).toEqual(answer)
  expect(readdirSync(cwd)).toEqual([])
  expect(mayBeCommand(words)).toBe(true)
})

test('init and token mint take --flag=value, and leave a value of that form alone', async () => {
  const cwd = folderWith()
  await commandHere(['init', '--issuer=a=b', '--audience', 'c'], cwd)
  const { output } = await commandHere(
    ['token', 'mint', '--iss=a=b', '--sub=--x=y', '--claim=n=1'],
    cwd,
  )
  expect(decodeJwt(output.trim())).toMatchObject({ iss: 'a=b', aud: 'c', sub: '--x=y', n: 1 })
})
