import { expect, test } from 'vitest'
import { mergePeople } from '../../../../../../web/console/model/channel/people.ts'

test('each user is listed once, and slow followers first', () => {
  const follower = { id: '1', gateway: '', state: 'live', lag: 0, lagMs: 0, queuedBytes: 0 }
  const ann = { ...follower, user: 'ann' }
  const people = mergePeople(
    new Map(Object.entries({ backend: 3, ann: 2 })),
    [{ ...follower, user: 'slow', state: 'behind' }, ann, ann],
    [{ user: 'ann', info: '', state: 'typing' }],
  )
  expect(people).toMatchObject([
    { user: 'slow', sessions: undefined },
    { user: 'ann', sessions: 2, followers: [ann, ann], member: { state: 'typing' } },
    { user: 'backend', followers: [], member: undefined },
  ])
})
