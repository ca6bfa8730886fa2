import { once } from 'node:events'
import { createServer, type AddressInfo, type Socket } from 'node:net'
import { expect, test } from 'vitest'
import { Connection } from '../../../../server/host/cli/remote/connection.ts'
import { REMOTE_COMMANDS } from '../../../../server/host/cli/remote/syntax.ts'
import { splitWords } from '../../../../shared/base/words.ts'
import { FakeClock } from '../../../support/core/fake-clock.ts'
import { folderWith } from '../../../support/folder.ts'
import { freePort } from '../../../support/network/free-port.ts'
import { opener } from '../../../support/wire/opened.ts'
import { commandHere, respcast } from '../../../support/process.ts'

const open = opener()
const ROOMS = { directives: { history: '* sender yes', presence: '*' } }
const HOSTILE = '-a "b"\n*\x1b[2J\x9b\u202e'
const ESCAPED = String.raw`-a "b"\x0a*\x1b[2J\x9b\u{202e}`

type Address = { readonly port: number }

function argsOf({ port }: Address, line: string, literal: string[] = []): string[] {
  return [...(splitWords(line) ?? []), `--port=${port}`, '--', ...literal]
}

const run = (server: Address, line: string, ...literal: string[]) =>
  commandHere(argsOf(server, line, literal))

const json = async (server: Address, line: string, ...literal: string[]): Promise<unknown> =>
  JSON.parse((await run(server, `${line} --json`, ...literal)).output)

async function startTail(server: Address, line: string) {
  const tail = respcast(open, argsOf(server, `tail ${line}`))
  await new Promise((resolve) => tail.child.stderr?.once('data', resolve))
  return tail
}

async function listen(onCommand: (socket: Socket) => void): Promise<Address> {
  const peer = createServer((socket) =>
    socket.on('error', () => {}).on('data', () => onCommand(socket)),
  )
  await once(peer.listen(0, '127.0.0.1'), 'listening')
  open.onEnd(() => void peer.close())
  return peer.address() as AddressInfo
}

test.each(
  REMOTE_COMMANDS.filter(({ name }) => !['tail', 'bench', 'doctor', 'undo'].includes(name)),
)('the example of $name runs', async (syntax) => {
  const [line = ''] = syntax.examples ?? []
  expect(await run(await open.server(ROOMS), line)).toEqual({
    code: 0,
    output: expect.stringMatching(/.\n$/),
    errors: '',
  })
})

test('a ban is previewed, applied, listed and undone', async () => {
  const [server, page] = await open.withSession({ channels: ['*'] })
  expect(await json(server, 'ban 42 --dry-run')).toEqual({
    user: 'jwt:42',
    subject: '42',
    sessions: 1,
  })
  expect((await run(server, 'ban 42 --for 1h')).output).toBe(
    'jwt:42 is banned for 1 hour (1 session affected).\n',
  )
  await page.closed
  const [, id] = /^(\S+) +ban +jwt:42 /m.exec((await run(server, 'revocations')).output) ?? []
  expect((await run(server, `undo ${id}`)).output).toBe(`Revocation ${id} is lifted.\n`)
})

test('a ban without an end is listed as permanent', async () => {
  const server = await open.server()
  await run(server, 'ban 42')
  expect((await run(server, 'revocations')).output).toMatch(/ ban +jwt:42 +permanent /)
})

test('a token that is minted right after sign-out works, and explain reads it from standard input', async () => {
  const server = await open.server()
  expect(await respcast(open, argsOf(server, 'signOut 42')).ended).toMatchObject({ code: 0 })
  const input = `${await server.mint('42', { channels: ['news'] })}\r\n`
  const { output } = await respcast(open, argsOf(server, 'explain news --token -'), { input }).ended
  expect(output).toContain('jwt:42 can subscribe to news.')
})

test.each([
  ['ban 42 --seconds 1e3', '--seconds'],
  ['ban 42 --for 99999d', '--for'],
  ['ban "a b"', 'user'],
  ['read a=0 --wait-ms soon', '--wait-ms'],
  ['history a --order up', '--order'],
  ['erase-history * --sender=', '--sender'],
  ['explain 42 a --token a.b.c', '--token'],
  ['undo x', 'id'],
])('%s names %s without connecting', async (line, argument) => {
  const nowhere = { port: await freePort() }
  expect(await run(nowhere, line)).toEqual({
    code: 2,
    output: '',
    errors: expect.stringContaining(`: ${argument} `),
  })
  expect(await json(nowhere, line)).toMatchObject({ error: { code: 'BADREQUEST', argument } })
})

