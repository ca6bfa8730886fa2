import { describe, expect, test } from 'vitest'
import { replaceParts } from '../../support/replace-parts.ts'
import { opener } from '../../support/opened.ts'
import { upstreamStatus } from '../../support/upstream-state.ts'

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
