import { expect, test, vi } from 'vitest'
import { CLOSES } from '../../../../server/access/client/close.ts'
import { command, TestCore, type TestClient } from '../../../support/core/test-core.ts'

function cutOne(server: TestCore): TestClient {
  const peer = server.connect({ transport: 'websocket' })
  peer.client.close(CLOSES.sessionRevoked)
  return peer
}

test('Each closed client has two seconds of its own, and all share one timer', () => {
  const server = new TestCore()
  const first = cutOne(server)
  const timers = server.clock.pendingTimers
  server.clock.advance(500)
  const second = cutOne(server)
  expect(server.clock.pendingTimers).toBe(timers)
  second.read()
  const after = (ms: number): boolean[] => {
    server.clock.advance(ms)
    return [first.sink.terminated, second.sink.terminated]
  }
  expect(after(1_499)).toEqual([false, false])
  expect(after(1)).toEqual([true, false])
  expect(after(500)).toEqual([true, true])
  expect(server.clients.sockets).toBe(0)
})

test('A client whose close has waited behind others is told why before its socket ends', () => {
  const server = new TestCore()
  const peer = cutOne(server)
  server.clock.advance(5_000)
  expect(peer.sink.terminated).toBe(false)
  peer.read()
  expect(peer.sink.ends).toEqual([CLOSES.sessionRevoked.close])
  server.clock.advance(50)
  expect(peer.sink.terminated).toBe(true)
})

test('A reply waits neither for the closes nor for the pushes of others', () => {
  const server = new TestCore()
  const [told, asking] = [server.connect(), server.connect()]
  const cut = cutOne(server)
  told.client.output.push(Buffer.from('+news\r\n'))
  asking.write(command('PING'))
  expect([asking.client.output.writes, told.client.output.writes, cut.sink.ends]).toEqual([
    1,
    0,
    [],
  ])
})

test('A socket that throws when it is ended does not keep later ones open', () => {
  const server = new TestCore()
  const [first, second] = [cutOne(server), cutOne(server)]
  second.read()
  vi.spyOn(first.client.output, 'terminate').mockImplementationOnce(() => {
    throw new Error('bug')
  })
  expect(() => server.clock.advance(2_000)).toThrow('bug')
  server.clock.advance(50)
  expect(second.sink.terminated).toBe(true)
})
