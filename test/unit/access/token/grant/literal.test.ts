import { describe, expect, test } from 'vitest'
import { PEER_LINES } from '../../../../../server/foundation/base/log.ts'
import { recordedLog } from '../../../../support/core/recorded-log.ts'
import { TestCore } from '../../../../support/core/test-core.ts'
import { tokenFor } from '../../../../support/token/tokens.ts'
import { login, NO_CHANNEL, revocable } from '../revoke/support.ts'

test.each(['user:1*', 'user:1?', 'user:1[2]', 'user:1\\2', '*'])(
  'a literal grant of %s is only that name',
  async (name) => {
    const { session } = revocable()
    for (const [list, command] of [
      ['channels', 'subscribe'],
      ['subscribe', 'subscribe'],
      ['publish', 'publish'],
      ['presence', 'presence|watch'],
    ]) {
      const client = await session({ literal: true, [list]: [name] })
      const allows = (channel) => client.send('TOKEN', 'WHY', command, channel).includes('ok')
      expect([allows(name), allows('user:12')]).toEqual([true, false])
      expect(client.send('PSUBSCRIBE', name)).toMatch(/^-NOPERM/)
    }
  },
)

test('deny keeps its patterns', async () => {
  const client = await revocable().session({
    literal: true,
    subscribe: ['admin:1'],
    deny: ['admin:*'],
  })
  expect(client.send('SUBSCRIBE', 'admin:1')).toBe(NO_CHANNEL)
})

test.each([1, 'true', null])('literal: %j rejects the token', async (literal) => {
  await expect(revocable().session({ literal, subscribe: ['a*'] })).rejects.toThrow('invalid token')
})

describe('an invalid name', () => {
  const NAME = 'room:General chat'

  test.each([NAME, '', 'a\r\nb', 'a\u200bb', 'a\ud800', 'é'.repeat(129)])(
    'is omitted from each literal list: case %#',
    async (name) => {
      const { session } = revocable()
      for (const [list, command] of [
        ['channels', 'publish'],
        ['subscribe', 'subscribe'],
        ['publish', 'publish'],
        ['presence', 'presence|watch'],
      ]) {
        const client = await session({ literal: true, [list]: [name, 'room:1'] })
        const allows = (channel) => client.send('TOKEN', 'WHY', command, channel).includes('ok')
        expect([allows('room:1'), allows(name)]).toEqual([true, false])
      }
    },
  )

  test('leaves an explicit list, even if it was the only entry', async () => {
    const { session } = revocable({ 'acl-pubsub-default': 'allchannels' })
    const client = await session({ literal: true, subscribe: [NAME] })
    expect(client.send('SUBSCRIBE', 'news')).toMatch(/^-NOPERM/)
  })

  test('is quoted in the denial of its own channel only', async () => {
    const client = await revocable().session({ literal: true, subscribe: ['a\r\n"b', 'room:1'] })
    expect(client.send('SUBSCRIBE', 'a\r\n"b')).toBe(
      `${NO_CHANNEL.trim()}: the token has an invalid channel name, which is omitted: "a\\x0d\\x0a\\"b"\r\n`,
    )
    expect(client.send('SUBSCRIBE', 'room:2')).toBe(NO_CHANNEL)
  })

  test('is explained, with and without a command', async () => {
    const { admin, server } = revocable()
    const token = tokenFor({ literal: true, subscribe: [NAME], presence: [NAME] })
    const explain = (...command) => admin.sendAndWait('TOKEN', 'EXPLAIN', token, ...command)
    const text = `the literal grant "${NAME}" is omitted`
    expect(await explain()).toContain(text)
    expect(await explain('SUBSCRIBE', NAME)).toContain(text)
    expect(await explain('SUBSCRIBE', 'room:2')).not.toContain(text)
    const review = await server.explainer.reviewToken(token)
    expect(review?.problems.filter((problem) => problem.includes(text))).toHaveLength(1)
  })

  test('is logged in lines of bounded length and rate', async () => {
    const { log, lines } = recordedLog()
    const core = new TestCore({}, log)
    for (let count = 0; count < 20; count++) {
      const subscribe = [NAME, String(count).repeat(1000)]
      await login(core.connect(), tokenFor({ literal: true, subscribe }))
    }
    const warnings = lines.filter(({ level }) => level === 'warn')
    expect(warnings).toHaveLength(10)
    expect(warnings[0]).toMatchObject({
      msg: PEER_LINES.grantOmitted.text,
      channels: expect.stringMatching(/^"room:General chat", "0{1,256}…$/),
    })
  })

  test.each([
    [{ literal: true, deny: [NAME] }, `got "${NAME}"`],
    [{ literal: true, roles: ['a b'] }, 'got "a b"'],
    [{ literal: true, subscribe: ['room:1', 7] }, 'the entry at index 1 is not a string'],
    [{ literal: false, subscribe: [NAME] }, `got "${NAME}"`],
    [{ subscribe: [NAME] }, `got "${NAME}"`],
  ])('rejects the token of %j, and is named', async (grants, detail) => {
    const { session, admin } = revocable()
    await expect(session(grants)).rejects.toThrow('invalid token')
    expect(await admin.sendAndWait('TOKEN', 'EXPLAIN', tokenFor(grants))).toContain(detail)
  })
})
