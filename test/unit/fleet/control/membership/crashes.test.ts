import { expect, test } from 'vitest'
import { Crashes } from '../../../../../server/fleet/control/membership/crashes.ts'

const LEASE = 10
const recordOf = (id, users, startedAtMs) => ({ id, startedAtMs, digests: { users } })
const [OLD, NEXT, SELF] = [
  recordOf('old', 'v1', 1),
  recordOf('next', 'v2', 2),
  recordOf('self', 'v1', 3),
]

// Times are seconds. This gateway starts at 100, and `old` and `next` are the last heartbeats of the others.
test.each([
  ['is killed after the rollback starts', { next: 105, stop: 50 }, 115],
  ['is killed before the rollback starts', { next: 95, stop: 50 }, 110],
  ['replaced one that was killed too', { next: 105, old: 50 }, 115],
  ['failed beside an old one that the rollback replaces', { next: 90, old: 120 }, 130],
  ['falls silent in an outage', { next: 105, outage: [105, 140] }, 150],
  ['crashes before an old one restarts', { next: 90, stop: 99 }, undefined],
  ['crashes before an old one crashes', { next: 90, old: 99 }, undefined],
  ['crashes while an old one keeps running', { next: 105, old: Infinity }, undefined],
])(
  'a newer gateway that %s (%j) is gone at %s',
  (_what, { next, old, stop = 0, outage = [] }, goneAt) => {
    const crashes = new Crashes(LEASE * 1_000)
    const seconds = Array.from({ length: 100 }, (_, at) => 100 + at)
    const first = seconds.find((now) => {
      if (now > outage[0] && now < outage[1]) return false
      const seen = (record, last) => ({
        record,
        leaseLeftMs: (Math.min(last - now, 0) + LEASE) * 1_000,
      })
      // A restart under the same name removes the old record when its lease ends.
      const nodes = [
        seen(SELF, now),
        seen(NEXT, next),
        ...(now < old + LEASE || old < 90 ? [seen(OLD, old)] : []),
      ]
      crashes.note({ nodes, timeMs: now * 1_000, stopped: [], lastStopMs: stop * 1_000 })
      return crashes.isGone('next', SELF)
    })
    expect(first).toBe(goneAt)
  },
)
