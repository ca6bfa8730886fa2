import { expect, test } from 'vitest'
import { record, settle } from '../support/fake-server.ts'
import { hearing, online } from '../support/scenes.ts'

test.each([
  ['notice close login', 'Removed'],
  ['noticeOfSeveral close login', 'Removed'],
  ['unsubscribe notice drop login', 'Removed'],
  ['notice close login deny drop login', 'Removed'],
  ['noticeOfOther close login', undefined],
  ['notice drop login', undefined],
  ['notice otherClose login', undefined],
  ['notice unsubscribe drop login', undefined],
  ['unsubscribe noticeOfOther drop login', undefined],
  ['unsubscribe wait notice drop login', undefined],
  ['unsubscribe grant wait', undefined],
  ['unsubscribe notice grant', undefined],
  ['noticeOfSeveral close login confirm drop login', undefined],
  ['notice close otherLogin', undefined],
  ['notice close restart login', undefined],
])('after %s, a denial has the reason %s', async (script, reason) => {
  const { server, client } = await online()
  await hearing(server, client, 'room')
  record(client, 'denied')
  const steps = {
    notice: () => server.socket.push('token', 'revoked', 'room', 'Removed'),
    noticeOfSeveral: () => server.socket.push('token', 'revoked', '', 'Removed'),
    noticeOfOther: () => server.socket.push('token', 'revoked', 'other', 'Removed'),
    unsubscribe: () => server.socket.push('unsubscribe', 'room', 0),
    close: () => server.socket.end(4403, 'permissions-changed||Removed'),
    otherClose: () => server.socket.end(4403, 'permissions-changed||permissions changed'),
    drop: () => server.socket.end(),
    login: () => server.online(),
    otherLogin: () => server.online('jwt:43'),
    grant: () => server.socket.push('token', 'granted'),
    confirm: () => server.socket.confirm('subscribe', 'room'),
    deny: () => server.socket.receive('-NOPERM no\r\n'),
    wait: () => server.pass(1000),
    restart() {
      client.disconnect()
      client.retry()
    },
  }
  for (const step of script.split(' ')) {
    await steps[step as keyof typeof steps]()
    await server.pass(0)
  }
  const denials = record(client, 'denied')
  steps.deny()
  await settle()
  expect(denials.map((denial) => [denial.code, denial.reason])).toEqual([['NOPERM', reason]])
})
