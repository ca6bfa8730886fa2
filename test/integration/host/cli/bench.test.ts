import { appendFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { expect, test } from 'vitest'
import type { Result } from '../../../../server/host/cli/bench/result.ts'
import { benchFolder } from '../../../support/programs/bench-command.ts'
import { makeCertificates } from '../../../support/network/certificates.ts'
import { folderWith } from '../../../support/folder.ts'
import { freePort } from '../../../support/network/free-port.ts'
import { callerAt } from '../../../support/upstream/gateway-on.ts'
import { opener } from '../../../support/wire/opened.ts'
import { commandHere, respcast } from '../../../support/process.ts'
import type { Directives } from '../../../support/core/settings.ts'

const open = opener()
const HISTORY = { history: 'bench:*' }

/** The only message is due at once, so the run does not take its second. */
const brief = (cwd: string, ...args: string[]) =>
  commandHere(['bench', '--clients=6', '--channels=2', '--rate=1', '--duration=1', ...args], cwd)

/** Starts a long run in a process, and waits until it publishes. */
async function running() {
  const server = await open.server({ directives: HISTORY })
  const call = await callerAt(server)
  const { child, ended } = respcast(open, ['bench', '--clients=2', '--duration=1m', '--json'], {
    cwd: benchFolder(server),
  })
  const published = async (): Promise<void> => {
    const count = async (): Promise<number> =>
      Number(((await call('XPOSITION')) as string).split('-')[1])
    // The first message may be the probe.
    const next = (await count()) + 1
    await expect.poll(count, { timeout: 20_000, interval: 10 }).toBeGreaterThan(next)
  }
  const interrupt = async (): Promise<Result> => {
    child.kill('SIGINT')
    const { code, output } = await ended
    expect(code).toBe(130)
    return JSON.parse(output) as Result
  }
  await published()
  return { call, child, published, interrupt }
}

test('needs only the ports of a development server', async () => {
  const cwd = folderWith()
  const ports = [`--port=${await freePort()}`, `--http-port=${await freePort()}`]
  await respcast(open, [...ports, '--admin-port=0'], { cwd }).says('Ctrl-C')
  expect(await brief(cwd, ...ports)).toEqual({
    code: 0,
    output: expect.stringMatching(/3 received .*, 0 lost/),
    errors: expect.stringContaining('6 followers'),
  })
})

test('needs no arguments next to the files of init, with TLS and the public limits', async () => {
  const [cwd, certificates] = [folderWith(), await makeCertificates()]
  open.onEnd(() => certificates.remove())
  await commandHere(['init'], cwd)
  const lines = [
    `port ${await freePort()}\nhttp-port ${await freePort()}\nadmin-port 0`,
    `http-tls yes\ntls-cert-file ${certificates.server.cert}\ntls-key-file ${certificates.server.key}`,
    'trusted-proxies 127.0.0.1\nhistory bench:*',
  ]
  appendFileSync(join(cwd, 'respcast.conf'), lines.join('\n'))
  await respcast(open, ['respcast.conf'], { cwd }).says('ready to accept')
  expect(await brief(cwd)).toMatchObject({
    code: 0,
    errors: expect.stringMatching(/followers.*wss:/),
  })
  expect((await brief(cwd, '--prefix=x:')).errors).toContain(
    "ACL SETUSER backend '&x:bench:*' and ACL SETUSER browsers '&x:bench:*'",
  )
})

test.each<[Directives, string, string]>([
  [{ 'ws-max-connections-per-ip': '4' }, '--json', 'CONFIG SET ws-max-connections-per-ip 0'],
  [
    { 'ws-max-connections-per-user': '4' },
    '--token-file=token',
    'CONFIG SET ws-max-connections-per-user 0',
  ],
  [{ maxclients: '4' }, '--json', 'maxclients'],
  [{ 'ws-path': '/other' }, '--json', 'ws-path'],
  [{ 'jwt-audience': 'other' }, '--json', "this server's configuration file"],
  [{ requirepass: 'secret' }, '--json', '--password-file'],
  [{}, '--mode=follow', 'add "history bench:*"'],
])('names the remedy for %o with %s', async (directives, flag, remedy) => {
  const server = await open.server({ directives })
  const cwd = benchFolder(server)
  writeFileSync(join(cwd, 'token'), await server.mint('42', { subscribe: ['bench:*'] }))
  const { code, output, errors } = await brief(cwd, flag)
  expect([code, output + errors]).toEqual([1, expect.stringContaining(remedy)])
})

test.each([
  ['default', '-publish'],
  ['default', '-xtrim'],
  ['default', 'resetchannels'],
  ['browsers', 'resetchannels'],
  ['browsers', '-@stream'],
])('the remedy for %s with %s works', async (user, rule) => {
  const server = await open.server({ directives: HISTORY })
  const call = await callerAt(server)
  await call('ACL', 'SETUSER', 'browsers', 'on', '&bench:*', '+@all')
  await call('CONFIG', 'SET', 'jwt-ceiling', 'browsers')
  await call('ACL', 'SETUSER', user, rule)
  const cwd = benchFolder(server, 'jwt-ceiling browsers', 'history bench:*')
  const [, remedy = ''] = /run: (.*)/.exec((await brief(cwd)).errors) ?? []
  for (const command of remedy.replaceAll("'", '').split(' and '))
    expect(await call(...command.split(' '))).toBe('OK')
  const { code, errors } = await brief(cwd)
  expect(code, errors).toBe(0)
})

test('waits out the connection rate limit, and names it', async () => {
  const server = await open.server({ directives: { 'http-connection-rate-per-ip': '1' } })
  expect(await brief(benchFolder(server))).toMatchObject({
    code: 0,
    output: expect.stringContaining('http-connection-rate-per-ip'),
  })
})

test("names the generator's open-file limit", async () => {
  const cwd = benchFolder(await open.server())
  const { errors } = await respcast(open, ['bench', '--clients=200'], { cwd, openFiles: 128 }).ended
  expect(errors).toContain('Raise ulimit -n')
})

test('counts the losses of disconnected clients, and erases its history after Ctrl-C', async () => {
  const { call, published, interrupt } = await running()
  const list = (await call('CLIENT', 'LIST')) as string
  for (const [, id = ''] of list.matchAll(/^id=(\d+) .*user=jwt:/gm))
    await call('CLIENT', 'KILL', 'ID', id)
  await published()
  const result = await interrupt()
  expect(result).toMatchObject({ ok: false, disconnects: 2, publishes: { rejected: 0 } })
  expect(result.deliveries.lost).toBeGreaterThan(0)
  expect(await call('XSCAN', '0')).toEqual(['0', [], 0])
})

test('reports a stalled generator as the bottleneck, without losses', async () => {
  const { child, published, interrupt } = await running()
  child.kill('SIGSTOP')
  await sleep(1_000)
  child.kill('SIGCONT')
  await published()
  expect(await interrupt()).toMatchObject({ ok: true, generator: { isBottleneck: true } })
})
