import { expect, test } from 'vitest'
import { LOSS_LINES } from '../../../../../server/foundation/base/log.ts'
import {
  NOT_PUBLISHED,
  UNKNOWN,
  type PublishAnswer,
} from '../../../../../server/fleet/broker/answer.ts'
import { MemoryIds } from '../../../../../server/fleet/broker/once/memory-ids.ts'
import { KEY_REUSED, type Once } from '../../../../../server/fleet/broker/once/once.ts'
import { generatedId } from '../../../../../server/backend/requests/generated-id.ts'
import { recordedLog } from '../../../../support/core/recorded-log.ts'
import { TestCore } from '../../../../support/core/test-core.ts'
import { tokenFor } from '../../../../support/token/tokens.ts'

const LIMITS = { windowMs: 1_000, maxIds: 100, maxIdsPerUser: 60 }

function onceOf(changes: Partial<Once>): Once {
  const fields = { user: 'a', id: 'k', digest: 'd', index: 0, instead: undefined, nowMs: 0 }
  return { ...fields, limits: LIMITS, isRepeat: false, evicted: 0, ...changes }
}

/** Answers each publish at once with the number of publishes so far. */
class Bed {
  readonly ids = new MemoryIds()
  published = 0
  evicted = 0

  send(changes: Partial<Once> = {}) {
    const once = onceOf(changes)
    const answer = this.ids.once(
      once,
      () => ++this.published,
      () => {},
    )
    this.evicted += once.evicted
    return once.isRepeat ? `repeat ${answer}` : answer
  }
}

test.each<[string, Partial<Once>, number | string]>([
  ['the same message', { nowMs: 999 }, 'repeat 1'],
  ['the same message, which the hook rejects', { instead: 'REJECTED no' }, 'repeat 1'],
  ['another message', { digest: 'other' }, KEY_REUSED],
  ['the next message of a batch', { index: 1 }, 2],
  ['another user', { user: 'b' }, 2],
  ['another message after the window', { nowMs: 1_000, digest: 'other' }, 2],
])('an id is used again for %s', (_case, changes, answer) => {
  const bed = new Bed()
  bed.send()
  expect(bed.send(changes)).toBe(answer)
})

test('remembers a dropped message, but not a rejected one', () => {
  const bed = new Bed()
  expect([bed.send({ instead: 'REJECTED no' }), bed.ids.size]).toEqual(['REJECTED no', 0])
  expect([bed.send({ instead: 0 }), bed.send(), bed.published]).toEqual([0, 'repeat 0', 0])
})

test.each<[PublishAnswer, number]>([
  [7, 1],
  [UNKNOWN, 1],
  [NOT_PUBLISHED, 2],
])('a repeat waits for the answer %j, after which %i publishes happen in all', (answer, total) => {
  const ids = new MemoryIds()
  const pending: ((answer: PublishAnswer) => void)[] = []
  const answers: PublishAnswer[] = []
  const send = () =>
    ids.once(
      onceOf({}),
      (done) => void pending.push(done),
      (later) => answers.push(later),
    )
  expect([send(), send()]).toEqual([undefined, undefined])
  pending[0]!(answer)
  expect(answers).toEqual([answer, answer])
  send()
  expect(pending).toHaveLength(total)
})

test('evicts the oldest ids of a user beyond its limit', () => {
  const bed = new Bed()
  for (let i = 0; i <= 60; i++) bed.send({ id: `${i}` })
  expect([bed.ids.size, bed.evicted]).toEqual([60, 1])
  expect([bed.send({ id: '1' }), bed.send({ id: '0' })]).toEqual(['repeat 2', 62])
})

test('busy users of a full store cannot evict the ids of quiet ones', () => {
  const bed = new Bed()
  for (let i = 0; i < 20; i++) bed.send({ user: `quiet${i}` })
  for (let i = 0; i < 1_000; i++) bed.send({ user: `busy${i % 3}`, id: `${i}` })
  expect([bed.ids.size, bed.evicted]).toEqual([100, 920])
  for (let i = 0; i < 20; i++) expect(bed.send({ user: `quiet${i}` })).toBe(`repeat ${i + 1}`)
})

test('quiet users take their room in a full store from the few busy ones', () => {
  const bed = new Bed()
  const limits = { ...LIMITS, maxIds: 900, maxIdsPerUser: 450 }
  for (let i = 0; i < 900; i++) bed.send({ limits, user: `busy${i % 2}`, id: `${i}` })
  const quiet = Array.from({ length: 600 }, (_, i) => ({ limits, user: `${i >> 1}`, id: `${i}` }))
  for (const message of [...quiet, ...quiet]) bed.send(message)
  expect(bed.published).toBe(1_500)
})

