import { expect, test, vi } from 'vitest'
import { systemClock } from '../../../server/base/clock.ts'
import { findSyntax, type Syntax } from '../../../server/cli/remote/syntax.ts'
import { OPERATION_NAMES } from '../../../shared/operations/table.ts'
import { benchFolder } from '../../support/programs/bench-command.ts'
import {
  backendUser,
  commandWith,
  envOf,
  PASSWORD,
  type Env,
} from '../../support/programs/command-env.ts'
import { folderWith } from '../../support/folder.ts'
import { freePort } from '../../support/network/free-port.ts'
import { callerAt } from '../../support/upstream/gateway-on.ts'
import { opener } from '../../support/wire/opened.ts'
import { respcast } from '../../support/process.ts'
import { rewritingProxy } from '../../support/network/rewriting-proxy.ts'

const open = opener()
const directives = {
  'http-api': 'yes',
  'http-api-users': 'backend',
  history: '* sender yes',
  presence: '*',
  user: [
    backendUser(),
    ['admin', 'on', '>root', '&*', '+@all'],
    ['no-patterns', 'on', '&*', '+@all', '-psubscribe'],
  ],
}
const start = () => open.server({ directives })

async function startTail(env: Env, ...args: string[]) {
  const tail = respcast(open, ['tail', ...args], { env })
  let errors = ''
  tail.child.stderr?.on('data', (chunk: Buffer) => (errors += chunk.toString()))
  await vi.waitFor(() => expect(errors).toContain('subscribed'), 20_000)
  return tail
}

test.each(OPERATION_NAMES)('%s prints the same at a URL as over RESP', async (name) => {
  const syntax = findSyntax(name) as Syntax
  const [example = ''] = syntax.examples ?? []
  const run = async (flag: string) => {
    const command = (line: string) =>
      commandWith({ RESPCAST_PASSWORD: PASSWORD }, `${line} ${flag}`)
    if (name !== 'undo') return command(example)
    await command('ban 42')
    const [, id = ''] = /^(\S+) +ban /m.exec((await command('revocations')).output) ?? []
    const outcome = await command(`undo ${id}`)
    return { ...outcome, output: outcome.output.replace(id, '') }
  }
  const [local, far] = [await start(), await start()]
  // Positions and times differ between servers.
  const masked = (text: string) => text.replaceAll(/\d+-\d[\w:.-]*/g, '')
  const expected = masked((await run(`--port ${local.port}`)).output)
  const { output, ...rest } = await run(`--url ${far.url}`)
  expect(masked(output)).toBe(expected)
  expect(rest).toEqual({
    code: 0,
    errors: `respcast ${syntax.name}: using ${far.url} as backend\n`,
  })
})

test('a ban goes to RESPCAST_URL, and never to a local server with the same password', async () => {
  const [local, far] = [await start(), await start()]
  const run = (url: string, line: string) =>
    commandWith({ ...envOf({ url }), RESPCAST_USERNAME: 'backend' }, line, benchFolder(local))
  const banned = async ({ port }: typeof far) =>
    (await run('', `revocations --port ${port}`)).output.match(/jwt:\w+/g)
  expect((await run(far.url, 'ban far')).errors).toContain(far.url)
  expect(await run(`${far.url}/wrong`, 'ban nowhere')).toMatchObject({ code: 1 })
  await run(far.url, 'ban local respcast.conf')
  expect([await banned(local), await banned(far)]).toEqual([['jwt:local'], ['jwt:far']])
  for (const line of ['bench', `bench --url ${far.url}`]) {
    expect(await run(far.url, line)).toMatchObject({
      code: 2,
      errors: expect.stringContaining('bench publishes over RESP'),
    })
  }
})

test("any user can log in while RESPCAST_URL names this folder's server", async () => {
  const server = await start()
  const line = `audit --user admin --password-file ${folderWith({ pw: 'root' })}/pw`
  expect(await commandWith(envOf(server), line, benchFolder(server))).toMatchObject({ code: 0 })
  expect((await commandWith({}, `${line} --url ${server.url}`)).errors).toContain('http-api-users')
})

const ADMIN = '--user admin --password-file admin'
const BACKEND = { RESPCAST_PASSWORD: PASSWORD }

