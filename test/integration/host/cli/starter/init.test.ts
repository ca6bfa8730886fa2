import { readdirSync, readFileSync, statSync, symlinkSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { check } from '../../../../../server/host/cli/check.ts'
import { folderWith } from '../../../../support/folder.ts'
import { commandHere, ROOT, runHere } from '../../../../support/process.ts'
import { TestCore } from '../../../../support/core/test-core.ts'

const initIn = (cwd: string, ...args: string[]) => commandHere(['init', ...args], cwd)
const tokenIn = (cwd: string, args: string[]) => commandHere(['token', ...args], cwd)
const MINT = ['mint', 'respcast.conf', '--sub', '42', '--role', 'member']
const FILES = ['backend-password', 'backend.env', 'jwt-secret', 'respcast.conf', 'users.acl']

test(
  'a first configuration leaves nothing open, and its files are readable by their owner only',
  { tags: 'posix' },
  async () => {
    const cwd = folderWith()
    const { code, output, errors } = await initIn(cwd)
    expect([code, errors]).toEqual([0, ''])
    expect(readdirSync(cwd).toSorted()).toEqual(FILES)
    for (const name of FILES) expect(statSync(join(cwd, name)).mode & 0o777).toBe(0o600)
    const password = /admin with the password (\S{16})\n/.exec(output)?.[1] ?? 'no password'
    for (const name of FILES) expect(readFileSync(join(cwd, name), 'utf8')).not.toContain(password)
    expect(await runHere(cwd, () => check(['--strict', 'respcast.conf']))).toEqual({
      code: 0,
      output: 'The configuration is valid.\n',
      errors: '',
    })
  },
)

test('its secret signs tokens, of the issuer and audience that were named', async () => {
  const cwd = folderWith()
  await initIn(cwd, 'here', '--issuer', 'https://a.example', '--audience', 'chat')
  const folder = join(cwd, 'here')
  const { code, output } = await tokenIn(folder, MINT)
  expect(code).toBe(0)
  const payload = JSON.parse(
    Buffer.from(output.split('.')[1] ?? '', 'base64url').toString(),
  ) as object
  expect(payload).toMatchObject({ iss: 'https://a.example', aud: 'chat', sub: '42' })
})

test.each(FILES)('nothing is written where %s is there already', async (name) => {
  const cwd = folderWith({ [name]: 'mine' })
  await expect(initIn(cwd)).rejects.toThrow(`${name} already exists; no files were written`)
  expect(readdirSync(cwd)).toEqual([name])
  expect(readFileSync(join(cwd, name), 'utf8')).toBe('mine')
})

test('where one of the files cannot be written, none is left', { tags: 'posix' }, async () => {
  const cwd = folderWith()
  symlinkSync('nowhere/users.acl', join(cwd, 'users.acl'))
  await expect(initIn(cwd)).rejects.toThrow(/cannot write to .*: EEXIST/)
  expect(readdirSync(cwd)).toEqual(['users.acl'])
})

test('a folder that cannot be written is named', async () => {
  const cwd = folderWith({ file: '' })
  await expect(initIn(cwd, 'file/below')).rejects.toThrow(/cannot write to .*file\/below: ENOTDIR/)
})

test.each([
  [['--issuer']],
  [['--issuer', 'two words']],
  [['--issuer', 'a"b']],
  [['--audience', '']],
  [['--unknown', 'x']],
  [['folder', 'another']],
])('%j is answered with the usage, and nothing is written', async (args) => {
  const cwd = folderWith()
  const { code, output, errors } = await initIn(cwd, ...args)
  expect([code, output]).toEqual([2, ''])
  expect(errors).toMatch(/^Usage: respcast init/m)
  expect(readdirSync(cwd)).toEqual([])
})

test('its tokens log in, and may run what the client library sends', async () => {
  const cwd = folderWith()
  await initIn(cwd)
  const token = (await tokenIn(cwd, MINT)).output.trim()
  for (const command of [
    'SUBSCRIBE news:all',
    'UNSUBSCRIBE news:all',
    'PING',
    'TOKEN WHY subscribe a',
  ]) {
    const explain = ['explain', token, 'respcast.conf', '--', ...command.split(' ')]
    expect((await tokenIn(cwd, explain)).output, command).toMatch(/^allowed +yes/)
  }
})

test.each([[[]], [['--channels', 'room:*']], [['--channels', '*']]])(
  'with %j, the token that it suggests is minted without a warning',
  async (flags) => {
    const cwd = folderWith()
    const { output } = await initIn(cwd, ...flags)
    const words = /respcast token (mint .*)/.exec(output)[1].split(' ')
    expect(await tokenIn(cwd, words)).toMatchObject({ code: 0, errors: '' })
  },
)

test('no token is minted while its ceiling is off', async () => {
  const cwd = folderWith()
  await initIn(cwd)
  writeFileSync(join(cwd, 'users.acl'), 'user browsers off\n')
  expect(await tokenIn(cwd, MINT)).toEqual({
    code: 1,
    output: '',
    errors:
      'respcast token mint: the server would reject this token: the ceiling user browsers is disabled\n',
  })
})

test('its ceiling and its backend allow the channels of the README and the guides', async () => {
  const cwd = folderWith()
  await initIn(cwd)
  const pages = [
    'README.md',
    ...['guides/client', 'start/separate-server', 'guides/history', 'guides/presence'].map(
      (name) => `docs/${name}.md`,
    ),
  ]
  const text = pages.map((page) => readFileSync(join(ROOT, page), 'utf8')).join('')
  const used = text.matchAll(/\b(?:subscribe|publish|presence)\('([\w:]+)'/g)
  const channels = [...new Set([...used].map(([, name = '']) => name))]
  expect(channels).toEqual(expect.arrayContaining(['news', 'room:7']))
  const flags = channels.flatMap((name) => ['--channel', name, '--presence', name])
  expect(await tokenIn(cwd, [...MINT, ...flags])).toMatchObject({
    code: 0,
    errors: '',
  })

  const server = new TestCore({ aclfile: join(cwd, 'users.acl') })
  expect(server.aclFile.load()).toBeUndefined()
  const backend = server.connect()
  const password = readFileSync(join(cwd, 'backend-password'), 'utf8').trim()
  expect(backend.send('AUTH', 'backend', password)).toBe('+OK\r\n')
  for (const channel of channels) expect(backend.send('PUBLISH', channel, 'x')).toBe(':0\r\n')
  for (const target of ['SUB 42', 'JTI a', 'CHANNEL room:7 TTL 60'])
    expect(await backend.sendAndWait('TOKEN', 'REVOKE', ...target.split(' '))).toBe(':0\r\n')
  for (const denied of [
    'TOKEN REVOKE ALL',
    'CLIENT KILL ID 1',
    'ACL LIST',
    'TOKEN UNREVOKE 1',
    'SUBSCRIBE other',
    'PSUBSCRIBE news*',
  ])
    expect(backend.send(...denied.split(' '))).toMatch(/^-NOPERM /)
})

test('its backend may run what the guides show, and may not write events', async () => {
  const cwd = folderWith()
  await initIn(cwd)
  const server = new TestCore({
    aclfile: join(cwd, 'users.acl'),
    history: [['room:*'], ['__respcast__:*']],
    presence: [['*']],
  })
  server.history.start()
  expect(server.aclFile.load()).toBeUndefined()
  const backend = server.connect({ protocol: 3 })
  backend.send('AUTH', 'backend', readFileSync(join(cwd, 'backend-password'), 'utf8').trim())
  const run = (line: string) => backend.sendAndWait(...line.split(' '))
  for (const line of [
    'XPUBLISH id room:7 hello',
    'INFO',
    'XPOSITION',
    'XRANGE room:7 - +',
    'XREVRANGE room:7 + -',
    'XREAD BLOCK 5000 STREAMS room:7 __respcast__:events 0 0',
    'XRANGE __respcast__:join:room:7 - +',
    'XTRIM room:7 MAXLEN 0',
    'PRESENCE SCAN room:7 0',
    'PRESENCE COUNT user:42 user:43',
    'SUBSCRIBE __respcast__:events',
    'PSUBSCRIBE __respcast__:* __respcast__:*:room:*',
    'PSUBSCRIBE room:*',
    'UNSUBSCRIBE',
    'PUNSUBSCRIBE',
  ])
    expect(await run(line), line).toMatch(/^[^-]/)
  for (const line of [
    'PUBLISH __respcast__:events forged',
    'XTRIM __respcast__:events MAXLEN 0',
    'XREAD STREAMS other 0',
    'PSUBSCRIBE *',
    'PRESENCE SET room:7 away',
    'CLIENT UNBLOCK 1',
    'CONFIG GET *',
    'PSUBSCRIBE room*',
    'MONITOR',
    'RESPCAST MESSAGES other',
    'RESPCAST DRAIN',
    'RESPCAST FLEET RESPCAST MESSAGES other',
    'RESPCAST FLEET RESPCAST AUDIT',
    'RESPCAST FLEET ACL LOG RESET',
    'RESPCAST FLEET TOKEN REVOKE ALL',
  ])
    expect(await run(line), line).toMatch(/^-NOPERM /)
})

test('its optional lines are valid together, and TOKEN EXPLAIN names their hook', async () => {
  const cwd = folderWith()
  await initIn(cwd)
  const path = join(cwd, 'respcast.conf')
  const optional = /^# (?=history |presence |publish-hook|notify-events )/gm
  writeFileSync(path, readFileSync(path, 'utf8').replaceAll(optional, ''))
  writeFileSync(join(cwd, 'hook-secret'), `whsec_${'A'.repeat(43)}=\n`, { mode: 0o600 })
  expect(await runHere(cwd, () => check(['--strict', path]))).toMatchObject({ code: 0, errors: '' })
  const minted = await tokenIn(cwd, [...MINT, '--channel', 'room:7'])
  const explain = ['explain', minted.output.trim(), path, '--', 'XPUBLISH', 'id', 'room:7', 'hi']
  expect((await tokenIn(cwd, explain)).output).toMatch(/\nhook +room:\*\n$/)
})
