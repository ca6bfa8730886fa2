import { jwtVerify } from 'jose'
import { expect, test } from 'vitest'
import { createBackend } from '../../../server/backend/index.ts'
import { IssueClock } from '../../../server/backend/issue-clock.ts'

const secret = 's'.repeat(32)

test.each([1_800_000_000_000, 2_150_000_000_000])(
  'with the clock frozen at %d, each token is between the cutoffs around it',
  (nowMs) => {
    const clock = new IssueClock(() => nowMs)
    for (let round = 0; round < 500; round++) {
      const beforeMs = clock.cutoffMs()
      const readMs = Math.floor((clock.issueMs() / 1000) * 1000)
      expect([readMs > beforeMs, readMs <= clock.cutoffMs()]).toEqual([true, true])
    }
  },
)

test('issue times do not drift, and follow a clock that is set back', () => {
  let nowMs = 1_800_000_000_000
  const clock = new IssueClock(() => nowMs)
  expect([clock.issueMs(), clock.issueMs(), clock.cutoffMs()]).toEqual([nowMs, nowMs, nowMs])
  nowMs -= 60_000
  expect(clock.issueMs()).toBe(nowMs)
})

test.each(['HS256', 'HS384', 'HS512'] as const)(
  'another library verifies %s',
  async (algorithm) => {
    const { token } = createBackend({ env: {}, jwt: { secret: `${secret}\r\n`, algorithm } })
    const { payload } = await jwtVerify(
      await token('zoë', { channels: ['a'] }),
      Buffer.from(secret),
      { algorithms: [algorithm] },
    )
    expect(payload).toMatchObject({
      iss: 'respcast',
      aud: 'respcast',
      sub: 'zoë',
      respcast: { channels: ['a'] },
    })
  },
)

test.each([
  [2 ** 53, {}, 'user'],
  ['jwt:ann', {}, 'prefix'],
  ['a b', {}, 'whitespace'],
  ['42', () => {}, 'grants'],
  ['42', Promise.resolve({}), 'grants'],
  ['42', { sub: 'admin' }, 'sub'],
  ['42', { channel: 'a' }, "'channel'"],
])('token(%j, %j) is rejected', async (user, grants, text) => {
  await expect(
    createBackend({ jwt: { secret } }).token(user as never, grants as never),
  ).rejects.toMatchObject({ code: 'BADREQUEST', message: expect.stringContaining(text) })
})
