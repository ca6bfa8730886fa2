import { expect, test } from 'vitest'
import { check, type Guarantee } from '../../../chaos/follow/checker.ts'
import { Trace, type Delivery, type Followed, type Marker } from '../../../chaos/follow/trace.ts'

const CHANNEL = 'room:1'

/** Publish `id` is sent at 100 × (id + 1) ms. */
function message(id: number, epoch: number, number: number, more?: Partial<Delivery>): Delivery {
  return {
    ...{ kind: 'message', atMs: 100 * (id + 1) + 10, channel: CHANNEL, payload: `#${id}` },
    ...{ position: { epoch, number }, sender: id === 0 ? 'jwt:ann' : undefined, ...more },
  }
}

function marker(kind: Marker['kind'], atMs: number, epoch: number, number: number): Marker {
  return { kind, atMs, position: { epoch, number } }
}

/** A correct run. Publishes 0 to 2 arrive in a harmless round, 3 is lost in a failover, and 4 arrives in the new epoch. */
function correctRun() {
  const trace = new Trace()
  for (let id = 0; id < 5; id++) {
    const author = { publisher: 'p', sender: id === 0 ? 'jwt:ann' : undefined }
    const sentMs = 100 * (id + 1)
    const outcome = { sentMs, repliedMs: sentMs + 5, outcome: 'accepted' }
    Object.assign(trace.publish(author, CHANNEL, ''), outcome)
  }
  trace.rounds.push(
    { fault: 'a', impact: 'nothing', startedMs: 50, healedMs: 60, steadyMs: 320, endedMs: 350 },
    { fault: 'b', impact: 'recording', startedMs: 350, healedMs: 420, steadyMs: 600, endedMs: 650 },
  )
  const events = (): Followed['events'] => [
    marker('position', 10, 1, 0),
    ...[message(0, 1, 1), message(1, 1, 3), message(2, 1, 5)],
    marker('gap', 450, 2, 5),
    message(4, 2, 6),
  ]
  const [a, b] = [events(), events()]
  trace.followed.push(
    { follower: 'a', channel: CHANNEL, events: a },
    { follower: 'b', channel: CHANNEL, events: b },
  )
  const push = (...words: string[]) => ({ atMs: 200, words })
  const pushes = [0, 1, 2].map((id) => push('message', CHANNEL, `#${id}`))
  pushes.push({ ...push('gap', '', '390', '450'), atMs: 450 }, push('message', CHANNEL, '#4'))
  const plain = { name: 'plain', isNative: false, pushes, subscribedMs: 0, closedMs: Infinity }
  trace.plain.push(plain)
  const revocation = { user: 'victim', deliveries: [message(0, 1, 1)], repliedMs: 150 }
  trace.revocations.push(revocation)
  return { trace, a, b, plain, pushes, push, revocation }
}

type Change = (run: ReturnType<typeof correctRun>) => unknown

function brokenBy(change: Change): Guarantee[] {
  const run = correctRun()
  change(run)
  return [...new Set(check(run.trace).map(({ guarantee }) => guarantee))]
}

test.each<[string, Change]>([
  ['a loss that a gap announces', () => {}],
  ['a fault that is announced twice', ({ a }) => a.splice(5, 0, marker('gap', 460, 2, 5))],
  ['an xposition below the last message', ({ a }) => a.splice(3, 0, marker('position', 220, 1, 2))],
  [
    'the loss of a publish with an unknown outcome',
    ({ trace }) =>
      (trace.publish({ publisher: 'p', sender: undefined }, CHANNEL, '').repliedMs = 1),
  ],
  [
    'a disconnect instead of a gap',
    ({ plain, pushes }) => Object.assign(plain, { pushes: pushes.slice(0, 3), closedMs: 450 }),
  ],
  [
    'a liveness probe at a native subscriber',
    ({ pushes, push }) => pushes.push(push('pmessage', '*', '{respcast:g:1}:beacon', '7')),
  ],
])('accepts %s', (_, change) => {
  expect(brokenBy(change)).toEqual([])
})

const BROKEN: Partial<Record<Guarantee, Readonly<Record<string, Change>>>> = {
  'exactly once, in order': {
    'a duplicate': ({ a }) => a.splice(2, 0, message(0, 1, 1)),
    'swapped messages': ({ a }) => a.splice(1, 2, message(1, 1, 3), message(0, 1, 1)),
    'a changed payload': ({ a }) => (a[2] = message(1, 1, 3, { payload: 'x#1' })),
    'a message whose publish was rejected': ({ trace }) =>
      Object.assign(trace.publishes[4] ?? {}, { outcome: 'rejected' }),
  },
  'stable positions': {
    'two positions of one message': ({ a }) => (a[2] = message(1, 1, 4)),
    'two messages at one position': ({ revocation }) =>
      revocation.deliveries.push(message(3, 1, 5)),
  },
  'no silent loss': {
    'a skipped message, despite a later gap': ({ a }) => a.splice(1, 1),
    'an xposition past a missing message': ({ a }) => (a[3] = marker('position', 310, 1, 5)),
    'a message that no follower got': ({ a, b }) => [a, b].map((events) => events.splice(2, 1)),
    'a new epoch without a gap': ({ a }) => (a[4] = marker('position', 450, 2, 5)),
    'a gap before the lost message was sent': ({ a }) => (a[4] = marker('gap', 390, 2, 5)),
    'a gap after the recovery': ({ a }) => (a[4] = marker('gap', 700, 2, 5)),
    'a plain subscriber without a gap': ({ pushes }) => pushes.splice(3, 1),
    'a plain gap that ends before the loss': ({ pushes, push }) =>
      (pushes[3] = push('gap', '', '350', '380')),
    'a plain gap that begins after the loss': ({ pushes, push }) =>
      (pushes[3] = push('gap', '', '420', '450')),
  },
  'no needless gap': {
    'a gap in a harmless fault': ({ a }) => a.splice(2, 0, marker('gap', 150, 1, 1)),
  },
  'plain subscribers are unaffected': {
    'an extra field': ({ pushes, push }) => (pushes[0] = push('message', CHANNEL, '#0', '1-1')),
    'a duplicate': ({ pushes, push }) => pushes.push(push('message', CHANNEL, '#0')),
    'a missing message': ({ pushes }) => pushes.splice(1, 1),
    'a push for followers': ({ pushes, push }) => pushes.push(push('xposition', '1-1')),
    'a companion channel': ({ pushes, push }) =>
      pushes.push(push('pmessage', '*', '{respcast:default:data}:history:c:room:1', '1 1')),
  },
  'revocation stops replay': {
    'a later message': ({ revocation }) => revocation.deliveries.push(message(1, 1, 3)),
    'a replay that finishes': ({ trace, revocation }) =>
      Object.assign(revocation, { unreached: trace.publishes[0] }),
  },
  'kept messages survive': {
    'the finding of an operation': ({ trace }) =>
      trace.findings.push({ guarantee: 'kept messages survive', atMs: 1, text: '' }),
  },
  'unforgeable sender': {
    'a removed sender': ({ a }) => (a[1] = message(0, 1, 1, { sender: undefined })),
    'a borrowed sender': ({ a }) => (a[2] = message(1, 1, 3, { sender: 'jwt:ann' })),
  },
}

test.each(
  Object.entries(BROKEN).flatMap(([guarantee, changes]) =>
    Object.entries(changes).map(([name, change]) => ({ guarantee, name, change })),
  ),
)('reports $name under $guarantee', ({ guarantee, change }) => {
  expect(brokenBy(change)).toContain(guarantee)
})
