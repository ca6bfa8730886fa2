import { expect, test } from 'vitest'
import { connect } from '../../../../web/client/index.ts'
import type { Denial } from '../../../../web/client/index.ts'
import { ENVIRONMENT } from '../../../support/client/browser-client.ts'
import { TEST_AUDIENCE, TEST_ISSUER, TEST_SECRET } from '../../../support/server.ts'
import { compact, hmac } from '../../../support/token/tokens.ts'
import { opener } from '../../../support/wire/opened.ts'

const open = opener()

test('an invalid name from a route in another language denies only its own channel', async () => {
  const server = await open.server({})
  const names = ['room:General chat', 'room:1']
  const iat = Math.floor(Date.now() / 1000)
  const claims = { iss: TEST_ISSUER, aud: TEST_AUDIENCE, sub: '42', iat, exp: iat + 900 }
  const respcast = { subscribe: names, presence: names, literal: true }
  const token = compact({ alg: 'HS256' }, { ...claims, respcast }, hmac(TEST_SECRET))
  const client = connect(server.url, { authorize: () => token }, ENVIRONMENT)
  open.onEnd(() => client.close())
  const denials: Denial[] = []
  client.on('denied', (denial) => denials.push(denial))

  const subscriptions = names.map((name) => client.subscribe(name, () => undefined))

  await expect.poll(() => subscriptions.map(({ status }) => status)).toEqual(['denied', 'live'])
  expect(denials[0]?.message).toContain('omitted: "room:General chat"')
  // A reason is a moderator's text, which pages show to their users.
  expect(denials[0]?.reason).toBeUndefined()
})
