import { describe, expect, test } from 'vitest'
import { replaceParts } from '../../../support/core/replace-parts.ts'
import { opener } from '../../../support/wire/opened.ts'
import { freePort } from '../../../support/network/free-port.ts'
import { callerAt } from '../../../support/upstream/gateway-on.ts'
import { commandHere } from '../../../support/process.ts'
import { upstreamStatus } from '../../../support/upstream/upstream-state.ts'

const open = opener()

describe('/readyz', () => {
  test('is 503 with the reasons while the upstream is not ready, and 200 again once it is', async () => {
    const { core, adminPort } = await open.server()
    const upstream = (problems: readonly string[]): void => {
      replaceParts(core, { brokerStatus: upstreamStatus({ problems }) })
    }
    const ready = async (): Promise<unknown> => {
      const response = await fetch(`http://127.0.0.1:${adminPort}/readyz`)
      return [response.status, await response.json()]
    }
    upstream(['the upstream 127.0.0.1:6379 cannot be reached (ECONNREFUSED)', 'another "reason"'])
    expect(await ready()).toEqual([
      503,
      {
        status: 'not ready',
        problems: [
          'the upstream 127.0.0.1:6379 cannot be reached (ECONNREFUSED)',
          'another "reason"',
        ],
      },
    ])
    upstream([])
    expect(await ready()).toEqual([200, { status: 'ready', problems: [] }])
  })
})

describe('/healthz', () => {
  const exitCode = async ({ adminPort }, ...flags) =>
    (await commandHere(['healthcheck', ...flags, '--admin-port', `${adminPort}`])).code
  const statusAt = async (port) => (await fetch(`http://127.0.0.1:${port}/healthz`)).status
  const health = async (server) => [
    await statusAt(server.httpPort),
    await statusAt(server.adminPort),
    await exitCode(server, '--healthz'),
  ]

  test('fails before the first readiness', async () => {
    const server = await open.server({
      directives: { upstream: `redis://127.0.0.1:${await freePort()}` },
    })
    expect(await health(server)).toEqual([503, 503, 1])
  })

  test('fails while draining', async () => {
    const server = await open.server({ directives: { 'drain-grace-seconds': '60' } })
    const call = await callerAt(server)
    expect(await health(server)).toEqual([200, 200, 0])
    await call('RESPCAST', 'DRAIN')
    expect(await health(server)).toEqual([503, 503, 1])
  })

  test('passes in an outage that began before its first request', async () => {
    const server = await open.server()
    replaceParts(server.core, { brokerStatus: upstreamStatus({ problems: ['down'] }) })
    expect([await health(server), await exitCode(server)]).toEqual([[200, 200, 0], 1])
  })

  test('yields to a directive, and healthcheck then asks /readyz', async () => {
    const server = await open.server({ directives: { 'ws-path': '/healthz' } })
    expect(await health(server)).toEqual([426, 426, 0])
  })
})
