/** @module-tag posix */
import { createHmac } from 'node:crypto'
import { once } from 'node:events'
import { copyFileSync, readFileSync, renameSync, writeFileSync } from 'node:fs'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { join } from 'node:path'
import { text as readText } from 'node:stream/consumers'
import { connect } from 'node:tls'
import { expect, test } from 'vitest'
import { systemClock } from '../../../../server/foundation/base/clock.ts'
import { mintToken } from '../../../../server/access/token/mint.ts'
import { respcast } from '../../../support/process.ts'
import { freePort } from '../../../support/network/free-port.ts'
import { connectRaw } from '../../../support/wire/resp-client.ts'
import { makeCertificates } from '../../../support/network/certificates.ts'
import { argvOf, IPV4_ONLY } from '../../../support/core/settings.ts'
import { ask, type Plain } from '../../../support/wire/ask.ts'
import { eventually, opener } from '../../../support/wire/opened.ts'
import { folderWith } from '../../../support/folder.ts'
import { variants } from '../../../support/variants.ts'

const open = opener()

test('SIGHUP makes a running server read its configuration and its key files again', async () => {
  const dir = folderWith()
  const port = await freePort()
  const log = join(dir, 'log')
  const file = join(dir, 'respcast.conf')
  const configure = (...lines: string[]): void => {
    const base = [`dir ${dir}`, `port ${port}`, 'bind 127.0.0.1', 'http-port 0', 'admin-port 0']
    const issuer = ['jwt-issuer https://issuer.test', 'jwt-audience test', 'jwt-secret-file secret']
    writeFileSync(file, [...base, 'logfile log', ...issuer, ...lines, ''].join('\n'))
  }
  const [first, second] = ['a', 'b'].map((letter) => letter.repeat(32)) as [string, string]
  const login = async (secret: string) => {
    const request = { iss: 'https://issuer.test', aud: 'test', sub: '1', claim: 'respcast' }
    const token = await mintToken(
      Buffer.from(secret),
      { ...request, lifetimeSeconds: 600, grants: {} },
      systemClock,
    )
    const client = await connectRaw(port)
    open.onEnd(() => client.destroy())
    return { client, reply: await ask(client, 'AUTH', 'jwt', token) }
  }
  const logged = (text: string): number => readFileSync(log, 'utf8').split(text).length - 1

  writeFileSync(join(dir, 'secret'), first)
  configure()
  const { child } = respcast(open, [file], { cwd: dir })
  writeFileSync(log, '', { flag: 'a' })
  await eventually('the server is ready', () => logged('ready to accept') === 1)

  const old = await login(first)
  expect(old.reply).toBe('OK')

  writeFileSync(join(dir, 'secret'), 'too short')
  child.kill('SIGHUP')
  await eventually('it says that it changes nothing', () => logged('no changes were applied') === 1)
  expect((await login(first)).reply).toBe('OK')

  writeFileSync(join(dir, 'secret'), second)
  configure('timeout 77', 'tcp-backlog 99')
  child.kill('SIGHUP')
  await eventually('it has read again', () => logged('require a restart') === 1)
  await old.client.closed
  expect((await login(first)).reply).toBe('-WRONGPASS invalid token')
  const { client, reply } = await login(second)
  expect(reply).toBe('OK')
  const admin = await connectRaw(port)
  open.onEnd(() => admin.destroy())
  expect(await ask(admin, 'CONFIG', 'GET', 'timeout')).toEqual(['timeout', '77'])
  expect(await ask(admin, 'CONFIG', 'GET', 'tcp-backlog')).toEqual(['tcp-backlog', '511'])
  expect(readFileSync(log, 'utf8')).not.toContain(second)
  client.destroy()
})

test('SIGHUP opens a log that was renamed anew, and no line is lost', async () => {
  const dir = folderWith()
  const port = await freePort()
  const log = join(dir, 'log')
  const directives = {
    dir,
    port,
    bind: '127.0.0.1',
    'http-port': 0,
    'admin-port': 0,
    'drain-grace-seconds': 0,
    logfile: 'log',
  }
  const args = Object.entries(directives).flatMap(([name, value]) => [`--${name}`, String(value)])
  const { child } = respcast(open, [...args, '--loglevel', 'verbose'], { cwd: dir })
  const lines = (file: string): string[] => {
    try {
      return readFileSync(file, 'utf8').split('\n')
    } catch {
      return []
    }
  }
  const has = (file: string, text: string): boolean => lines(file).some((one) => one.includes(text))
  await eventually('the server is ready', () => has(log, 'ready to accept'))
  const before = lines(log).length

  renameSync(log, `${log}.1`)
  child.kill('SIGHUP')
  await eventually(
    'the new file has what it says about the configuration',
    () => lines(log).length > 1,
  )
  expect(lines(`${log}.1`)).toHaveLength(before)
  child.kill('SIGTERM')
  await eventually('the new file has its end', () => has(log, '"stopped"'))
  expect(has(log, 'ready to accept')).toBe(false)
})

