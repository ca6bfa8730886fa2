import { expect, onTestFinished, test } from 'vitest'
import { folderWith } from '../../support/folder.ts'
import { respcast } from '../../support/process.ts'

const open = { onEnd: onTestFinished }

test.each([[['a.conf', '--check']], [['serve', 'a.conf', '--check']]])(
  'respcast %j checks the file',
  async (args) => {
    const { ended } = respcast(open, args, { cwd: folderWith({ 'a.conf': 'port 0\n' }) })
    expect(await ended).toMatchObject({ code: 0, output: expect.stringContaining('is valid') })
  },
)

test('a file named serve is a configuration file', async () => {
  const { ended } = respcast(open, ['serve'], { cwd: folderWith({ serve: 'nonsense 1\n' }) })
  expect((await ended).errors).toContain("serve:1: nonsense ...: unknown directive 'nonsense'")
})

test('an unknown command is named', async () => {
  expect(await respcast(open, ['start']).ended).toMatchObject({
    code: 1,
    errors: expect.stringContaining("'start' is not a command"),
  })
})

test('respcast serve warns about a value at startup', { tags: 'posix' }, async () => {
  const cwd = folderWith({ 'a.conf': 'port 0\nhttp-port 0\nadmin-port 0\nunixsocket s\n' })
  const env = { RESPCAST_CONF_REQUIREPASS: '"quoted"' }
  const run = respcast(open, ['serve', 'a.conf'], { cwd, env })
  await run.says('ready to accept connections')
  expect(run.output()).toContain('the value is enclosed in quotes')
})
