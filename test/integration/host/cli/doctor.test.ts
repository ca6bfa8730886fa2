import type { IncomingMessage } from 'node:http'
import { expect, test } from 'vitest'
import { systemClock } from '../../../../server/foundation/base/clock.ts'
import { backendUser, commandWith, envOf, type Env } from '../../../support/programs/command-env.ts'
import { folderWith } from '../../../support/folder.ts'
import { freePort } from '../../../support/network/free-port.ts'
import { opener } from '../../../support/wire/opened.ts'
import { respcast } from '../../../support/process.ts'
import { rewritingProxy } from '../../../support/network/rewriting-proxy.ts'
import type { Directives } from '../../../support/core/settings.ts'

const open = opener()
const CLIENT = '198.51.100.7'
const FORWARDED = 'x-forwarded-for'
const WRONG_SECRET = { RESPCAST_JWT_SECRET: 'w'.repeat(32) }

/** The differences from a healthy deployment behind a proxy. */
interface Setup {
  readonly args?: string
  readonly env?: Env
  readonly directives?: Directives
  readonly backend?: string[]
  readonly skewMs?: number
  readonly proxy?: (request: IncomingMessage) => unknown
}

async function deploy({ env, directives, backend = [], skewMs = 0, proxy }: Setup): Promise<Env> {
  const { httpPort } = await open.server({
    clock: { ...systemClock, wallMs: () => Date.now() + skewMs },
    directives: {
      'http-api': 'yes',
      'jwt-ceiling': 'browsers',
      'trusted-proxies': '127.0.0.1',
      'ws-allowed-origins': 'https://*.app.example',
      history: 'room:*',
      presence: 'room:*',
      user: [backendUser(...backend), ['browsers', 'on', '&room:*', '&bench:*', '+@pubsub']],
      ...directives,
    },
  })
  const url = await rewritingProxy((request) => {
    request.headers[FORWARDED] = [request.headers[FORWARDED] ?? [], CLIENT].flat().join(', ')
    proxy?.(request)
    return httpPort
  })
  const RESPCAST_ORIGINS = 'https://WWW.app.example/, https://*.app.example'
  return { ...envOf({ url }), RESPCAST_ORIGINS, ...env }
}

async function doctor(setup: Setup) {
  const env = await deploy(setup)
  const { code, output, errors } = await commandWith(env, `doctor ${setup.args ?? 'room:7'}`)
  for (const secret of [env['RESPCAST_PASSWORD'], env['RESPCAST_JWT_SECRET'], 'eyJ'].filter(
    Boolean,
  ))
    expect(output + errors).not.toContain(secret)
  const named = (status: string) =>
    output.match(new RegExp(`(?<=^${status} +)\\S+`, 'gm'))?.join(' ') ?? ''
  return { code, output, failed: named('FAILED'), skipped: named('skipped') }
}

test('a healthy deployment passes every check, and the channel gets no message or member', async () => {
  const env = await deploy({ directives: { 'ws-path': '/live' } })
  const { code, output } = await respcast(open, ['doctor', 'room:7', '--json'], { env }).ended
  const names =
    'ready login upstream clock address spoofing websocket origin origin token round-trip channel history presence'
  expect(JSON.parse(output)).toMatchObject({
    ok: true,
    checks: names.split(' ').map((name) => ({ name, status: 'ok' })),
  })
  expect(code).toBe(0)
  expect(output).toContain(CLIENT)
  expect((await commandWith(env, 'history room:7')).output).toBe('No messages.\n')
  expect((await commandWith(env, 'members room:7')).output).toBe('room:7 has 0 members.\n')
})

