import { describe, expect, test } from 'vitest'
import { runOperation } from '../../../../server/net/api/run.ts'
import { createBackend } from '../../../../server/backend/index.ts'
import { OPERATION_NAMES, operationOf } from '../../../../shared/operations/table.ts'

const REVOKING = OPERATION_NAMES.filter((name) =>
  operationOf(name).commands.some((command) => command.startsWith('token|revoke')),
)

const NOW_MS = 1_798_261_200_000
const SUCCESS = ['missing', [], 'durable', 1, 'sessions', 0, 'before', NOW_MS, 'time', NOW_MS]

const ERROR_REPLIES = [
  'ERR syntax error',
  'ERR internal error',
  'NOPERM denied',
  'TRYAGAIN later',
  'NOREPLICAS durable, 1 of 2',
  'MISCONF the disk failed',
]

test('the operations that take access away are all tested', () => {
  expect(REVOKING).toEqual(
    expect.arrayContaining(
      'recheck recheckChannel signOut ban removeMember mute closeChannel'.split(' '),
    ),
  )
})

describe.each(REVOKING)('a failed %s', (name) => {
  const { example, exampleResult, input } = operationOf(name)

  test.each(ERROR_REPLIES)('sends no further command after %s', async (message) => {
    /** Only one command fails, so any other form of it would succeed. */
    async function run(given: object, failsAt: number) {
      const sent: unknown[] = []
      const send = async (command: unknown) =>
        sent.push(command) === failsAt ? { type: 'error', message } : SUCCESS
      const code = await runOperation(name, given, { send }).then(
        () => undefined,
        (error) => error.code,
      )
      return { sent, code }
    }
    const cutoffs = input.properties.live ? [{ beforeMs: NOW_MS, live: true }] : []
    for (const options of [{}, ...cutoffs]) {
      const given = { ...example, ...options }
      const whole = await run(given, Infinity)
      expect(whole.code).toBeUndefined()
      for (let at = 1; at <= whole.sent.length; at++) {
        const [code] = message.split(' ')
        expect(await run(given, at)).toEqual({ sent: whole.sent.slice(0, at), code })
      }
    }
  })

  /** Calls the backend library with two gateways. The first request gets `error`, and any other succeeds. */
  async function requestsAfter(status: number, error: object) {
    const requests: unknown[] = []
    const fetch = async (url: string, { body }: { body: string }) =>
      requests.push([new URL(url).pathname, body]) === 1
        ? Response.json({ error: { message: 'it failed', ...error } }, { status })
        : Response.json(exampleResult)
    const url = ['http://127.0.0.1:1', 'http://127.0.0.1:2']
    const [outcome] = await Promise.allSettled([
      createBackend({ url, password: 'secret', fetch })[name](example),
    ])
    return { requests, outcome }
  }

  test.each([
    { code: 'ERR' },
    { code: 'NOPERM' },
    ...Object.keys(input.properties).map((argument) => ({ code: 'BADREQUEST', argument })),
  ])('is reported by the backend library, and not sent again, after %j', async (error) => {
    const { requests, outcome } = await requestsAfter(400, { ...error, retry: false })
    expect(outcome).toMatchObject({ status: 'rejected', reason: error })
    expect(requests).toHaveLength(1)
  })

  test.each(['TRYAGAIN', 'NOREPLICAS', 'MISCONF'])(
    'is retried unchanged by the backend library after %s',
    async (code) => {
      const { requests, outcome } = await requestsAfter(503, { code, retry: true })
      expect(outcome.status).toBe('fulfilled')
      expect(requests).toEqual([requests[0], requests[0]])
    },
  )
})
