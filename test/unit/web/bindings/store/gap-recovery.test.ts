import { expect, onTestFinished, test, vi } from 'vitest'
import { z } from 'zod'
import { channelStore } from '../../../../../web/bindings/store/channel-store.ts'
import type { ChannelOptions } from '../../../../../web/bindings/store/channel-store.ts'
import { systemClock } from '../../../../../web/client/browser-environment.ts'
import { TIMEOUT_MS } from '../../../../../web/client/subscription/loads.ts'
import { TestServer } from '../../../../../web/testing/index.ts'
import { memoryClient } from '../../../../support/client/memory-client.ts'
import { settled } from '../../../../support/client/session-bed.ts'

type Options = ChannelOptions<string, string[]>

/**
 * Plays steps on a room that keeps three messages, whose page starts with a snapshot of "a". Any other word publishes its letters.
 *
 * - load, offer: the backend takes a snapshot; the page gets the oldest one that is on its way.
 * - turn: the page's query changes to one whose only row is "x".
 * - inline: a rendering with a new position, and the first rows in a new array.
 * - cached: as offer, from a cache that keeps the first rows. echo: as offer, in a rendering that the store has caused.
 * - leave, close: the component unmounts; the client ends.
 * - wait: enough time for one repeat of `onGap`, if it has been answered.
 * - expire: the time limit of a load passes.
 * - stage: "z" is stored, and not published yet.
 */
async function play(script: string, options: object = {}) {
  vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout'] })
  onTestFinished(() => void vi.useRealTimers())
  const server = new TestServer({ history: { room: { count: 3 } } })
  const client = memoryClient(server.WebSocket, undefined, { clock: systemClock })
  onTestFinished(() => client.close())
  const rows = new Set<string>()
  const publish = (letter: string): void => {
    rows.add(letter)
    server.publish('room', letter)
  }
  const load = () => ({ from: server.position, initial: [...rows] })
  const loaded: ReturnType<typeof load>[] = []
  const onGap = vi.fn<() => void>()
  client.on('error', () => undefined)
  publish('a')
  const first = load()
  const store = channelStore<string, string[]>(client, 'room', {
    ...first,
    codec: 'text',
    reduce: (all, { data }) => [...all, data],
    onGap,
    ...options,
  })
  const shown: string[] = []
  const leave = store.subscribe(() => shown.push(store.snapshot().value.join('')))
  const steps: Record<string, () => unknown> = {
    off: () => client.disconnect(),
    on: () => client.retry(),
    load: () => loaded.push(load()),
    offer: () => store.offer(loaded.shift() ?? load()),
    cached: () => store.offer({ ...loaded.shift()!, initial: first.initial }),
    echo: () => store.offer(loaded.shift()!, true),
    leave,
    close: () => client.close(),
    wait: () => vi.advanceTimersByTimeAsync(4100),
    expire: () => vi.advanceTimersByTimeAsync(TIMEOUT_MS),
    stage: () => rows.add('z'),
    turn: () => (rows.clear(), rows.add('x')),
    inline: () => store.offer({ from: server.position, initial: ['a'] }),
    deny: () => server.deny('room'),
    allow: () => server.allow('room'),
  }
  await settled()
  for (const group of script.split(' ')) {
    for (const word of group.split('+')) {
      if (word === 'wait' || word === 'expire') await steps[word]()
      else if (steps[word]) steps[word]()
      else word.split('').forEach(publish)
    }
    await settled()
  }
  const { status, loading, paused } = store.snapshot()
  expect(loading).toBe(false)
  expect(server.subscribers('room')).toBe(/leave|close/.test(script) ? 0 : 1)
  const [value, gaps] = [shown.at(-1), onGap.mock.calls.length]
  return { value, gaps, shown, status, paused: paused?.code, isWhole: value === [...rows].join('') }
}

