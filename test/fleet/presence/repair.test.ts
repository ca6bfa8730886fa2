import { describe, expect, test } from 'vitest'
import { LineConnection } from '../../support/wire/line-connection.ts'
import { eventually, RealFleet, tokenOf, type Member } from '../../support/upstream/real-fleet.ts'
import type { Directives } from '../../support/core/settings.ts'
import { textOf } from '../../support/topologies/ask-node.ts'

const KEY = '{respcast:default:data}:presence'
const directives = {
  presence: [['room:*']],
  'presence-grace': '1',
  'upstream-gap-tcp': 'ignore',
}

/** Ann is at gateway a, and Bob and a watcher are at gateway b. @param atA More directives of gateway a. */
async function room(atA: Directives = {}) {
  const fleet = await RealFleet.start()
  const [a, b] = await Promise.all([
    fleet.add('a', { directives: { ...directives, ...atA } }),
    fleet.add('b', { directives }),
  ])
  const join = async (sub: string, { port }: Member) => {
    const member = await LineConnection.open(port, await tokenOf(sub, 0, { presence: ['*'] }))
    member.raw.command('SUBSCRIBE', 'room:1')
    await member.ask('PING')
    return member
  }
  const [ann, bob, watcher] = [
    await join('ann', a),
    await join('bob', b),
    await LineConnection.open(b.port),
  ]
  await ann.ask('PRESENCE', 'SET', 'room:1', 'away')
  await watcher.ask('PRESENCE', 'WATCH', 'room:1')
  const members = () => watcher.view('room:1').members
  const both = { 'jwt:ann': [null, 'away'], 'jwt:bob': [null, null] }
  await eventually(members).toEqual(both)
  return { fleet, a, join, ann, bob, watcher, members, both }
}

describe('presence', () => {
  test('drops the members of a gateway that is cut off, and restores them when it returns', async () => {
    const { a, members, both } = await room({ 'upstream-lease': '3' })
    await a.link.stop()
    await eventually(members).toEqual({ 'jwt:bob': [null, null] })
    await a.link.accept()
    await eventually(members).toEqual(both)
  })

  test('shows nothing of a reconnect, and does not keep a user under the old holder', async () => {
    const { fleet, a, ann, watcher, members } = await room()
    const holders = () => fleet.upstream.ask('ZRANGE', `${KEY}:holders`, '0', '-1')
    const before = await holders()
    a.link.cutAll()
    await eventually(holders).not.toEqual(before)
    await eventually(holders).toHaveLength(2)
    expect(watcher.view('room:1').types.slice(1)).not.toContain('snapshot')
    ann.raw.command('UNSUBSCRIBE')
    await eventually(members).toEqual({ 'jwt:bob': [null, null] })
  })

  test('ends a released holder again when a stale replica brings it back', async () => {
    const { fleet, a } = await room()
    const holders = async () =>
      ((await fleet.upstream.ask('ZRANGE', `${KEY}:holders`, '0', '-1')) as Uint8Array[]).map(
        textOf,
      )
    const before = await holders()
    a.link.cutAll()
    await eventually(holders).not.toEqual(expect.arrayContaining(before))
    const after = await holders()
    const released = before.find((id) => !after.includes(id)) ?? ''
    await fleet.upstream.ask('ZADD', `${KEY}:holders`, `${Date.now() + 3_600_000}`, released)
    a.link.cutAll()
    await eventually(holders).not.toContain(released)
  })

  test.each(['FLUSHALL', 'SCRIPT FLUSH', 'restart'])(
    'repairs its rooms after %s',
    async (fault) => {
      const { fleet, bob, watcher, members } = await room()
      await (fault === 'restart' ? fleet.restartEmpty() : fleet.upstream.ask(...fault.split(' ')))
      bob.raw.command('UNSUBSCRIBE')
      await eventually(members).toEqual({ 'jwt:ann': [null, 'away'] })
      await eventually(() => watcher.ask('PRESENCE', 'COUNT', 'room:1')).toEqual(['1'])
    },
  )

  test.each([
    ['a state with a TTL, nor the one that it replaced', 'typing PX 86400000', null],
    ['a state that NX did not set', 'typing NX', 'away'],
  ])('does not restore %s', async (_name, write, restored) => {
    const { fleet, ann, bob, members } = await room()
    await ann.ask('PRESENCE', 'SET', 'room:1', ...write.split(' '))
    await fleet.upstream.ask('FLUSHALL')
    bob.raw.command('UNSUBSCRIBE')
    await eventually(members).toEqual({ 'jwt:ann': [null, restored] })
  })

  // As after a flush, until the watcher's gateway renews its lease and notices.
  test('sends a snapshot instead of a change to a room that the upstream has lost', async () => {
    const { fleet, a, join, watcher, members } = await room()
    await fleet.upstream.ask('DEL', `${KEY}:r:room:1`)
    await join('cy', a)
    await eventually(members).toEqual({ 'jwt:cy': [null, null] })
    expect(watcher.view('room:1').types.at(-1)).toBe('snapshot')
  })

  test('leaves no key of a room or a holder behind', async () => {
    const { fleet, a, bob, members } = await room()
    await a.stop()
    bob.raw.destroy()
    await eventually(members).toEqual({})
    await eventually(() => fleet.upstream.ask('KEYS', `${KEY}:[hr]:*`)).toEqual([])
    await eventually(() => fleet.upstream.ask('ZCARD', `${KEY}:holders`)).toBe(1)
  })
})
