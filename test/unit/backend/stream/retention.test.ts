import { afterEach, beforeEach, describe, expect, test, vi } from 'vitest'
import { publishStream } from '../../../../web/ai/stream/index.ts'

beforeEach(() => void vi.useFakeTimers())
afterEach(() => void vi.useRealTimers().restoreAllMocks())

const RECORD_MS = 100

/** A channel that keeps `bytes` of history, and records each message some time after its publish, as gateways do. */
function laggingChannel(bytes: number, earlier: string[]) {
  const kept: { position: string; payload: string }[] = []
  let [head, pending] = [0, 0]
  function record(payload: string) {
    kept.push({ position: `5-${++head}`, payload })
    while (kept.reduce((sum, one) => sum + one.payload.length, 0) > bytes) kept.shift()
  }
  earlier.forEach(record)
  return {
    record,
    publish: (_: string, payload: string) => setTimeout(record, RECORD_MS * ++pending, payload),
    position: async () => `5-${head}`,
    newest: () => kept.slice(-1),
    checkAfter(position: string) {
      if (Number(position.split('-')[1]) < head - kept.length) throw new Error('GAP lost')
    },
  }
}

const TARGETS = {
  'a backend': ({ publish, position, newest, checkAfter }) => ({
    publish,
    position,
    history: async () => ({ messages: newest() }),
    read: async (channels) => checkAfter(channels['answer:9']),
  }),
  'a Redis client': ({ publish, position, newest, checkAfter }) => ({
    publish,
    async sendCommand([name, , , from, , , strict]) {
      if (name === 'XPOSITION') return position()
      if (strict) checkAfter(from)
      return newest().map((one) => [one.position, ['payload', one.payload]])
    },
  }),
}

/** What the producer has learned after `ms`. */
async function outcomeOf(target, lengths: number[], ms: number) {
  const warn = vi.spyOn(console, 'warn').mockReturnValue()
  const chunks = lengths.map((length) => 'x'.repeat(length))
  const { done } = await publishStream(target, 'answer:9', chunks)
  return Promise.race([
    done.then(
      () => (warn.mock.calls.length > 0 ? 'warned' : 'done'),
      (error) => error.code,
    ),
    vi.advanceTimersByTimeAsync(ms).then(() => 'waiting'),
  ])
}

describe.each(Object.entries(TARGETS))('through %s', (_, targetOf) => {
  describe.each([
    ['a new channel', []],
    ['a channel with an earlier stream', ['{"id":"old","seq":4,"end":true}']],
    ['a channel with an earlier message', ['hello']],
  ])('on %s', (_channel, earlier) => {
    test.each([
      [[4e4, 4e4], 1e5, 'done'],
      [[4e4, 4e4, 4e4], 1e5, 'warned'],
      [[2000], 1000, 'warned'],
      [[8e4], 1e5, 'done'],
      [[2e5], 1e5, 'ERR_STREAM_PUBLISH'],
    ])('chunks of %j under %i bytes end as %s', async (lengths, bytes, outcome) => {
      expect(await outcomeOf(targetOf(laggingChannel(bytes, earlier)), lengths, 1000)).toBe(outcome)
    })
  })

  test('does not wait for a frame that later messages hide', async () => {
    const channel = laggingChannel(1e5, [])
    const publish = (_name, frame) => [frame, 'hello'].forEach(channel.record)
    expect(await outcomeOf(targetOf({ ...channel, publish }), [2000], 1000)).toBe('done')
  })

  test('ends although nothing is recorded', async () => {
    const target = targetOf({ ...laggingChannel(1e5, []), publish() {} })
    expect(await outcomeOf(target, [2000], 4000)).toBe('done')
  })
})
