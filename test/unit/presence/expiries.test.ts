import { expect, test, vi } from 'vitest'
import { Expiries } from '../../../server/presence/expiries.ts'
import type { LocalMember } from '../../../server/presence/store.ts'
import { FakeClock } from '../../support/core/fake-clock.ts'
import { TestCore } from '../../support/core/test-core.ts'
import { tokenFor } from '../../support/token/tokens.ts'

async function room() {
  const core = new TestCore({ presence: [['room:*']] })
  const token = tokenFor({ channels: ['*'], presence: ['*'] }, { sub: 'ann' })
  const page = core.connect({ transport: 'websocket', token })
  await page.settled()
  page.send('SUBSCRIBE', 'room:1')
  const set = (text: string) => page.send('PRESENCE', 'SET', 'room:1', ...text.split(' '))
  const stateAfter = (ms: number) => {
    core.clock.advance(ms)
    return core.presence.members.room('room:1')?.get('jwt:ann')?.state
  }
  return { core, page, set, stateAfter }
}

function memberOf(serial: number): LocalMember {
  return { room: 'room:1', user: `jwt:${serial}`, info: undefined, state: 'typing', serial }
}

test('a state expires on time, also after its connection has closed', async () => {
  const { page, set, stateAfter } = await room()
  expect(set('typing PX 500')).toBe('+OK\r\n')
  page.client.peerClosed()
  expect([stateAfter(499), stateAfter(1)]).toEqual(['typing', undefined])
})

test('NX replies null, and leaves the TTL as it is', async () => {
  const { set, stateAfter } = await room()
  set('typing PX 500')
  expect([set('away NX'), set('away NX PX 900')]).toEqual(['_\r\n', '_\r\n'])
  expect([stateAfter(499), stateAfter(1)]).toEqual(['typing', undefined])
})

test('a TTL ends with its member', async () => {
  const { core, page, set, stateAfter } = await room()
  set('typing PX 500')
  page.send('UNSUBSCRIBE')
  page.send('SUBSCRIBE', 'room:1')
  set('away')
  const put = vi.spyOn(core.presence.store, 'put')
  expect(stateAfter(500)).toBe('away')
  expect(put).not.toHaveBeenCalled()
})

test('many states share one timer, and expire in batches', () => {
  const clock = new FakeClock()
  const after = vi.spyOn(clock, 'after')
  const expired = vi.fn<() => void>()
  const expiries = new Expiries(clock, expired)
  for (let serial = 0; serial < 500; serial++) expiries.set(memberOf(serial), 100)
  expect(after).toHaveBeenCalledOnce()
  clock.advance(100)
  expect(expired).toHaveBeenCalledTimes(500)
  expect(after).toHaveBeenCalledTimes(3)
})

test('nothing expires after a stop', () => {
  const clock = new FakeClock()
  const expired = vi.fn<() => void>()
  const expiries = new Expiries(clock, expired)
  expiries.set(memberOf(1), 100)
  expiries.stop()
  expiries.set(memberOf(2), 50)
  clock.advance(100)
  expect(expired).not.toHaveBeenCalled()
})
