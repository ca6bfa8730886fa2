import { expect, onTestFinished, test } from 'vitest'
import { TestServer } from '../../../../web/testing/index.ts'
import { memoryClient } from '../../../support/client/memory-client.ts'

function bed() {
  const server = new TestServer({
    presence: ['room:*'],
    login: (secret, user) => user ?? `jwt:${secret}`,
    info: (user) => ({ name: user.slice(4) }),
  })
  const connect = (options: Parameters<typeof memoryClient>[1]) => {
    const client = memoryClient(server.WebSocket, options)
    onTestFinished(() => client.close())
    return client
  }
  return { server, connect }
}

test('A test server lists each subscribed token user once, with a state that ends with the member', async () => {
  const { server, connect } = bed()
  const [ann, tab] = [connect({ token: 'ann' }), connect({ token: 'ann' })]
  const operator = connect({ login: { user: 'ops', password: 'secret' } })
  await Promise.all([ann, tab, operator].map((client) => client.subscribe('room:1').ready))
  const room = operator.presence('room:1')
  await ann.presence('room:1').setState('away')
  ann.close()
  await expect
    .poll(() => room.members?.get('jwt:ann'))
    .toEqual({ user: 'jwt:ann', subject: 'ann', info: { name: 'ann' }, state: 'away' })
  expect(server.members('room:1')).toEqual(['jwt:ann'])
  expect(await operator.call('PRESENCE', 'COUNT', 'room:1', 'room:2')).toEqual([1, 0])
  tab.disconnect()
  await expect.poll(() => room.count).toBe(0)
  await tab.connect()
  await expect.poll(() => room.count).toBe(1)
  expect(room.members?.get('jwt:ann')?.state).toBeUndefined()
})