/** Starts a server process. `reload` sends SIGHUP and waits for its outcome. `send` uses a new connection, and returns the last reply. */
async function start(args: readonly string[], options: Parameters<typeof respcast>[2]) {
  const [port, adminPort] = [await freePort(), await freePort()]
  const listeners = {
    ...IPV4_ONLY,
    port: `${port}`,
    'http-port': '0',
    'admin-port': `${adminPort}`,
  }
  const run = respcast(open, [...args, ...argvOf(listeners)], options)
  await run.says(`127.0.0.1:${port}`)
  const outcomes = () => run.output().match(/configuration reload(ed| failed)/g) ?? []
  const reload = async () => {
    const before = outcomes().length
    run.child.kill('SIGHUP')
    await eventually('the reload is over', () => outcomes().length > before)
    return outcomes().at(-1)
  }
  const send = async (...commands: string[]) => {
    const client = await connectRaw(port)
    let reply: Plain = null
    for (const command of commands) reply = await ask(client, ...command.split(' '))
    client.destroy()
    return reply
  }
  return { run, adminPort, reload, send }
}

async function authBy(secret: string, iss = 'i'): Promise<string> {
  const grants = { channels: ['*'], publish: ['*'] }
  const request = {
    iss,
    aud: 'respcast',
    sub: '1',
    claim: 'respcast',
    lifetimeSeconds: 600,
    grants,
  }
  return `AUTH jwt ${await mintToken(Buffer.from(secret), request, systemClock)}`
}

const [OLD, NEW] = ['a'.repeat(32), 'b'.repeat(32)]

test.each(variants(['file', 'environment', 'flags', 'standard input']))(
  'SIGHUP rotates all secrets or none, configured by %s',
  async (source) => {
    const certificates = await makeCertificates()
    open.onEnd(() => certificates.remove())
    let hookSecrets: string[] = []
    const endpoint = createServer((request, response) => {
      void readText(request).then((body) => {
        const { headers } = request
        const signed = [headers['webhook-id'], headers['webhook-timestamp'], body].join('.')
        const macOf = (secret: string) =>
          createHmac('sha256', Buffer.from(secret, 'base64')).update(signed).digest('base64')
        hookSecrets = [OLD, NEW].filter((secret) =>
          headers['webhook-signature']?.includes(macOf(secret)),
        )
        response.writeHead(204).end()
      })
    })
    await once(endpoint.listen(0, '127.0.0.1'), 'listening')
    open.onEnd(() => void endpoint.close())
    const tlsPort = await freePort()
    const directives = {
      ...{ 'jwt-issuer': 'i', 'jwt-audience': 'respcast', 'jwt-secret-file': 'secret' },
      ...{ 'tls-port': `${tlsPort}`, 'tls-cert-file': 'cert', 'tls-key-file': 'key' },
      'tls-auth-clients': 'no',
      'metrics-token-file': 'secret',
      'publish-hook': `room:* http://127.0.0.1:${(endpoint.address() as AddressInfo).port}/`,
      'publish-hook-secret-file': 'hook',
    }
    const pairs = Object.entries(directives)
    const shop = ['issuer shop', 'audience respcast', 'secret-file secret'].flatMap((line) => [
      '--issuer',
      'shop',
      ...line.split(' '),
    ])
    const input = pairs.map((pair) => pair.join(' ')).join('\n')
    const variables = pairs.map(([name, value]) => [
      `RESPCAST_CONF_${name.toUpperCase().replaceAll('-', '_')}`,
      value,
    ])
    const cwd = folderWith({ 'a.conf': input })
    const install = (secret: string, { cert, key } = certificates.renewed): void => {
      writeFileSync(join(cwd, 'secret'), secret)
      writeFileSync(join(cwd, 'hook'), `whsec_${secret}`)
      copyFileSync(cert, join(cwd, 'cert'))
      copyFileSync(key, join(cwd, 'key'))
    }
    install(OLD, certificates.server)
    const args =
      { file: ['a.conf'], flags: argvOf(directives), 'standard input': ['-'] }[source] ?? []
    const env = Object.fromEntries(source === 'environment' ? variables : [])
    const { adminPort, reload, send } = await start([...args, ...shop], { cwd, env, input })
    const expectOnly = async (valid: string, certificate: string): Promise<void> => {
      for (const secret of [OLD, NEW]) {
        for (const iss of ['i', 'shop'])
          expect(await send(await authBy(secret, iss))).toBe(
            secret === valid ? 'OK' : '-WRONGPASS invalid token',
          )
        const headers = { authorization: `Bearer ${secret}` }
        const { status } = await fetch(`http://127.0.0.1:${adminPort}/metrics`, { headers })
        expect(status).toBe(secret === valid ? 200 : 401)
      }
      expect(await send(await authBy(valid), 'PUBLISH room:1 hello')).toBe(0)
      expect(hookSecrets).toEqual([valid])
      const socket = connect({
        host: '127.0.0.1',
        port: tlsPort,
        ca: readFileSync(certificates.ca),
      })
      await once(socket, 'secureConnect')
      expect(socket.getPeerCertificate().subject.CN).toBe(certificate)
      socket.destroy()
    }

    install(NEW)
    writeFileSync(join(cwd, 'hook'), 'whsec_short')
    expect(await reload()).toBe('configuration reload failed')
    await expectOnly(OLD, 'server')
    install(NEW)
    expect(await reload()).toBe('configuration reloaded')
    await expectOnly(NEW, 'renewed')
  },
)

