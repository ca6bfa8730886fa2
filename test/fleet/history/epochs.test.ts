/** Messages that the upstream has kept from an earlier epoch. */
import { expect, onTestFinished, test } from 'vitest'
import { openEvents } from '../../support/wire/event-source.ts'
import { LineConnection } from '../../support/wire/line-connection.ts'
import { eventually, RealFleet, tokenOf } from '../../support/upstream/real-fleet.ts'

/** Records a, b and c in one epoch, and d in the next. */
async function bed() {
  const fleet = await RealFleet.start()
  const gateway = await fleet.add('a', { directives: { history: 'room:*' } })
  const head = async (): Promise<string> => String(await gateway.ask('XPOSITION'))
  const record = async (payload: string, number: number): Promise<string> => {
    await fleet.upstream.ask('PUBLISH', 'room:1', payload)
    await eventually(head).toMatch(new RegExp(`-${number}$`))
    return (await head()).split('-')[0] ?? ''
  }
  await record('a', 1)
  await record('b', 2)
  const old = await record('c', 3)
  await gateway.restart()
  const now = await record('d', 4)
  expect(now).not.toBe(old)
  return { gateway, old, now }
}

test('a follower resumes from the resume position, and gets a gap from the own one', async () => {
  const { gateway, old, now } = await bed()
  const follow = (id: string, ...options: string[]) =>
    LineConnection.follow(gateway.port, 'room:1', id, ...options)
  const pushes = (await follow('0', 'WITHTIME')).pushes('xmessage')
  expect(pushes.map(([, , payload, position, , resume]) => [payload, position, resume])).toEqual([
    ['a', `${old}-1`, `${now}-1`],
    ['b', `${old}-2`, `${now}-2`],
    ['c', `${old}-3`, `${now}-3`],
    ['d', `${now}-4`, undefined],
  ])
  expect((await follow('0')).pushes('xmessage')).toEqual(pushes.map((push) => push.slice(0, 4)))
  expect((await follow(`${now}-1`)).events).toEqual(['b', 'c', 'd'])
  expect((await follow(`${old}-1`)).events).toEqual(['gap'])
})

test('STRICT takes resume positions as bounds, on a gateway that has not read the channel', async () => {
  const { gateway, old, now } = await bed()
  const reader = await LineConnection.open(gateway.port)
  const read = async (name: string, from: string, to: string): Promise<string> =>
    (await reader.ask(name, 'room:1', from, to, 'STRICT')).join(' ').replaceAll(' payload', '')
  expect(await read('XRANGE', `(${now}-2`, '+')).toBe(`${old}-3 c ${now}-4 d`)
  expect(await read('XRANGE', `(${now}-1`, `${now}-2`)).toBe(`${old}-2 b`)
  expect(await read('XRANGE', `(${now}-1`, `(${now}-2`)).toBe('')
  expect(await read('XREVRANGE', `(${old}-3`, `${now}-0`)).toBe(`${old}-2 b ${old}-1 a`)
  expect(await read('XREVRANGE', `(${now}-4`, '-')).toBe(`${old}-3 c ${old}-2 b ${old}-1 a`)
  expect(await read('XRANGE', `(${old}-3`, '+')).toMatch(/^GAP /)
})

test.each([
  ['XRANGE (now-1 +', 'bcd'],
  ['XRANGE - now-2', 'ab'],
  ['XREVRANGE (now-3 -', 'ba'],
  ['XRANGE (old-1 +', 'bcd'],
  ['XRANGE old old', 'abc'],
  ['XRANGE now-0 +', 'd'],
])('%s crosses the epochs on a cold and a warm cache', async (line, expected) => {
  const { gateway, old, now } = await bed()
  const reader = await LineConnection.open(gateway.port)
  const [name = '', ...bounds] = line.replaceAll('old', old).replaceAll('now', now).split(' ')
  for (let round = 0; round < 2; round++) {
    const reply = await reader.ask(name, 'room:1', ...bounds)
    expect(reply.filter((_word, at) => at % 3 === 2).join('')).toBe(expected)
    await reader.ask('XRANGE', 'room:1', '-', '+')
  }
})

test('an event stream resumes from the id of such a message', async () => {
  const { gateway, old, now } = await bed()
  const authorization = `Bearer ${await tokenOf('ann')}`
  /** The id, position and resume position of each message or gap. */
  const replay = async (query: string, headers = {}): Promise<unknown[]> => {
    const path = `/events?follow=room:1&${query}`
    const source = await openEvents(gateway.httpPort, path, { authorization, ...headers })
    onTestFinished(() => source.destroy())
    await eventually(() => source.text).toContain('event: position')
    return [...source.text.matchAll(/\n\n(?:id: (.*)|event: gap)\ndata: (.*)/g)].map(
      ([, id, json]) => {
        const { position, resume } = JSON.parse(json ?? '') as Record<string, string>
        return [id, position, resume]
      },
    )
  }
  const d = [`${now}-4`, `${now}-4`, undefined]
  expect(await replay('last=2&time')).toEqual([[`${now}-3`, `${old}-3`, `${now}-3`], d])
  expect(await replay('last=50', { 'last-event-id': `${now}-2` })).toEqual([
    [`${now}-3`, `${old}-3`, undefined],
    d,
  ])
})
