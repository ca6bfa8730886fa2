import { expect, test, vi } from 'vitest'
import { systemClock } from '../../../../server/foundation/base/clock.ts'
import { findSyntax, type Syntax } from '../../../../server/host/cli/remote/syntax.ts'
import { OPERATION_NAMES } from '../../../../shared/operations/table.ts'
import { benchFolder } from '../../../support/programs/bench-command.ts'
import {
  backendUser,
  commandWith,
  envOf,
  PASSWORD,
  type Env,
} from '../../../support/programs/command-env.ts'
import { folderWith } from '../../../support/folder.ts'
import { freePort } from '../../../support/network/free-port.ts'
import { callerAt } from '../../../support/upstream/gateway-on.ts'
import { opener } from '../../../support/wire/opened.ts'
import { respcast } from '../../../support/process.ts'
import { rewritingProxy } from '../../../support/network/rewriting-proxy.ts'
import { variants } from '../../../support/variants.ts'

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

test.each(variants(OPERATION_NAMES, (_, at) => at % 4 === 0))(
  '%s prints the same at a URL as over RESP',
  async (name) => {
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
  },
)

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

test.each([
  [ADMIN, BACKEND, 1, 'http-api-users'],
  ['', { RESPCAST_USERNAME: 'admin', RESPCAST_PASSWORD: 'root' }, 1, 'http-api-users'],
  ['', {}, 1, 'Set RESPCAST_PASSWORD'],
  ['', { RESPCAST_PASSWORD: 'of-a-redis-client' }, 1, 'pass respcast.conf'],
  ['--requirepass in-the-file', {}, 2, 'RESPCAST_URL cannot be combined with --requirepass'],
])(
  "ban %s with %j fails at a proxy of this folder's server, and is not repeated over RESP",
  async (flags, env, code, remedy) => {
    const server = await open.server({ directives: { ...directives, requirepass: 'in-the-file' } })
    const folder = benchFolder(server, 'requirepass in-the-file', 'http-api-users backend')
    const logins: string[] = []
    const RESPCAST_URL = await rewritingProxy(({ headers }) => {
      logins.push(atob(headers.authorization?.slice(6) ?? ''))
      return server.httpPort
    })
    const run = (line: string, login: Env) => commandWith({ ...login, RESPCAST_URL }, line, folder)
    const line = `ban 42 ${flags.replace('-file ', `-file ${folderWith({ admin: 'root' })}/`)}`
    expect(await run(line, env)).toMatchObject({ code, errors: expect.stringContaining(remedy) })
    expect(await run('ban 43 respcast.conf', {})).toMatchObject({ code: 0 })
    expect(await run('ban 44', BACKEND)).toMatchObject({ code: 0 })
    const { revocations } = JSON.parse((await run('revocations --json', BACKEND)).output)
    expect(revocations.map(({ user, by }) => `${user} ${by}`).sort()).toEqual([
      'jwt:43 default',
      'jwt:44 backend',
    ])
    expect(logins.join()).not.toContain('in-the-file')
  },
)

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

test('tail goes on after a recheck of its channel', async () => {
  const env = envOf(await start())
  const tails = await Promise.all([startTail(env, 'news'), startTail(env, 'n*', '--pattern')])
  expect((await commandWith(env, 'recheck-channel news')).code).toBe(0)
  await vi.waitFor(async () => {
    await commandWith(env, 'publish news hello')
    for (const tail of tails) expect(tail.output()).toContain('hello\n')
  }, 20_000)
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