test.each<[string, Setup, string, RegExp]>([
  ['a wrong password', { env: { RESPCAST_PASSWORD: 'mistyped' } }, 'login', /RESPCAST_PASSWORD/],
  [
    'too many hops',
    { directives: { 'trusted-proxy-hops': '2' } },
    'spoofing',
    /lower trusted-proxy-hops/,
  ],
  [
    'a header that the proxy passes on',
    { directives: { 'client-ip-header': 'X-Real-IP' } },
    'spoofing',
    /forged X-Real-IP/,
  ],
  [
    'a placeholder among its own secrets',
    { env: { RESPCAST_PASSWORD: '${RESPCAST_PASSWORD}', RESPCAST_HOOK_SECRET: 'changeme' } },
    'secrets secrets login',
    /RESPCAST_PASSWORD is a placeholder.*RESPCAST_HOOK_SECRET is a placeholder/s,
  ],
  [
    'the one origin of a pasted list that no wildcard allows',
    {
      directives: { 'ws-allowed-origins': 'https://shop-*-acme.host.test' },
      env: { RESPCAST_ORIGINS: '["https://shop-*-acme.host.test", "https://b.host.test"]' },
    },
    'origin',
    /Add https:..b.host.test/,
  ],
  [
    "a placeholder among the server's secrets",
    { directives: { requirepass: 'changeme' } },
    'secrets',
    /requirepass .* is a placeholder/,
  ],
  ['a disabled API', { directives: { 'http-api': 'no' } }, 'login', /http-api yes/],
  ['a wrong secret', { env: WRONG_SECRET }, 'token', /signature.*\n.*RESPCAST_JWT_SECRET/],
  [
    'a wrong secret without explain',
    { env: WRONG_SECRET, backend: ['-token'] },
    'token',
    /RESPCAST_JWT_SECRET/,
  ],
  ['a wrong audience', { env: { RESPCAST_JWT_AUDIENCE: 'other' } }, 'token', /audience mismatch/],
  ['another origin', { args: '--origin https://b.example' }, 'origin', /Add https:..b.example/],
  [
    'a proxy that drops Upgrade',
    { proxy: ({ headers }) => delete headers.upgrade },
    'websocket',
    /drops the Upgrade/,
  ],
  [
    'a proxy that drops subprotocols',
    { proxy: ({ headers }) => delete headers['sec-websocket-protocol'] },
    'websocket',
    /Sec-WebSocket-Protocol/,
  ],
  [
    'an untrusted proxy',
    { directives: { 'trusted-proxies': '10.0.0.1' } },
    'address',
    /Add 127.0.0.1 .* trusted-proxies/,
  ],
  [
    'an untrusted second proxy',
    { proxy: ({ headers }) => (headers[FORWARDED] = `${CLIENT}, 10.0.0.1`) },
    'address',
    /Add 10.0.0.1 .* trusted-proxy-hops 2/,
  ],
  [
    'a forgeable address',
    { directives: { 'trusted-proxies': '0.0.0.0/0' } },
    'spoofing',
    /narrow trusted-proxies/,
  ],
  ['a fast server clock', { skewMs: 120_000 }, 'clock', /behind the server.*\n.*NTP/],
  [
    'a slow server clock',
    { skewMs: -120_000 },
    'clock token',
    /ahead of.*in the future.*synchronize/s,
  ],
  ['a channel outside the ceiling', { args: 'org:1' }, 'channel', /ACL SETUSER browsers .*&org:/],
  [
    'that channel without explain',
    { args: 'org:1', backend: ['-token'] },
    'channel',
    /jwt-ceiling/,
  ],
])('names %s', async (_mistake, setup, failed, remedy) => {
  expect(await doctor(setup)).toMatchObject({
    code: 1,
    failed,
    output: expect.stringMatching(remedy),
  })
})

test.each<[string, Setup, string]>([
  [
    'a password',
    { env: { RESPCAST_PASSWORD: '' } },
    'login upstream clock address spoofing round-trip history presence',
  ],
  ['a secret', { env: { RESPCAST_JWT_SECRET: '' } }, 'token round-trip channel'],
  ['an origin', { env: { RESPCAST_ORIGINS: '' } }, 'origin'],
  ['rules for the channel', { args: 'bench:1' }, 'history presence'],
  ['permissions', { backend: ['-@all'] }, 'upstream round-trip history presence'],
  [
    "the server's facts",
    { proxy: (request) => (request.url = request.url?.replace('doctor', 'other')) },
    'upstream clock address spoofing',
  ],
])('skips the checks that need %s', async (_missing, setup, skipped) => {
  const outcome = await doctor(setup)
  expect(outcome).toMatchObject({
    code: 0,
    skipped: expect.stringMatching(`^(ready )?${skipped}$`),
  })
})

test('warns of a rate of revocations that will fill their quota', async () => {
  const env = await deploy({ directives: { 'jwt-max-lifetime': '100000000' } })
  const doctorSays = async () => (await commandWith(env, 'doctor')).output
  expect(await doctorSays()).not.toContain('quota')
  for (const user of ['a', 'b']) await commandWith(env, `sign-out ${user}`)
  expect(await doctorSays()).toMatch(/warning +revocations.*quota[^]*jwt-max-lifetime.*100000000 s/)
})

test('--trace fails without a login', async () => {
  const outcome = await doctor({ args: '--trace 7', env: { RESPCAST_PASSWORD: '' } })
  expect(outcome).toMatchObject({ code: 1, failed: 'broadcast' })
})

test('needs a server that answers at a URL', async () => {
  expect(await commandWith({ RESPCAST_URL: '' }, 'doctor')).toMatchObject({ code: 2 })
  expect(await commandWith({}, `doctor --url http://127.0.0.1:${await freePort()}`)).toMatchObject({
    code: 1,
    output: expect.stringMatching(/ECONNREFUSED.*0 passed/s),
  })
})

test("a user without INFO learns nothing of the server's secrets", async () => {
  const setup = { directives: { requirepass: 'changeme' }, backend: ['-info'] }
  expect(await doctor(setup)).toMatchObject({ code: 0, failed: '' })
})

test('the facts need a login', async () => {
  const { RESPCAST_URL: url } = await deploy({})
  expect((await fetch(`${url}/api/doctor`, { method: 'POST' })).status).toBe(401)
})

test('a configuration file named doctor starts a server as ./doctor', async () => {
  const cwd = folderWith({ doctor: `port ${await freePort()}\nhttp-port 0\nadmin-port 0` })
  const server = respcast(open, ['./doctor'], { cwd })
  await expect(server.says('ready to accept connections')).resolves.toBeUndefined()
})
