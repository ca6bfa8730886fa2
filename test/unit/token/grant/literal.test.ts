import { expect, test } from 'vitest'
import { NO_CHANNEL, revocable } from '../revoke/support.ts'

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