test('removes the expired ids of users who never return', () => {
  const bed = new Bed()
  for (let i = 0; i < 1_000; i++) bed.send({ user: `${i}`, nowMs: i * 100 })
  expect(bed.ids.size).toBeLessThan(40)
  expect(bed.evicted).toBe(0)
})

test("keeps a backend's young ids beyond its limit, within the total, and then shrinks", () => {
  const bed = new Bed()
  const limits = { ...LIMITS, maxIdsPerUser: 10, keptMs: 100 }
  for (let i = 0; i < 150; i++) bed.send({ limits, id: `${i}` })
  expect([bed.ids.size, bed.send({ limits, id: '50', nowMs: 99 })]).toEqual([100, 'repeat 51'])
  const sizes = ['a', 'b', 'c'].map((id) => bed.send({ limits, id, nowMs: 100 }) && bed.ids.size)
  expect(sizes).toEqual([69, 38, 10])
})

test('a crowd of guests loses its ids first, and each guest has its own', () => {
  const bed = new Bed()
  const limits = { windowMs: 1_000, maxIds: 300, maxIdsPerUser: 250 }
  const backend = (id) => bed.send({ user: 'backend', id: `${id}`, limits })
  const guest = (at, more) => bed.send({ user: `guest${at}`, isGuest: true, limits, ...more })
  const ids = Array.from({ length: 250 }, (_, at) => at)
  for (const id of ids.slice(0, 20)) backend(id)
  for (let at = 0; at < 400; at++) guest(at)
  expect(guest(120), 'beyond the limit of one user').toBe('repeat 141')
  for (const id of ids.slice(20)) backend(id)
  for (let at = 400; at < 800; at++) guest(at)
  expect(ids.map(backend).filter((answer) => typeof answer === 'number')).toEqual([])
  expect([guest(799), guest(799, { digest: 'other' })]).toEqual(['repeat 1050', KEY_REUSED])
  expect([bed.ids.size, guest(0)]).toEqual([300, 1051])
})

test.each([true, false])("a guest's id outlasts a snapshot, saved as a guest's: %s", (isGuest) => {
  const [before, after] = [new Bed(), new Bed()]
  before.send({ isGuest })
  after.ids.restore([...before.ids.saved()], LIMITS, 0)
  expect(after.send({ isGuest: true })).toBe('repeat 1')
})

test.each([
  { limit: 'publish-max-ids', everyMs: 1_000, kept: [3] },
  { limit: 'publish-max-ids-per-user', everyMs: 19_000, kept: [57] },
  { limit: 'publish-max-ids-per-user', everyMs: 20_000, kept: [] },
])(
  'an id every $everyMs ms at $limit warns that ids last $kept seconds',
  ({ limit, everyMs, kept }) => {
    const { log, lines } = recordedLog()
    const core = new TestCore({ [limit]: '3' }, log)
    const publisher = core.connect()
    for (let id = 0; id < 10; id++) {
      core.clock.advance(everyMs)
      publisher.send('XPUBLISH', `${id}`, 'chat', 'a')
    }
    expect(core.counters.publishIdsEvicted).toBe(7)
    expect(lines.filter(({ msg }) => msg === LOSS_LINES.publishIds.text)).toMatchObject(
      kept.map((keptSeconds) => ({ keptSeconds, windowSeconds: 300 })),
    )
  },
)

test.each([
  ['a backend', undefined, 1],
  ['a token', tokenFor({ channels: ['chat'] }), 0],
])('only a backend has a second quota for generated ids: %s', async (_, token, repeats) => {
  const core = new TestCore({ 'publish-max-ids-per-user': '3' })
  const publisher = core.connect(token ? { transport: 'websocket', token } : {})
  await publisher.sendAndWait('PING')
  for (const id of ['order-17', ...Array.from({ length: 5 }, generatedId), 'order-17'])
    expect(publisher.send('XPUBLISH', id, 'chat', 'a')).toBe(':0\r\n')
  expect(core.counters.publishRepeats).toBe(repeats)
})

test.each([true, false])('a generated id survives a snapshot that had it marked: %s', (mark) => {
  const [before, after] = [new Bed(), new Bed()]
  before.send({ isGenerated: mark })
  after.ids.restore([...before.ids.saved()], LIMITS, 0)
  expect(after.send({ isGenerated: true })).toBe('repeat 1')
})
