import { describe, expect, test } from 'vitest'
import { checkControl } from '../../../chaos/checker/control-checker.ts'
import type { Access, OrderKind } from '../../../chaos/checker/control-history.ts'
import { ControlStory } from './control-builder.ts'

type Verdict = 'must allow' | 'must deny' | 'either'

/** Records both results of an access, and reports which of them the checker accepts. */
function verdict(story: ControlStory, access: Access, place = 'g2'): Verdict {
  const isViolation = (isAllowed: boolean): boolean => {
    const before = checkControl(story.history).violations.length
    story.probe(place, access, isAllowed)
    const added = checkControl(story.history).violations.slice(before)
    return added.some(({ promise }) => promise === 'C8')
  }
  const [mustDeny, mustAllow] = [isViolation(true), isViolation(false)]
  expect(mustDeny && mustAllow).toBe(false)
  if (mustDeny) return 'must deny'
  return mustAllow ? 'must allow' : 'either'
}

const role = (...channels: string[]): OrderKind => ({ type: 'role', role: 'r', channels })
const byRole = (channel: string): Access => ({ type: 'role', role: 'r', channel })

describe('Probes of users', () => {
  test('a role grants the channels of its latest edit and no others', () => {
    const story = new ControlStory()
    story.ordered(role('a', 'b'))
    story.ordered(role('a'))
    story.ordered({ type: 'role', role: 'other', channels: ['b'] })
    expect(verdict(story, byRole('a'))).toBe('must allow')
    expect(verdict(story, byRole('b'))).toBe('must deny')
  })

  test('a deleted role grants nothing until it is created again', () => {
    const story = new ControlStory()
    story.ordered(role('a'))
    story.ordered({ type: 'delete-role', role: 'r' })
    expect(verdict(story, byRole('a'))).toBe('must deny')
    story.ordered(role('a'))
    expect(verdict(story, byRole('a'))).toBe('must allow')
  })

  test('only the latest password works', () => {
    const story = new ControlStory()
    for (const password of ['old', 'new']) story.ordered({ type: 'password', user: 'u', password })
    expect(verdict(story, { type: 'password', user: 'u', password: 'old' })).toBe('must deny')
    expect(verdict(story, { type: 'password', user: 'u', password: 'new' })).toBe('must allow')
  })

  test('accepts either result while an edit has no reply, but not after it was rejected', () => {
    const story = new ControlStory()
    story.ordered(role('a'))
    const edit = story.order(role())
    expect(verdict(story, byRole('a'))).toBe('either')
    story.answer(edit, { state: 'none' })
    expect(verdict(story, byRole('a'))).toBe('must allow')
  })

  test('a file edit applies at its gateway once that is ready, and at the others a second later', () => {
    const story = new ControlStory()
    story.ordered(role('a'))
    story.ordered(role(), { state: 'partly', missing: ['g2'], fencedInMs: 0 })
    expect(verdict(story, byRole('a'), 'g1')).toBe('must deny')
    expect(verdict(story, byRole('a'), 'g2')).toBe('either')
    story.story.wait(1_000)
    expect(verdict(story, byRole('a'), 'g2')).toBe('must deny')
  })
})

describe('Probes of revocations', () => {
  const token = (issuedMs: number, sub = 'eve'): Access => ({ type: 'token', sub, issuedMs })

  test('a plain revocation rejects earlier tokens, and accepts those issued after the leeway', () => {
    const story = new ControlStory()
    const { sent } = story.ordered({ type: 'revoke-tokens', sub: 'eve' })
    story.story.wait(60_000)
    expect(verdict(story, token(sent.ms))).toBe('must deny')
    expect(verdict(story, token(sent.ms + 5_000))).toBe('either')
    expect(verdict(story, token(sent.ms + 8_000))).toBe('must allow')
    expect(verdict(story, token(sent.ms, 'bob'))).toBe('must allow')
  })

  test('a hard revocation rejects new tokens too, until it is lifted', () => {
    const story = new ControlStory()
    const { label } = story.ordered({ type: 'revoke-sub', sub: 'eve' })
    story.story.wait(60_000)
    expect(verdict(story, token(story.story.nowMs))).toBe('must deny')
    story.order({ type: 'lift', label })
    expect(verdict(story, token(story.story.nowMs))).toBe('either')
  })

  test('a channel revocation lasts for its TTL, neither shorter nor longer', () => {
    const story = new ControlStory()
    const access = { type: 'channel', channel: 'room:2' } as const
    story.ordered({ type: 'revoke-channel', channel: 'room:*', role: undefined, ttlMs: 60_000 })
    story.story.wait(58_000)
    expect(verdict(story, access)).toBe('must deny')
    expect(verdict(story, { type: 'channel', channel: 'news' })).toBe('must allow')
    story.story.wait(2_000)
    expect(verdict(story, access)).toBe('either')
    story.story.wait(1_100)
    expect(verdict(story, access)).toBe('must allow')
  })
})

test('Only probes with one correct result are counted', () => {
  const story = new ControlStory()
  story.probe('g1', byRole('a'), true)
  story.ordered(role('a'))
  story.probe('g1', byRole('a'), true)
  expect(checkControl(story.history)).toMatchObject({ violations: [], figures: { probes: 1 } })
})