test('SIGHUP keeps the development profile, and rereads its key', async () => {
  const cwd = folderWith()
  const { run, reload, send } = await start([], { cwd })
  writeFileSync(join(cwd, '.respcast/dev-key'), NEW)
  expect(await reload()).toBe('configuration reloaded')
  expect(await send(await authBy(NEW, 'respcast-dev'))).toBe('OK')
  expect(await send(`AUTH admin ${/password (\S+)\)/.exec(run.output())?.[1]}`)).toBe('OK')
  expect(run.output()).not.toContain('restart')
})

test('SIGHUP keeps passwords and secrets that were set at run time, until the file changes them', async () => {
  const conf = 'jwt-issuer i\njwt-audience respcast\njwt-secret-file old\n'
  const cwd = folderWith({ 'a.conf': conf, old: OLD, new: NEW })
  const { run, reload, send } = await start(['a.conf'], { cwd })
  const expectAfterReload = async (valid: string, invalid: string): Promise<void> => {
    await reload()
    expect(await send(`AUTH default ${valid}`)).toBe('OK')
    expect(await send(`AUTH default ${invalid}`)).toMatch(/^-WRONGPASS/)
  }
  await send('CONFIG SET requirepass one maxclients 77 jwt-secret-file new')
  await expectAfterReload('one', 'any')
  await run.says('"directives":["maxclients"],"msg":"the reload reverted')
  expect(await send(await authBy(OLD))).toMatch(/^-WRONGPASS/)
  expect(await send(await authBy(NEW))).toBe('OK')

  await send('AUTH one', 'CONFIG REWRITE', 'CONFIG SET requirepass two')
  await expectAfterReload('two', 'one')
  await send('AUTH two', 'ACL SETUSER default resetpass >three')
  await expectAfterReload('three', 'two')
  writeFileSync(join(cwd, 'a.conf'), `${conf}requirepass four\nmetrics-token-file missing`)
  await expectAfterReload('three', 'four')
  writeFileSync(join(cwd, 'a.conf'), `${conf}requirepass four`)
  await expectAfterReload('four', 'three')
})

test('SIGHUP restores a cleared password, and names an edited ACL file', async () => {
  const port = await freePort()
  const conf = `port ${port}\nbind 127.0.0.1\nhttp-port 0\nadmin-port 0\naclfile acl\nrequirepass pw\n`
  const cwd = folderWith({ conf, acl: 'user ann on >pw\n' })
  const server = respcast(open, ['conf'], { cwd })
  await server.says('ready to accept')
  const admin = await connectRaw(port)
  open.onEnd(() => admin.destroy())
  await ask(admin, 'AUTH', 'pw')
  expect(await ask(admin, 'CONFIG', 'SET', 'requirepass', '')).toBe('OK')
  writeFileSync(join(cwd, 'acl'), '')
  server.child.kill('SIGHUP')
  await server.says('aclfile was edited, but a reload does not apply it')
  const visitor = await connectRaw(port)
  open.onEnd(() => visitor.destroy())
  expect(await ask(visitor, 'PING')).toMatch(/^-NOAUTH/)
})
