import { expect, test } from 'vitest'
import { FakeServer, settle } from '../support/fake-server.ts'
import { shareTabsOf } from '../support/fake-tabs.ts'
import { pushPresence } from '../support/presence.ts'

const OK = '+OK\r\n'
const WATCH = ['PRESENCE', 'WATCH', 'room']

/** Two tabs that watch one room: the first wants the list, the second only the count. */
async function tabs() {
  const server = new FakeServer()
  const ports = shareTabsOf(server)
  const open = () => server.client({ token: 'a.b.c', share: 'tabs' })
  const [first, second] = [open(), open()]
  await server.online()
  const listed = first.presence('room')
  const counted = second.presence('room', { countOnly: true })
  server.socket.receive(OK + OK)
  pushPresence(server, 'snapshot', 1, { ann: [] })
  expect(server.socket.commands()).toEqual([WATCH, WATCH])
  expect([listed.members?.size, counted.members, counted.count]).toEqual([1, undefined, 1])
  return { server, ports, open, listed, counted }
}

test('The shared watch becomes a count when the tab with the list dies, and ends with the last tab', async () => {
  const { server, ports, counted } = await tabs()
  ports[0]?.die()
  expect(server.socket.commands()).toEqual([[...WATCH, 'COUNT']])
  server.socket.receive(OK)
  pushPresence(server, 'count', 2)
  expect(counted.count).toBe(2)
  const closed = counted.close()
  expect(server.socket.commands()).toEqual([['PRESENCE', 'UNWATCH', 'room'], ['PING']])
  server.socket.receive(`${OK}+PONG\r\n`)
  await closed
})

test('A tab that closes its room, or is denied, does not end the watch of another', async () => {
  const { server, open, listed, counted } = await tabs()
  void counted.close()
  const third = open()
  await settle()
  const denied = third.presence('room')
  server.socket.receive('+PONG\r\n-ERR no\r\n')
  await expect(denied.ready).rejects.toMatchObject({ code: 'ERR_DENIED' })
  expect(server.socket.commands()).toEqual([['PING'], WATCH])
  pushPresence(server, 'change', 0, { ann: null })
  expect(listed.count).toBe(0)
})

test('A revoked watch is denied in every tab', async () => {
  const { server, listed, counted } = await tabs()
  server.socket.push('unwatch', 'room', 0)
  server.socket.push('token', 'revoked', 'room', 'Removed')
  expect([listed.status, counted.status]).toEqual(['denied', 'denied'])
})
