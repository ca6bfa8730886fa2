import { describe, expect, test } from 'vitest'
import { checkControl } from '../../../chaos/checker/control-checker.ts'
import { ControlStory } from './control-builder.ts'

const BAN = { type: 'revoke-sub', sub: 'eve' } as const
const NEW_DISK = { stored: undefined, knowsPeers: false } as const

function broken({ history }: ControlStory): string[] {
  return [...new Set(checkControl(history).violations.map(({ promise }) => promise))].toSorted()
}

/** A ban is acknowledged, and then the upstream is emptied. */
function afterLoss(topology?: 'cluster') {
  const story = new ControlStory(topology)
  const staleDisk = { stored: { fromMs: 0, toMs: story.story.nowMs }, knowsPeers: true }
  story.ordered(BAN)
  const fullDisk = { stored: { fromMs: 0, toMs: story.story.nowMs }, knowsPeers: true }
  story.emptyUpstream()
  return { story, staleDisk, fullDisk }
}

function deliver(story: ControlStory, place: string): void {
  story.session('eve', place).join('news').get(story.story.publish('news', 1))
}

function logIn(story: ControlStory, place: string): void {
  story.probe(place, { type: 'token', sub: 'eve', issuedMs: story.story.nowMs }, true)
}

describe.each([
  ['delivery', deliver, 'C1'],
  ['login', logIn, 'C8'],
])('A banned subject after a cold start: %s', (_, serve, promise) => {
  test('is excused at a new disk until a gateway with the ban is ready', () => {
    const { story, fullDisk } = afterLoss()
    story.ready(story.start('g2', NEW_DISK))
    serve(story, 'g2')
    const holder = story.start('g1', fullDisk)
    story.story.wait(30_000)
    serve(story, 'g2')
    expect(broken(story)).toEqual([])
    story.ready(holder)
    story.story.wait(1_000)
    serve(story, 'g2')
    expect(broken(story)).toEqual([promise])
  })

  test('is still excused when only a gateway without the ban returns', () => {
    const { story, staleDisk } = afterLoss()
    story.ready(story.start('g2', NEW_DISK))
    story.ready(story.start('g3', staleDisk))
    story.story.wait(2_000)
    serve(story, 'g2')
    expect(broken(story)).toEqual([])
  })

  test('is never excused at a gateway that has the ban on its disk', () => {
    const { story, fullDisk } = afterLoss()
    story.start('g1', fullDisk)
    story.story.wait(30_000)
    serve(story, 'g1')
    expect(broken(story)).toEqual([promise])
  })

  test.each([
    [9_000, [promise]],
    [10_000, []],
  ])('at a gateway with a stale disk that has waited %i ms gives %j', (ms, expected) => {
    const { story, staleDisk } = afterLoss()
    story.start('g2', staleDisk)
    story.story.wait(ms)
    serve(story, 'g2')
    expect(broken(story)).toEqual(expected)
  })

  test('is not excused if the ban came after the loss', () => {
    const story = new ControlStory()
    story.emptyUpstream()
    story.ready(story.start('g2', NEW_DISK))
    story.ordered(BAN)
    serve(story, 'g2')
    expect(broken(story)).toEqual([promise])
  })

  test('is not excused before the loss', () => {
    const story = new ControlStory()
    story.ordered(BAN)
    serve(story, 'g2')
    story.emptyUpstream()
    story.ready(story.start('g2', NEW_DISK))
    expect(broken(story)).toEqual([promise])
  })
})

test.each([
  [undefined, ['C1']],
  ['cluster', []],
] as const)(
  'Only in a cluster may a message overtake the restored ban: %s',
  (topology, expected) => {
    const { story, fullDisk } = afterLoss(topology)
    story.ready(story.start('g2', NEW_DISK))
    story.ready(story.start('g1', fullDisk))
    deliver(story, 'g2')
    expect(broken(story)).toEqual(expected)
  },
)

test('An entry of the lost log applies again once it is restored', () => {
  const story = new ControlStory()
  const native = story.native('news')
  const original = story.entry('r:1', 1, BAN)
  native.control(original)
  story.emptyUpstream()
  const eve = story.session('eve', 'g2').join('news')
  const publish = (): void => {
    const message = story.story.publish('news', 2)
    native.get(message)
    eve.get(message)
  }
  publish()
  expect(broken(story)).toEqual([])
  native.control(story.entry('r:1', 1, BAN, original))
  publish()
  expect(broken(story)).toEqual(['C1'])
})

test('A cold start does not excuse a ban that is missing at the end', () => {
  const { story } = afterLoss()
  story.ready(story.start('g2', NEW_DISK))
  story.final('g2')
  expect(broken(story)).toEqual(['C3'])
})

test('An edit at a new disk wins against the older edit that returns', () => {
  const story = new ControlStory()
  story.ordered({ type: 'role', role: 'r', channels: ['a'] })
  const stored = { fromMs: 0, toMs: story.emptyUpstream() }
  story.ready(story.start('g1', NEW_DISK))
  story.ordered({ type: 'delete-role', role: 'r' })
  story.ready(story.start('g2', { stored, knowsPeers: true }))
  story.probe('g2', { type: 'role', role: 'r', channel: 'a' }, true)
  expect(broken(story)).toEqual(['C8'])
})
