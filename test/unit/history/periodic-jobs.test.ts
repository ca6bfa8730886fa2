import { expect, test, vi } from 'vitest'
import { Scheduler } from '../../../server/foundation/base/scheduler.ts'
import type { DataLink } from '../../../server/fleet/upstream/data-link.ts'
import type { Script } from '../../../server/fleet/upstream/script.ts'
import { Tail } from '../../../server/history/tail.ts'
import {
  APPEND,
  BEGIN,
  CHECK_IN,
  JOIN,
  READ,
  SWEEP,
} from '../../../server/history/upstream/scripts.ts'
import {
  UpstreamHistoryStore,
  type UpstreamStoreParts,
} from '../../../server/history/upstream/upstream-store.ts'
import { Entry } from '../../../server/core/pubsub/entry.ts'
import { WatchedRoom } from '../../../server/presence/room.ts'
import { RENEW } from '../../../server/presence/upstream/scripts.ts'
import {
  UpstreamPresenceStore as PresenceStore,
  type UpstreamStoreParts as PresenceParts,
} from '../../../server/presence/upstream/upstream-store.ts'
import type { RespValue } from '../../../shared/protocol/resp/types.ts'
import { payloadOf } from '../../../server/core/delivery/segment.ts'
import { historyNames } from '../../../server/history/upstream/names.ts'
import type { DataLinkUser } from '../../../server/fleet/upstream/data-link.ts'
import { MemoryBudget } from '../../../server/fleet/upstream/memory-budget.ts'
import { HistoryBed } from '../../support/core/history-bed.ts'
import { TestCore } from '../../support/core/test-core.ts'
import { tokenFor } from '../../support/token/tokens.ts'

const FAILURE = new Error('injected')
const fail = (): never => {
  throw FAILURE
}

/** Moves time on, as in a process that survives uncaught exceptions. @returns How many were thrown. */
function survive({ clock, turn }: TestCore, ms: number): number {
  let failures = 0
  for (let passed = 0; passed < ms; passed += 50) {
    for (const step of [() => clock.advance(50), () => turn.end()]) {
      try {
        step()
      } catch (error) {
        if (error !== FAILURE) throw error
        failures++
      }
    }
  }
  return failures
}

/** Both stores of a sole gateway, in front of an upstream that answers after a millisecond. The first call of one script throws. */
function gateway(failing: Script) {
  const core = new TestCore({ history: [['room:*']], presence: [['room:*']] })
  const { clock, config, log, registry, turn } = core
  const calls: Script[] = []
  const bytes = (text = ''): Buffer => Buffer.from(text, 'latin1')
  const answer = (script: Script, args: readonly string[], user: DataLinkUser): RespValue => {
    if (script === CHECK_IN) return [1, 0, bytes(args[3]), 0, 0, 0, 0, [bytes(args[2])]]
    if (script === JOIN) user.message(historyNames('default').marks, payloadOf(bytes(args[0])))
    return script === RENEW ? 1 : [1, 0, 0, 1]
  }
  const connect = (_key: string, user: DataLinkUser): Partial<DataLink> => {
    clock.after(1, () => user.up())
    return {
      ...{ isUp: true, subscribe() {}, stop() {} },
      run: (script, args, done) => {
        calls.push(script)
        if (script === failing && calls.indexOf(script) === calls.length - 1) fail()
        clock.after(1, () => done(answer(script, args, user)))
      },
    }
  }
  const parts = {
    ...{ clock, config, log, registry, atEndOfTurn: turn.atEndOfTurn },
    ...{ events: core.presence.events, local: core.presence.members },
    scheduler: new Scheduler(clock, turn.atEndOfTurn),
    control: { isAdmitted: true, self: { id: 'a', name: 'a' }, onFence() {} },
    line: { connect, route() {}, budget: new MemoryBudget(config, log, async () => {}) },
  } as unknown as UpstreamStoreParts & PresenceParts
  const history = new UpstreamHistoryStore(parts)
  history.start()
  new PresenceStore(parts).start()
  history.want({ channels: ['room:1'], upTo: { epoch: 0, number: 0 } }, () => {})
  return { core, calls }
}

test.each(Object.entries({ CHECK_IN, JOIN, BEGIN, APPEND, SWEEP, READ, RENEW }))(
  'a gateway sends %s again after a call that throws',
  (_name, script) => {
    const { core, calls } = gateway(script)
    expect(survive(core, 5_000)).toBe(1)
    expect(calls.filter((one) => one === script).length).toBeGreaterThan(1)
  },
)

test('expiry reaches the other channels after it fails on one', () => {
  const bed = new HistoryBed({ history: [['room:*', 'age', '1']] })
  for (const channel of ['room:1', 'room:2']) bed.publish(channel, 'a')
  const spy = vi.spyOn(Tail.prototype, 'removeUntil').mockImplementationOnce(fail)
  expect(survive(bed.core, 3_000)).toBe(1)
  expect(spy).toHaveBeenCalledTimes(2)
  spy.mockRestore()
})

test('a conflated message arrives after its delivery has failed once', () => {
  const bed = new HistoryBed({ history: [['room:*', 'conflate', '100']] })
  const follower = bed.follower()
  follower.send('XSUBSCRIBE', 'LATEST', 'STREAMS', 'room:1', '$')
  for (const payload of 'ab') bed.publish('room:1', payload)
  follower.read()
  const spy = vi.spyOn(Entry.prototype, 'deliver').mockImplementationOnce(fail)
  expect(survive(bed.core, 500)).toBe(1)
  spy.mockRestore()
  expect(follower.read()).toEqual(['xmessage room:1 b 2'])
})

async function twoRooms() {
  const bed = new HistoryBed({ presence: [['room:*']] })
  const watcher = bed.follower()
  for (const room of ['room:1', 'room:2']) watcher.send('PRESENCE', 'WATCH', room)
  const member = bed.follower({ transport: 'websocket', token: tokenFor({ channels: ['*'] }) })
  await member.client.settled()
  member.send('SUBSCRIBE', 'room:1', 'room:2')
  return { bed, watcher, member }
}

test('watchers get the changes of all rooms after a flush has failed', async () => {
  const { bed, watcher } = await twoRooms()
  const spy = vi.spyOn(WatchedRoom.prototype, 'flush').mockImplementationOnce(fail)
  expect(survive(bed.core, 500)).toBe(1)
  spy.mockRestore()
  expect(watcher.read()).toHaveLength(2)
})

test.each(['time', 'a revocation'])('%s ends all grace periods after one fails', async (cause) => {
  const { bed, member } = await twoRooms()
  const { members, store } = bed.core.presence
  member.client.client.peerClosed()
  vi.spyOn(store, 'remove').mockImplementationOnce(fail)
  if (cause !== 'time') await bed.publisher.sendAndWait('TOKEN', 'REVOKE', 'ALL')
  expect(survive(bed.core, cause === 'time' ? 11_000 : 1_000)).toBe(1)
  expect(members.size).toBe(0)
})
