import { expect, onTestFinished, test } from 'vitest'
import { makeCertificates } from '../../../support/network/certificates.ts'
import { folderWith } from '../../../support/folder.ts'
import { freePort } from '../../../support/network/free-port.ts'
import { opener } from '../../../support/wire/opened.ts'
import { commandHere, respcast } from '../../../support/process.ts'

const open = opener()

/** Runs `respcast publish <line>` in this process, in a folder with `files`. */
function run(line: string, files: Record<string, string> = {}) {
  return commandHere(['publish', ...line.split(' ')], folderWith(files))
}

const failure = (code: number, text: string) => ({
  code,
  output: '',
  errors: expect.stringContaining(text) as string,
})

test('publishes an argument or standard input, and prints the receiver count', async () => {
  const [{ port }, subscriber] = await open.withTcp()
  subscriber.command('SUBSCRIBE', 'news')
  await subscriber.takeUntil(':1\r\n')

  expect(await run(`--port ${port} news -- --help`)).toEqual({ code: 0, output: '1\n', errors: '' })
  await subscriber.takeUntil('$6\r\n--help\r\n')

  // A file named like the command does not get in the way.
  const options = { cwd: folderWith({ publish: '' }), input: Buffer.from('a\0\xff\r\n', 'latin1') }
  const piped = respcast(open, ['publish', 'news', '-', '--port', `${port}`], options)
  expect(await piped.ended).toEqual({ code: 0, output: '1\n', errors: '' })
  await subscriber.takeUntil('$5\r\na\0\xff\r\n\r\n')
})

test('takes any channel name, and publishes once for each id', async () => {
  const [{ port }, subscriber] = await open.withTcp()
  for (const channel of ['', 'x'.repeat(2_000)]) {
    expect(await run(`${channel} hi --port=${port} --json`)).toEqual({
      code: 0,
      output: '{"receivers":0}\n',
      errors: '',
    })
  }
  subscriber.command('SUBSCRIBE', 'news')
  await subscriber.takeUntil(':1\r\n')
  for (const rest of ['once --id a', 'once --id=a', 'last'])
    await run(`news ${rest} --port ${port}`)
  expect((await subscriber.takeUntil('last\r\n')).match(/once/g)).toHaveLength(1)
  expect(await run(`news hi --id= --port ${port}`)).toEqual(failure(2, '--id must not be empty'))
  expect(await run(`news hi --idd a --port ${port}`)).toEqual(failure(2, "unknown option '--idd'"))
})

test('logs in with requirepass or a password file, and reports what the server rejects', async () => {
  const user = [
    ['default', 'on', '>first', '&*', '+publish'],
    ['backend', 'on', '>second', '&news', '+publish'],
  ]
  const { port } = await open.server({ directives: { user } })
  const files = { 'respcast.conf': `port ${port}\nrequirepass first\n`, pw: 'second\n' }
  const login = '--user backend --password-file'

  expect(await run('news hi', files)).toEqual({
    code: 0,
    output: '0\n',
    errors: 'respcast publish: using ./respcast.conf\n',
  })
  expect(await run(`news hi ${login} pw`, files)).toMatchObject({ code: 0 })
  expect(await run(`other hi ${login} pw`, files)).toEqual(failure(1, 'NOPERM'))
  expect(await run(`news hi --port ${port}`)).toEqual(failure(1, 'NOAUTH'))
})

test.each([
  ['CRLF and blank lines', 'second\r\n\r\n', { code: 0 }],
  ['a BOM', '\xef\xbb\xbfsecond\n', failure(1, 'byte order mark')],
  ['quotes', '"second"\n', failure(1, 'quotes')],
])('a password file with %s logs in or is named as the cause', async (_form, pw, outcome) => {
  const user = [['backend', 'on', '>second', '&news', '+publish']]
  const { port } = await open.server({ directives: { user } })
  const line = `news hi --port ${port} --user backend --password-file pw`
  expect(await run(line, { pw })).toMatchObject(outcome)
})

test('does not publish as default after a failed login', async () => {
  const [{ port }, subscriber] = await open.withTcp()
  subscriber.command('SUBSCRIBE', 'news')
  await subscriber.takeUntil(':1\r\n')
  const line = `news lost --port ${port} --user backend --password-file pw`
  expect(await run(line, { pw: 'x' })).toEqual(failure(1, 'WRONGPASS'))
  await run(`news next --port ${port}`)
  expect(await subscriber.takeUntil('next\r\n')).not.toContain('lost')
})

test('uses TLS, and trusts only the configured certificate', async () => {
  const certificates = await makeCertificates()
  onTestFinished(() => certificates.remove())
  const { ca, server, client, stranger } = certificates
  const port = await freePort()
  const directives = {
    'tls-port': `${port}`,
    'tls-cert-file': server.cert,
    'tls-key-file': server.key,
    'tls-ca-cert-file': ca,
  }
  await open.server({ directives })
  const args = ['news', 'hi', '--tls-port', `${port}`]
  args.push('--tls-client-cert-file', client.cert, '--tls-client-key-file', client.key)
  const trusting = (cert: string) => commandHere(['publish', ...args, '--tls-cert-file', cert])

  expect(await trusting(server.cert)).toEqual({ code: 0, output: '0\n', errors: '' })
  expect(await trusting(stranger.cert)).toEqual(failure(1, 'CERT'))
})

test('names the cause when it cannot publish', async () => {
  const { httpPort } = await open.server()
  const port = await freePort()
  expect(await run(`news hi --port ${port}`)).toEqual(failure(1, `:${port} (ECONNREFUSED)`))
  expect(await run(`news hi --port ${httpPort}`)).toEqual(failure(1, 'not a RESP port'))
  expect(await run('news hi --port 0')).toEqual(failure(1, 'no RESP port'))
  expect(await run('news')).toEqual(failure(2, 'missing message'))
  expect(await run('news hello world')).toEqual(failure(2, 'Quote a message'))
})

test('a file named publish configures a server only by its path', async () => {
  const cwd = folderWith({ publish: 'nonsense 1\n' })
  const errorsOf = async (first: string) =>
    (await respcast(open, [first, '--port', '0'], { cwd }).ended).errors
  expect(await errorsOf('./publish')).toContain("unknown directive 'nonsense'")
  expect(await errorsOf('publish')).toContain('missing channel')
})
