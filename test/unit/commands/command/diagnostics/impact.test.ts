import { expect, test } from 'vitest'
import { replyOf } from '../../../../support/core/core-replies.ts'
import { TestCore } from '../../../../support/core/test-core.ts'
import { tokenFor } from '../../../../support/token/tokens.ts'
import { plain } from '../../../../support/wire/ask.ts'

/** Sessions of two roles under a ceiling, and connections of a password user. */
async function populated(directives) {
  const core = new TestCore({ 'jwt-ceiling': 'browsers', ...directives })
  core.setUser('browsers', 'on allchannels +@all')
  core.setUser('jwt:ann', 'on allchannels +@all')
  core.setUser('role:a', '+subscribe &news &room:* &user:{sub}')
  core.setUser('role:b', '+subscribe &news')
  core.setUser('job', 'on >word allchannels +@all')
  for (const [sub, roles, channel] of [
    ['ann', ['a'], 'news'],
    ['bob', ['a', 'b'], 'news'],
    ['cem', ['a'], 'room:1'],
    ['dee', ['a'], 'user:dee'],
    ['eve', ['b'], 'news'],
  ]) {
    const session = core.connect({ transport: 'websocket', token: tokenFor({ roles }, { sub }) })
    await session.settled()
    expect(session.send('SUBSCRIBE', channel)).toContain(channel)
  }
  for (const channel of ['news', 'room:1']) {
    const job = core.connect()
    await job.sendAndWait('AUTH', 'job', 'word')
    job.send('SUBSCRIBE', channel)
  }
  return core
}

const subscribed = (core) => [...core.clients.all()].filter((each) => each.subscriptions.any)

test.each([
  ['role:a resetchannels &room:* &user:{sub}', { kept: 3, closed: 1 }],
  ['role:a resetchannels &news', { kept: 2, closed: 2 }],
  ['role:a &more', { kept: 4, closed: 0 }],
  ['role:a', { kept: 1, closed: 3 }],
  ['browsers resetchannels &news', { kept: 3, closed: 2 }],
  ['browsers', { kept: 0, closed: 5 }],
  ['jwt:ann', { kept: 0, closed: 1 }],
  ['jwt:bob resetchannels', { kept: 0, closed: 1 }],
  ['job resetchannels &news', { kept: 1, closed: 1 }],
  ['job off', { kept: 2, closed: 0 }],
  ['job', { kept: 0, closed: 2 }],
  ['missing', { kept: 0, closed: 0 }],
])('RESPCAST IMPACT %s changes nothing, and predicts the edit', async (line, counts) => {
  const core = await populated()
  const words = line.split(' ')
  const impact = plain(await replyOf(core, 'RESPCAST', 'IMPACT', ...words))
  expect(impact).toMatchObject({ ...counts, unsubscribed: 0 })
  expect(impact.sample).toHaveLength(counts.closed)
  expect(subscribed(core)).toHaveLength(7)
  await replyOf(core, 'ACL', words.length === 1 ? 'DELUSER' : 'SETUSER', ...words)
  expect(subscribed(core)).toHaveLength(7 - counts.closed)
})

test('under ws-revocation unsubscribe, pages are counted as staying open', async () => {
  const core = await populated({ 'ws-revocation': 'unsubscribe' })
  expect(plain(await replyOf(core, 'RESPCAST', 'IMPACT', 'role:a'))).toMatchObject({
    closed: 0,
    unsubscribed: 3,
  })
})

test('a bad rule is an error', () => {
  expect(new TestCore().connect().send('RESPCAST', 'IMPACT', 'job', '+nosuch')).toMatch(
    /^-ERR .*\+nosuch/,
  )
})
