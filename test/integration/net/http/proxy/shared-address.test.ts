import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { fastify } from 'fastify'
import { describe, expect, test } from 'vitest'
import { respcast } from '../../../../../server/index.ts'
import { workingFolder } from '../../../../support/application/attached.ts'
import { folderWith } from '../../../../support/folder.ts'
import { freePort } from '../../../../support/network/free-port.ts'
import { opener } from '../../../../support/wire/opened.ts'

const open = opener()

const PAGE = { origin: 'https://app.example' }
const LOCAL = { origin: 'http://localhost:3000' }
const BASE = {
  'ws-max-connections-per-ip': '32',
  'ws-allowed-origins': `${PAGE.origin} ${LOCAL.origin}`,
}
const LISTED = { 'trusted-proxies': '127.0.0.1' }
const from = (address: string) => ({ ...PAGE, 'x-forwarded-for': address })

async function separate(directives) {
  const logFile = join(folderWith(), 'log')
  const server = await open.server({ logFile, directives })
  const warnings = async () => {
    server.core.log.info('end of test')
    await expect.poll(() => readFileSync(logFile, 'utf8')).toContain('end of test')
    return readFileSync(logFile, 'utf8').split('\n')
  }
  return { server, port: server.httpPort, path: '/ws', warnings }
}

async function attached(directives) {
  const { start, warnings } = workingFolder()
  const { server } = await start(directives)
  return { port: server.address().port, path: '/respcast/ws', warnings }
}

async function plugin(trustProxy: boolean) {
  const { warnings } = workingFolder()
  const app = fastify({ trustProxy })
  open.onEnd(() => app.close())
  await app.register(respcast, { directives: { ...BASE, port: 0 } })
  await app.listen({ port: 0, host: '127.0.0.1' })
  return { port: app.server.address().port, path: '/ws', warnings }
}

/** Opens WebSockets, and returns the warnings about their address. */
async function warningsAfter({ port, path, warnings }, count: number, headers = {}) {
  for (let i = 0; i < count; i++)
    expect(await open.upgrade(port, { path, headers })).toMatchObject({ status: 101 })
  return (await warnings()).filter((line) => line.includes('come from one address'))
}

describe.each([
  ['a separate server', separate],
  ['an attached server', attached],
])('%s', (_name, start) => {
  test.each([
    [{}, PAGE, 6, /X-Forwarded-For \$remote_addr;\), and add 127.0.0.1 to trusted-proxies/],
    [LISTED, {}, 6, /proxy_set_header X-Forwarded-For \$remote_addr;\)"/],
    [LISTED, from('unknown'), 6, /X-Forwarded-For \$remote_addr;\)"/],
    [{ 'trusted-proxy-hops': '1' }, PAGE, 6, /X-Forwarded-For \$remote_addr;\)"/],
    [{ 'trusted-proxy-hops': '2' }, PAGE, 6, /\$proxy_add_x_forwarded_for;\)"/],
    [{ 'client-ip-header': 'X-Real-IP' }, PAGE, 6, /X-Real-IP \$remote_addr;\)"/],
    [LISTED, from('192.0.2.1, 10.0.0.1'), 16, /"add 10.0.0.1 to trusted-proxies/],
    [{}, LOCAL, 16, /proxy_set_header/],
  ])(
    'with %j and the headers %j warns once within %i connections',
    async (trust, headers, count, fix) => {
      expect(await warningsAfter(await start({ ...BASE, ...trust }), count, headers)).toEqual([
        expect.stringMatching(fix),
      ])
    },
  )

  test.each([
    ["a developer's tabs", {}, LOCAL, 15],
    ['a local script', {}, {}, 15],
    ['an office behind a working proxy', LISTED, from('192.0.2.1'), 20],
    [
      'a working client-ip-header',
      { 'client-ip-header': 'x-real-ip' },
      { 'x-real-ip': '192.0.2.1' },
      20,
    ],
    ['an address without a limit', { 'ws-max-connections-per-ip': '0' }, PAGE, 20],
  ])('does not warn of %s', async (_who, directives, headers, count) => {
    expect(await warningsAfter(await start({ ...BASE, ...directives }), count, headers)).toEqual([])
  })
})

test.each([
  [true, PAGE, /proxy_set_header X-Forwarded-For/],
  [false, from('192.0.2.1'), /"add 127.0.0.1 .*trustProxy/],
])('the plugin with trustProxy %s and the headers %j warns', async (trustProxy, headers, fix) => {
  expect(await warningsAfter(await plugin(trustProxy), 6, headers)).toEqual([
    expect.stringMatching(fix),
  ])
})

test.each([
  ['/readyz', 0],
  ['/events?channel=a', 1],
])('requests for %s cause %i warnings', async (path, count) => {
  const host = await separate({ ...BASE, ...LISTED })
  const headers = { authorization: `Bearer ${await host.server.mint('42', { channels: ['a'] })}` }
  for (let i = 0; i < 6; i++) {
    const response = await fetch(host.server.url + path, { headers })
    open.onEnd(() => response.body?.cancel())
    expect(response.status).toBe(200)
  }
  expect(await warningsAfter(host, 0)).toHaveLength(count)
})

test.each([
  ['guests', { claims: { respcast_status: { guest: 'secret' } } }, 1],
  ['signed-in users', {}, 0],
])('under the default limit, only guests cause a warning: %s', async (_, more, count) => {
  const host = await separate({ ...LISTED, 'http-port': `${await freePort()}` })
  for (let i = 0; i < 20; i++) {
    const token = await host.server.mint(`${i}`, { channels: ['a'] }, more)
    await (await open.webSocket(host.server, { token })).takeAccepted(`jwt:${i}`)
  }
  expect(await warningsAfter(host, 0)).toHaveLength(count)
})
