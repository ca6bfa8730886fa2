import { Webhook } from 'standardwebhooks'
import { expect, test, vi } from 'vitest'
import { kindOf, StatusError } from '../../../server/hook/call-error.ts'
import { verdictOf } from '../../../server/hook/verdict.ts'
import { createBackend, type HookFunction } from '../../../server/backend/index.ts'

const secretOf = (byte: number) => `whsec_${Buffer.alloc(32, byte).toString('base64')}`
const BODY = JSON.stringify({
  channel: 'a',
  b64payload: '/w==',
  user: 'jwt:42',
  sub: '42',
  issuer: 'i',
  info: null,
})
const { hook } = createBackend({ hookSecret: `${secretOf(1)}\r\n${secretOf(2)}\r\n` })

function signed({ keys = [1], ageSeconds = 0, body = BODY } = {}): Request {
  const seconds = Math.floor(Date.now() / 1000) - ageSeconds
  const signatures = keys.map((key) =>
    new Webhook(secretOf(key)).sign('id', new Date(seconds * 1000), BODY),
  )
  const headers = {
    'webhook-id': 'id',
    'webhook-timestamp': `${seconds}`,
    'webhook-signature': signatures.join(' '),
  }
  return new Request('http://127.0.0.1/', { method: 'POST', headers, body })
}

test.each([
  [{ keys: [3, 2] }, 200],
  [{ keys: [3] }, 401],
  [{ keys: [] }, 401],
  [{ ageSeconds: 600 }, 401],
  [{ ageSeconds: -600 }, 401],
  [{ body: `${BODY} ` }, 401],
  [{ body: BODY + BODY }, 413],
])('a request with %j gets %d', async (options, status) => {
  const decide = vi.fn<HookFunction>()
  expect((await hook(decide, { maxBodyBytes: BODY.length + 1 })(signed(options))).status).toBe(
    status,
  )
  const message = { payload: '\ufffd', b64payload: '/w==', subject: '42', info: undefined }
  expect(decide.mock.calls).toMatchObject(status === 200 ? [[message]] : [])
})

test.each([undefined, '', ' ', 'whsec_', 'whsec_AAAAA'])(
  'the secret %j accepts nothing',
  async (hookSecret) => {
    const errors: unknown[] = []
    const handler = createBackend({ env: {}, hookSecret }).hook(() => {}, {
      onError: (error) => errors.push(error),
    })
    expect([(await handler(signed())).status, errors]).toMatchObject([503, [{ code: 'CONFIG' }]])
  },
)

const throws = (thrown: unknown) => () => Promise.reject(thrown)

test.each<() => unknown>([
  ...[
    undefined,
    null,
    { payload: '' },
    { payload: new Uint8Array(0) },
    { payload: Uint8Array.of(255) },
    { drop: true },
    { reject: '' },
    { rejekt: 'x' },
    { reject: () => {} },
    new Error('returned'),
  ].map((answer) => () => answer),
  ...[
    new Error('private'),
    new SyntaxError('private'),
    { statusCode: 503 },
    { statusCode: 400 },
    { code: '22021' },
    new TypeError('private', { cause: { code: 'ECONNREFUSED' } }),
  ].map(throws),
])('the server treats outcome %# as it does for onPublish', async (decide) => {
  const expected = await Promise.resolve(decide())
    .then(verdictOf)
    .catch((error: unknown) => kindOf(error, true))
  const response = await hook(decide as HookFunction, { onError: throws('a broken logger') })(
    signed(),
  )
  const json: unknown = await response.json()
  expect(response.ok ? verdictOf(json) : new StatusError(response.status, json).kind).toEqual(
    expected,
  )
  expect(JSON.stringify(json)).not.toContain('private')
})