const CASES: [name: string, script: string, value: string, gaps: number, paused?: string][] = [
  ['a new snapshot', 'off bcde on f offer g', 'abcdefg', 1],
  ['messages while it loads', 'off bcde on load fg offer+h i', 'abcdefghi', 1],
  ['a snapshot that is ahead of the socket', 'off bcde on f+offer g', 'abcdefg', 1],
  ['a snapshot before the gap is seen', 'off bcde offer on f', 'abcdef', 0],
  ['an older snapshot that the history continues', 'off bc load de on offer f', 'abcdef', 1],
  ['a snapshot that is too old', 'off b load cdef on g offer wait', 'abg', 2, 'LOADFAILED'],
  ['a good snapshot after that', 'off b load cdef on g offer wait offer wait', 'abcdefg', 2],
  ['a too old one with cached rows', 'off b load cdef on cached wait offer', 'abcdef', 2],
  ['a too old one in an echo', 'off b load cdef on echo wait offer', 'abcdef', 2],
  ['a snapshot that takes too long', 'off bcde on load fghi offer wait offer', 'abcdefghi', 2],
  ['a snapshot that lacks shown messages', 'b load c off defg on offer h', 'abch', 1],
  ['an unchanged position', 'load off bcde on f offer', 'af', 1],
  [
    'snapshots that always lag',
    'off b load c load d load e load fghi on offer offer wait offer offer wait',
    'abcde',
    3,
    'LOADFAILED',
  ],
  ['an answer that is on its way', 'off bcde on f wait wait', 'af', 1],
  ['a slow answer', 'off bcde on f wait wait offer g expire', 'abcdefg', 1],
  ['no answer', 'off bcde on f expire', 'af', 2, 'LOADFAILED'],
  ['an answer to the repeat', 'off bcde on expire offer f expire wait', 'abcdef', 2],
  ['another gap while there is no answer', 'off bcde on off fghi on', 'a', 2],
  ['two gaps', 'off bcde on offer off fghi on offer j', 'abcdefghij', 2],
  [
    'two gaps before the first snapshot',
    'off bcde on load off fghi on offer+offer j',
    'abcdefghij',
    2,
  ],
  ['an outage during the rebuild', 'off bcde on offer+off f on g', 'abcdefg', 1],
  ['a denial during the rebuild', 'off bcde on offer+off deny on f allow g', 'abcdefg', 1],
  ['a new snapshot without a gap', 'b stage offer c', 'abzc', 0],
  ['a further snapshot after the recovery', 'off bcde on offer f stage offer', 'abcdefz', 1],
  ['another query at the same position', 'turn offer', 'x', 0],
  ['another query, and messages while it loads', 'b turn load c offer d', 'xcd', 0],
  ['another query during an outage', 'off turn offer on', 'x', 0],
  ['another query that the history cannot continue', 'turn load bcde offer f', 'xf', 1],
  ['two queries at one position after a gap', 'off bcde on offer turn offer f', 'xf', 1],
  ['an inline initial value at a later position', 'b inline c inline d', 'abcd', 0],
]

test.each(CASES)('%s: "%s" shows %s', async (_name, script, value, gaps, paused) => {
  const schema = z.string().refine(() => Promise.resolve(true))
  for (const options of [{}, { schema }]) {
    const result = await play(script, options)
    const status = result.isWhole ? 'live' : 'pending'
    expect(result).toMatchObject({ value, gaps, paused, status })
  }
})

test('a promise that resolves without a new snapshot is a failed load', async () => {
  const onGap = vi.fn<() => Promise<void>>(() => Promise.resolve())
  const result = await play('off bcde on f wait', { onGap })
  expect(result).toMatchObject({ value: 'af', status: 'pending', paused: 'LOADFAILED' })
  expect(onGap).toHaveBeenCalledTimes(2)
})

test.each([
  ['has no answer', () => undefined],
  ['has not resolved', () => new Promise(() => undefined)],
  ['waits for its repeat', () => Promise.reject(new Error('down'))],
])('an onGap that %s leaves no timer to keep a process alive', async (_name, onGap) => {
  for (const end of ['close', 'leave wait close']) {
    await play(`off bcde on f ${end}`, { onGap })
    expect(vi.getTimerCount(), end).toBe(0)
  }
})

test('the value changes in one step', async () => {
  const { shown } = await play('off bcde on load f offer')
  expect([...new Set(shown)]).toEqual(['a', 'af', 'abcdef'])
})

test('without onGap, from and initial count only at the start', async () => {
  expect(await play('off bcde on f offer', { onGap: undefined })).toMatchObject({
    value: 'af',
    status: 'pending',
  })
})

test('with reloadOnGap: false, a stored position continues after a gap', async () => {
  const result = await play('off bcde on f', { onGap: undefined, reloadOnGap: false })
  expect(result).toMatchObject({ value: 'af', status: 'live' })
})

test('itemKey merges a row that is in both the snapshot and the replay', async () => {
  const options: Options = { itemKey: (letter) => letter }
  expect((await play('off bcde on stage load z offer f', options)).value).toBe('abcdezf')
})

test.each<[Options, string]>([
  [{ from: { last: 2 }, reloadOnGap: true }, 'ijk'],
  [{ from: 'start', reloadOnGap: true }, 'hijk'],
  [{ from: { last: 2 } }, 'afk'],
  [{ from: { last: 2 }, onGap: undefined }, 'ijk'],
  [{ from: 'start', onGap: undefined }, 'hijk'],
  [{ from: { last: 2 }, onGap: undefined, reloadOnGap: false }, 'afk'],
])('with %j, two gaps leave %s', async (options, value) => {
  expect(await play('off bcde on f off ghij on k', { ...options, initial: [] })).toMatchObject({
    value,
    gaps: 'onGap' in options ? 0 : 2,
  })
})

test.each([undefined, 'now'])('reloadOnGap with from %s is rejected', async (from) => {
  await expect(play('', { from, reloadOnGap: true })).rejects.toThrow('reloadOnGap needs from')
})

test('an initial value that differs at each rendering causes no loop', async () => {
  const server = new TestServer({ history: { room: {} } })
  const client = memoryClient(server.WebSocket)
  onTestFinished(() => client.close())
  let renderings = 0
  const from = server.position
  const store = channelStore(client, 'room', { from, initial: [0], onGap: () => undefined })
  store.subscribe(() => ++renderings < 100 && store.offer({ from, initial: [renderings] }, true))
  await settled()
  expect(renderings).toBeLessThan(20)
})
