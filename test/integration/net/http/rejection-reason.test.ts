import { describe, expect, test } from 'vitest'
import { LineConnection } from '../../../support/wire/line-connection.ts'
import { opener } from '../../../support/wire/opened.ts'
import { userOf } from '../../../support/wire/presence-user.ts'

const open = opener()

const origin = 'https://app.test'

async function bed() {
  const server = await open.server({
    directives: {
      presence: 'room:*',
      history: 'room:*',
      'ws-allowed-origins': origin,
      'ws-max-subscriptions': '2',
      'ws-max-patterns': '1',
    },
  })
  return { server, ann: await userOf(server.httpPort, 'ann') }
}

describe('Respcast-Reason', () => {
  test.each([
    ['GET', '/events?channel=news'],
    ['GET', '/history/room:1'],
    ['POST', '/publish/news'],
    ['POST', '/presence/room:1'],
  ])('is revoked for %s %s with a revoked token, and a page may read it', async (method, path) => {
    const { server, ann } = await bed()
    await (await LineConnection.open(server.port)).ask('TOKEN', 'REVOKE', 'SUB', 'ann')
    expect(await ann.http.send(path, { method, headers: { origin } })).toMatchObject({
      status: 401,
      json: { error: { code: 'WRONGPASS', message: 'token revoked' } },
      headers: {
        'respcast-reason': 'revoked',
        'www-authenticate': 'Bearer',
        'access-control-expose-headers': expect.stringContaining('respcast-reason') as string,
      },
    })
  })

  test.each([
    ['channel=room:1&channel=room:2&channel=room:3', '2 subscriptions'],
    ['follow=room:1&follow=room:2&follow=room:3', '2 subscriptions'],
    ['presence=room:1&presence=room:2&presence-count=room:3', '2 subscriptions'],
    ['pattern=room:*&pattern=news', '1 patterns'],
  ])('is too-many-names for %s', async (query, limit) => {
    const { ann } = await bed()
    expect(await ann.http.send(`/events?${query}`)).toMatchObject({
      status: 400,
      json: { error: { code: 'ERR', message: `at most ${limit} are allowed on this connection` } },
      headers: { 'respcast-reason': 'too-many-names' },
    })
  })

  test('is absent from other rejections with the same status and code', async () => {
    const { ann } = await bed()
    const answers = [
      await ann.http.send('/events?channel=news', { headers: { authorization: 'Bearer a.b.c' } }),
      await ann.http.send(`/events?channel=room:${'x'.repeat(300)}`),
    ]
    expect(answers).toMatchObject([
      { status: 401, json: { error: { code: 'WRONGPASS' } } },
      { status: 400, json: { error: { code: 'ERR' } } },
    ])
    for (const { headers } of answers) expect(headers).not.toHaveProperty('respcast-reason')
  })
})
