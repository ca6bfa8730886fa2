import { readdirSync } from 'node:fs'
import { decodeJwt } from 'jose'
import { expect, test } from 'vitest'
import { COMMANDS, HELP } from '../../../server/cli/syntax/help.ts'
import { manPage } from '../../../server/cli/syntax/man-page.ts'
import { REMOTE_COMMANDS } from '../../../server/cli/remote/syntax.ts'
import { mayBeCommand } from '../../../server/cli/server-arguments.ts'
import { folderWith } from '../../support/folder.ts'
import { commandHere } from '../../support/process.ts'

test.each([
  ...COMMANDS.map(([name]) => name).filter((name) => name !== 'serve' && name !== 'help'),
  ...REMOTE_COMMANDS.map(({ name }) => name),
  '--check',
  'token mint',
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

test('the help, the manual page and the completions have every operation', async () => {
  const man = manPage().replaceAll('\\-', '-')
  const { output: bash } = await commandHere(['completion', 'bash'])
  for (const { name, flags } of REMOTE_COMMANDS) {
    expect(HELP).toContain(`\n  ${name} `)
    const section = man.split('.SS ').find((text) => text.split(/\s/, 1)[0] === name)
    const branch = bash.split('\n').find((line) => line.includes(`'${name} '*'')`))
    for (const word of [name, ...flags.map((flag) => flag.name)]) {
      expect(section).toContain(word)
      expect(branch).toContain(word)
    }
  }
})

test('init and token mint take --flag=value, and leave a value of that form alone', async () => {
  const cwd = folderWith()
  await commandHere(['init', '--issuer=a=b', '--audience', 'c'], cwd)
  const { output } = await commandHere(
    ['token', 'mint', '--iss=a=b', '--sub', '--x=y', '--claim=n=1'],
    cwd,
  )
  expect(decodeJwt(output.trim())).toMatchObject({ iss: 'a=b', aud: 'c', sub: '--x=y', n: 1 })
})
