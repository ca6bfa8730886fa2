import { afterEach, expect, test, vi } from 'vitest'
import { fetchToken } from '../../../../../web/client/connection/token-route.ts'
import { tokenOf } from '../../../../support/client/session-bed.ts'

const token = tokenOf('ann')
const { signal } = new AbortController()

afterEach(() => vi.unstubAllGlobals())

function answer(body: string, status = 200, redirected = false): Promise<string> {
  const response = Object.defineProperty(new Response(body, { status }), 'redirected', {
    value: redirected,
  })
  vi.stubGlobal('fetch', vi.fn<typeof fetch>().mockResolvedValue(response))
  return fetchToken('/token', signal)
}

test.each([token + '\n', JSON.stringify(token), JSON.stringify({ token })])(
  'takes the token from %j',
  async (body) => {
    expect(await answer(body)).toBe(token)
    expect(fetch).toHaveBeenCalledWith('/token', {
      method: 'POST',
      credentials: 'include',
      cache: 'no-store',
      signal,
    })
  },
)

test('follows a redirect that leads to a token', async () => {
  expect(await answer(token, 200, true)).toBe(token)
})

test.each([
  [401, '', false, 'signed-out', '401'],
  [403, token, false, 'forbidden', '403'],
  [200, '<html>', true, 'signed-out', 'redirected'],
  [405, '', true, 'signed-out', 'redirected'],
  [503, '<html>', true, 'temporary', '503'],
  [429, '', false, 'temporary', '429'],
  [405, '', false, 'setup', 'accepts POST'],
  [200, '<html>', false, 'setup', 'an HTML page'],
  [200, '[object Promise]', false, 'setup', 'no token'],
  [200, '{"token":{}}', false, 'setup', 'no token'],
  [200, 'null', false, 'setup', 'no token'],
])('%i %j (redirected: %s) is %s', async (status, body, redirected, outcome, text) => {
  await expect(answer(body, status, redirected)).rejects.toMatchObject({
    outcome,
    message: expect.stringContaining(text),
  })
})

test.each([
  ['https://api.test/token', undefined, true],
  ['//app.test:8443/token', 'include', true],
  ['https://api.test/token', 'omit', false],
  ['https://api.test/token', 'same-origin', false],
  ['https://app.test/token', undefined, false],
  ['/token', undefined, false],
  ['https://', undefined, false],
] as const)(
  'a network error at %s with the credentials %s suggests tokenCredentials: %s',
  async (route, tokenCredentials, isSuggested) => {
    vi.stubGlobal('location', new URL('https://app.test/page'))
    vi.stubGlobal('fetch', vi.fn<typeof fetch>().mockRejectedValue(new TypeError('Failed')))
    const error = await fetchToken(route, signal, undefined, { tokenCredentials }).catch((e) => e)
    expect(vi.mocked(fetch).mock.calls[0]?.[1]?.credentials).toBe(tokenCredentials ?? 'include')
    expect(error.outcome).toBe('temporary')
    expect(error.message.includes('tokenCredentials')).toBe(isSuggested)
  },
)

test('a network error is temporary', async () => {
  vi.stubGlobal('fetch', () => Promise.reject(new TypeError('Failed to fetch')))
  await expect(fetchToken('/token', signal)).rejects.toMatchObject({ outcome: 'temporary' })
})