// The columns are who bans if the URL is this folder's server, and if it is another or the folder has no configuration.
test.each([
  [ADMIN, {}, 'admin', undefined],
  [ADMIN, BACKEND, 'admin', undefined],
  ['', { RESPCAST_USERNAME: 'admin', RESPCAST_PASSWORD: 'root' }, 'admin', undefined],
  ['', {}, 'default', undefined],
  ['', { RESPCAST_PASSWORD: 'of-a-redis-client' }, 'default', undefined],
  ['--requirepass in-the-file', {}, 'default', undefined],
  ['', BACKEND, 'backend', 'backend'],
  ['--user backend --password-file backend', {}, 'backend', 'backend'],
])('ban %s with %j acts only on the server behind RESPCAST_URL', async (flags, env, own, other) => {
  const options = { directives: { ...directives, requirepass: 'in-the-file' } }
  const [local, far] = [await open.server(options), await open.server(options)]
  const folder = benchFolder(local, 'requirepass in-the-file', 'http-api-users backend')
  const passwords = folderWith({ admin: 'root', backend: Buffer.from(PASSWORD).toString('latin1') })
  const logins = []
  const ban = async (user, server, cwd, more = {}) => {
    const RESPCAST_URL = await rewritingProxy(({ headers }) => {
      logins.push(`${user} ${atob(headers.authorization?.slice(6) ?? '')}`)
      return server.httpPort
    })
    const line = `ban ${user} ${flags.replace('-file ', `-file ${passwords}/`)}`
    return (await commandWith({ ...env, ...more, RESPCAST_URL }, line, cwd)).code === 0
  }
  const ports = {
    RESPCAST_CONF_PORT: `${local.port}`,
    RESPCAST_CONF_HTTP_PORT: `${local.httpPort}`,
  }
  const isConfigured = flags.includes('requirepass') ? ports : {}
  expect([
    await ban('own', local, folder, isConfigured),
    await ban('other', far, folder, isConfigured),
    await ban('bare', far, passwords, ports),
  ]).toEqual([true, Boolean(other), Boolean(other)])
  const bans = async ({ url }) =>
    JSON.parse((await commandWith(BACKEND, `revocations --json --url ${url}`)).output)
      .revocations.map(({ user, by }) => `${user} ${by}`)
      .sort()
  expect(await bans(local)).toEqual([`jwt:own ${own}`])
  expect(await bans(far)).toEqual(other ? [`jwt:bare ${other}`, `jwt:other ${other}`] : [])
  expect(logins.join()).not.toMatch(flags === ADMIN ? /in-the-file|own admin/ : /in-the-file/)
})

test("standard input reaches this folder's server if its proxy passes only the WebSocket", async () => {
  const [server, site] = [await start(), await open.server()]
  const url = await rewritingProxy(({ url: path, headers }) => {
    if (path === '/ws') return server.httpPort
    delete headers['respcast-identity']
    return site.httpPort
  })
  const options = { env: envOf({ url }), cwd: benchFolder(server), input: Buffer.from('hello') }
  expect(await respcast(open, ['publish', 'a', '-'], options).ended).toMatchObject({ code: 0 })
  expect((await commandWith(envOf(server), 'history a')).output).toContain('hello')
})

test.each(['ban 42 --for 99999d', 'ban "a b"', 'explain 42 a --token a.b.c', 'undo x --json'])(
  '%s is rejected as over RESP, without connecting',
  async (line) => {
    const port = await freePort()
    const outcome = await commandWith({}, `${line} --url http://127.0.0.1:${port}`)
    expect(outcome).toEqual({ ...(await commandWith({}, `${line} --port ${port}`)), code: 2 })
  },
)

test.each([
  ['audit', { RESPCAST_PASSWORD: '' }, 'Set RESPCAST_PASSWORD, or pass --user'],
  ['audit', { RESPCAST_PASSWORD: 'wrong' }, 'RESPCAST_PASSWORD has the password of backend'],
  ['tail a', { RESPCAST_JWT_SECRET: '' }, 'Set RESPCAST_JWT_SECRET'],
  ['tail a', { RESPCAST_JWT_SECRET: 'short' }, 'cannot mint a token with RESPCAST_JWT_SECRET'],
  ['tail a', { RESPCAST_JWT_SECRET: '"quoted"' }, 'Remove them\n'],
  ['tail a', { RESPCAST_JWT_AUDIENCE: 'other' }, 'RESPCAST_JWT_AUDIENCE must match'],
])('%s with %j names the remedy', async (line, env, remedy) => {
  expect(await commandWith({ ...envOf(await start()), ...env }, line)).toEqual({
    code: 1,
    output: '',
    errors: expect.stringContaining(remedy),
  })
})

test('tail gets the bytes of standard input, and is not a member', async () => {
  const env = envOf(await start())
  const [literal, pattern] = await Promise.all([
    startTail(env, 'a*', '--json'),
    startTail(env, 'a*', '--pattern'),
  ])
  await commandWith(env, 'publish ab hello')
  await respcast(open, ['publish', 'a*', '-'], { env, input: Buffer.of(0xff) }).ended
  await Promise.all([pattern.says('ab  hello\n'), literal.says('\n')])
  expect(literal.output()).toBe('{"channel":"a*","payload":"\ufffd","b64payload":"/w=="}\n')
  expect((await commandWith(env, 'members a*')).output).toBe('a* has 0 members.\n')
})

test('tail outlives its token, also under a ceiling without patterns', async () => {
  // To this server, a token of 900 seconds has 6 left.
  const clock = { ...systemClock, wallMs: () => Date.now() + 894_000 }
  const server = await open.server({
    directives: { ...directives, 'jwt-ceiling': 'no-patterns' },
    clock,
  })
  const tail = await startTail(envOf(server), 'news')
  const call = await callerAt(server)
  await expect
    .poll(() => call('INFO', 'commandstats'), { timeout: 20_000 })
    .toMatch(/cmdstat_auth:calls=[3-9],.*failed_calls=0/)
  await commandWith(envOf(server), 'publish news hello')
  await tail.says('\n')
  expect(tail.output()).toBe('hello\n')
})

test('a URL that ends in /admin takes the password of admin', async () => {
  const { adminPort } = await start()
  const url = await rewritingProxy((request) => {
    request.url = request.url?.replace('/admin', '')
    return adminPort
  })
  const env = { ...envOf({ url: `${url}/admin` }), RESPCAST_ADMIN_PASSWORD: 'root' }
  const tail = await startTail(env, 'news')
  expect((await commandWith(env, 'publish news hello')).errors).toContain('/admin as admin')
  await tail.says('hello\n')
  tail.child.kill()
  expect((await tail.ended).errors).toContain('/admin/ws as admin')
})
