import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { describe, expect, test } from 'vitest'
import { systemClock } from '../../../../../server/foundation/base/clock.ts'
import { folderWith } from '../../../../support/folder.ts'
import { opener } from '../../../../support/wire/opened.ts'

const open = opener()

/** No rate recovers. */
const FROZEN = { ...systemClock, monotonicMs: () => 1_000 }

describe.each([
  [
    { 'trusted-proxy-hops': '1' },
    (forged, real) => ({ 'x-forwarded-for': `${forged}, ${real}`, 'x-real-ip': forged }),
  ],
  [
    { 'trusted-proxy-hops': '2' },
    (forged, real) => ({ 'x-forwarded-for': `${forged},${real}, 10.0.0.1` }),
  ],
  [
    { 'client-ip-header': 'Fly-Client-IP' },
    (forged, real) => ({ 'x-forwarded-for': forged, 'fly-client-ip': `${forged}, ${real}` }),
  ],
])('with %j', (trust, headersOf) => {
  const upgrade = async (server, headers) =>
    (await open.upgrade(server.httpPort, { headers })).status
  const publish = async (server, headers) =>
    (await fetch(`${server.url}/publish/a`, { method: 'POST', headers })).status

  test.each([
    ['ws-max-connections-per-ip', upgrade],
    ['http-connection-rate-per-ip', upgrade],
    ['http-publish-rate-per-ip', publish],
  ])('a forged address does not evade %s, and another client is served', async (limit, request) => {
    const server = await open.server({ directives: { ...trust, [limit]: '1' }, clock: FROZEN })
    const authorization = `Bearer ${await server.mint('42', { channels: ['a'] })}`
    const statuses = []
    for (const forged of [
      '192.0.2.1',
      '192.0.2.2',
      '192.0.2.3',
      '192.0.2.4',
      '127.0.0.1',
      'unknown',
      ',,',
      '203.0.113.8',
    ])
      statuses.push(await request(server, { ...headersOf(forged, '203.0.113.7'), authorization }))
    expect(statuses.slice(3)).toEqual([429, 429, 429, 429, 429])
    expect(
      await request(server, { ...headersOf('203.0.113.7', '203.0.113.8'), authorization }),
    ).toBeLessThan(300)
  })
})

test.each([{}, { 'trusted-proxies': '10.0.0.0/8', 'client-ip-header': 'x-real-ip' }])(
  'with %j, an untrusted proxy and the limit that it reaches are logged',
  async (trust) => {
    const logFile = join(folderWith(), 'log')
    const server = await open.server({
      logFile,
      directives: { ...trust, 'ws-max-connections-per-ip': '1' },
    })
    for (const [ip, status] of [
      ['192.0.2.1', 101],
      ['192.0.2.2', 429],
    ]) {
      expect(
        await open.upgrade(server.httpPort, {
          headers: { 'x-forwarded-for': ip, 'x-real-ip': ip },
        }),
      ).toMatchObject({ status })
    }
    await expect
      .poll(() => readFileSync(logFile, 'utf8').match(/"warn".*/g))
      .toEqual([
        expect.stringContaining('X-Forwarded-For is ignored'),
        expect.stringContaining('ws-max-connections-per-ip'),
      ])
  },
)
