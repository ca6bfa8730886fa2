import { expect, onTestFinished, test } from 'vitest'
import { folderWith } from '../../../support/folder.ts'
import { respcast } from '../../../support/process.ts'

const open = { onEnd: onTestFinished }

test.each([[['a.conf', '--check']], [['serve', 'a.conf', '--check']]])(
  'respcast %j checks the file',
  async (args) => {
    const { ended } = respcast(open, args, { cwd: folderWith({ 'a.conf': 'port 0\n' }) })
    expect(await ended).toMatchObject({ code: 0, output: expect.stringContaining('is valid') })
  },
)

const READ = "nonsense ...: unknown directive 'nonsense'"

// No line starts a server: each file is invalid.
test.each([
  ['serve ./serve', 'serve', 1, `serve:1: ${READ}`],
  ['serve a.conf', 'a.conf', 1, READ],
  ['./audit', 'audit', 1, READ],
  ['audit --port 1', 'audit', 1, 'no response from 127.0.0.1:1'],
  ['upstream-user --port 1', 'upstream-user', 0, 'ACL SETUSER'],
  ['publish news', 'publish', 2, 'missing message'],
  ['token', 'token', 2, 'Usage: respcast token'],
  ['version', 'version', 0, 'respcast '],
  ['start', 'a.conf', 1, "'start' is not a command"],
  ['check', 'a.conf', 1, 'Use respcast --check'],
  ['Version', 'a.conf', 1, 'Version'],
  ['a.conf --check --version --help', 'a.conf', 0, 'Respcast: '],
  ['a.conf --check --version', 'a.conf', 0, 'respcast '],
  ['serve --help', 'a.conf', 0, 'Respcast: '],
  ['ban --help', 'ban', 0, 'Usage: respcast ban'],
  ['a.conf -h', 'a.conf', 1, 'only one configuration file'],
])('respcast %s, next to the file %s, exits with %i', async (line, file, code, text) => {
  const cwd = folderWith({ [file]: 'nonsense 1\n' })
  const outcome = await respcast(open, line.split(' '), { cwd }).ended
  expect([outcome.code, code === 0 ? outcome.output : outcome.errors]).toEqual([
    code,
    expect.stringContaining(text),
  ])
})

test('respcast serve warns about a value at startup', { tags: 'posix' }, async () => {
  const cwd = folderWith({ 'a.conf': 'port 0\nhttp-port 0\nadmin-port 0\nunixsocket s\n' })
  const env = { RESPCAST_CONF_REQUIREPASS: '"quoted"' }
  const run = respcast(open, ['serve', 'a.conf'], { cwd, env })
  await run.says('ready to accept connections')
  expect(run.output()).toContain('the value is enclosed in quotes')
})