test('names stay literal, and reach the terminal escaped', async () => {
  const server = await open.server(ROOMS)
  await run(server, 'publish', HOSTILE, HOSTILE)
  expect(await json(server, 'history', HOSTILE)).toMatchObject({
    messages: [{ channel: HOSTILE, payload: HOSTILE }],
  })
  expect((await run(server, 'history', HOSTILE)).output).toContain(`${ESCAPED}  ${ESCAPED}\n`)
  expect((await run(server, 'close-channel', HOSTILE)).output).toContain(`${ESCAPED} is closed`)
  const peer = await listen((socket) => socket.write('-ERR \x1b[2J\r\n'))
  expect((await run(peer, 'audit')).errors).toBe('respcast audit: ERR \\x1b[2J\n')
})

test.each(['audit', 'ban 42', 'tail news'])('%s reports a missing permission', async (line) => {
  const server = await open.server({
    directives: { user: [['backend', 'on', '>pw', '&*', '+publish']] },
  })
  const args = argsOf(server, `${line} --user backend --password-file pw`)
  expect(await commandHere(args, folderWith({ pw: 'pw' }))).toEqual({
    code: 1,
    output: '',
    errors: expect.stringContaining(': NOPERM User backend'),
  })
})

test.each([
  ['publish a b', { code: 'UNKNOWN', retry: false }],
  ['publish a b --id 1', { code: 'UNREACHABLE', retry: true }],
  ['ban 42', { code: 'UNREACHABLE', retry: true }],
])('%s says whether to retry after a lost reply', async (line, error) => {
  expect(await json(await listen((socket) => socket.end()), line)).toMatchObject({ error })
})

test("a reply may take 10 seconds longer than its operation's wait", async () => {
  const clock = new FakeClock()
  const delaysMs = [14_999, 15_000]
  const { port } = await listen((socket) => {
    clock.advance(delaysMs.shift() ?? 0)
    socket.write(':1\r\n')
  })
  const target = {
    node: { host: '127.0.0.1', port },
    tls: undefined,
    user: '',
    password: Buffer.of(),
  }
  const link = new Connection(() => target, { waitMs: 5_000, isRepeatable: true, clock })
  expect(await link.send(['PING'])).toBe(1)
  await expect(link.send(['PING'])).rejects.toMatchObject({ code: 'TIMEOUT' })
})

test('a pipe gets all of a large result, and may close early', async () => {
  const server = await open.server({ directives: { history: '* bytes 8mb' } })
  for (let count = 0; count < 50; count++)
    await server.core.publish('channel', Buffer.from('a'), Buffer.alloc(40_000, 'x'))
  const args = argsOf(server, 'history a --json')
  expect(JSON.parse((await respcast(open, args).ended).output)).toHaveProperty(
    'messages.length',
    50,
  )
  const { child, ended } = respcast(open, args)
  child.stdout?.once('data', () => child.stdout?.destroy())
  expect(await ended).toMatchObject({ code: 0, errors: '' })
})

test('tail prints a literal channel or a pattern, until its reader or the server goes away', async () => {
  const server = await open.server()
  const [literal, pattern] = await Promise.all([
    startTail(server, 'a*'),
    startTail(server, 'a* --pattern --json'),
  ])
  await server.core.publish('channel', Buffer.from('ab'), Buffer.of(0xff))
  await pattern.says('{"channel":"ab","payload":"\ufffd","b64payload":"/w=="}\n')
  pattern.child.stdout?.destroy()
  await run(server, 'publish', 'a*', HOSTILE)
  expect(await pattern.ended).toMatchObject({ code: 0 })
  await literal.says('\n')
  await server.stop()
  expect(await literal.ended).toEqual({
    code: 1,
    output: `${ESCAPED}\n`,
    errors:
      'respcast tail: subscribed to the channel a*. Press Ctrl-C to stop.\nrespcast tail: the connection has ended\n',
  })
})
