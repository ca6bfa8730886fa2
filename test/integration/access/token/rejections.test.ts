import { expect, test } from 'vitest'
import { ask } from '../../../support/wire/ask.ts'
import { opener } from '../../../support/wire/opened.ts'

const open = opener()

test('HTTP names the limit that a token exceeds, and when a logged-out user can return', async () => {
  const server = await open.server({ directives: { 'jwt-leeway': '60' } })
  const request = async (method: string, path: string, token: string) => {
    const response = await fetch(server.url + path, {
      method,
      headers: { authorization: `Bearer ${token}` },
    })
    return [response.status, await response.json(), response.headers.get('retry-after')]
  }
  const rejection = (message: string) => ({ error: { code: 'WRONGPASS', message } })
  const wide = await server.mint('1', { channels: Array.from({ length: 257 }, (_, at) => `${at}`) })
  const loggedOut = await server.mint('2', { channels: ['a'] })
  await ask(await open.tcp(server), 'TOKEN', 'REVOKE', 'SUB', '2')
  for (const [method, path] of [
    ['POST', '/publish/a'],
    ['GET', '/events?channel=a'],
  ] as const) {
    expect(await request(method, path, wide)).toEqual([
      401,
      rejection('invalid token: too many entries in channels: the maximum is 256'),
      null,
    ])
    expect(await request(method, path, loggedOut)).toEqual([
      401,
      rejection('token revoked'),
      expect.stringMatching(/^[1-9]\d?$/),
    ])
  }
})

test('a WebSocket whose token exceeds ws-max-payload is told the token limit', async () => {
  const client = await open.webSocket(
    await open.server({ directives: { 'ws-max-payload': '9kb' } }),
  )
  client.command('AUTH', 'jwt', 'x'.repeat(10_000))
  expect(await client.closed).toEqual({
    code: 1009,
    reason: 'log in first, with a token of at most 32768 bytes',
  })
})
