import { expect, test } from 'vitest'
import { decodeNode } from '../../../../../server/fleet/control/codec.ts'
import { Predecessors } from '../../../../../server/fleet/control/membership/predecessors.ts'
import { Roster } from '../../../../../server/fleet/control/membership/roster.ts'
import { Fleet, type FleetGateway } from '../../../../support/upstream/control-fleet.ts'
import { FakeClock } from '../../../../support/core/fake-clock.ts'

const recordOf = (id: string, fields: object = {}) =>
  decodeNode(id, 1, JSON.stringify({ name: 'a', addresses: { resp: 'host:6379' }, ...fields }))

test('a call and a question in flight end when the gateway that they wait for stops', async () => {
  const fleet = new Fleet()
  const [a, b] = (await fleet.of(2)) as [FleetGateway, FleetGateway]
  a.model.line.pause()
  const results: unknown[] = []
  void b.control.calls.call('any', []).then((result) => results.push(result))
  void b.control.questions.counts('channel', ['news']).then((result) => results.push(result))
  await fleet.settled()
  expect(results).toEqual([])
  void a.control.stop()
  await fleet.settled()
  expect(results).toEqual(expect.arrayContaining([[], [0]]))
})

test('a record that was renewed beside this gateway is no predecessor', () => {
  const predecessors = new Predecessors()
  const self = recordOf('self')
  const note = (timeMs: number, ends: Readonly<Record<string, number>>): void => {
    const nodes = Object.entries(ends).map(([id, endsMs]) => ({
      record: recordOf(id, id === 'unopened' ? { addresses: {} } : {}),
      leaseLeftMs: endsMs - timeMs,
    }))
    predecessors.note({ number: 1, timeMs, last: '', epoch: '', stopped: [], nodes })
  }
  note(0, { self: 10, crashed: 5, unopened: 5, twin: 5 })
  for (const timeMs of [1, 20])
    note(timeMs, { self: 10, crashed: 5, unopened: 5, twin: 6, later: 9 })
  expect(predecessors.idsFor(self)).toEqual(['crashed', 'unopened'])
})

test('an outdated registry neither revives a stopped gateway nor excuses a serving one', () => {
  const roster = new Roster(new FakeClock(), 'self')
  const seen = (id: string, isJoining: boolean) => ({
    record: recordOf(id, { isJoining }),
    leaseLeftMs: 5_000,
  })
  roster.note([seen('stopped', false), seen('serving', false), seen('lost', true)])
  roster.remove('stopped')
  roster.note([seen('stopped', false), seen('serving', true)])
  expect(roster.live.filter(({ isJoining }) => !isJoining).map(({ id }) => id)).toEqual([
    'serving',
    'lost',
  ])
})
