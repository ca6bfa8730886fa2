import { getEventListeners } from 'node:events'
import { afterEach, beforeEach, expect, test, vi } from 'vitest'
import { publishStream, readStream, StreamError } from '../../../../../web/ai/stream/index.ts'
import { manualSource, streamBed, watch } from '../../../../support/client/streams.ts'

beforeEach(() => void vi.useFakeTimers())
afterEach(() => void vi.useRealTimers().unstubAllGlobals())
const pass = (ms: number) => vi.advanceTimersByTimeAsync(ms)

/** A stream whose producer has sent `a` and `b`, and sends further frames by hand. */
function started(options = {}) {
  const { server, client } = streamBed(options)
  const handle = { channel: 'answer:9', position: server.position }
  const send = (frame) =>
    server.publish(
      'answer:9',
      typeof frame === 'string' ? frame : JSON.stringify({ id: 'x', ...frame }),
    )
  send({ seq: 0, start: handle.position, chunks: ['a', 'b'] })
  return { server, client, handle, send }
}

const sending = (frame) => (bed) => bed.send(frame)
const MALFORMED = [
  'hello',
  'null',
  '[]',
  { id: 1, seq: 1 },
  { seq: '1' },
  { seq: -1 },
  { seq: 0 },
  { seq: 1, chunks: 'c' },
  { seq: 1, chunks: {} },
  { seq: 1, chunks: '"c"' },
  { seq: 1, chunks: '["c', more: true, end: true },
  { seq: 1, end: 'no' },
  { seq: 1, error: {} },
]

test.each([
  ['the end frame', 'end', sending({ seq: 1, end: true, unknown: 1 })],
  ['an error frame', 'ERR_STREAM_FAILED', sending({ seq: 1, error: '', end: true })],
  ['a cancellation', 'ERR_STREAM_ABORTED', sending({ seq: 1, error: 'x', aborted: true })],
  ...[
    ['ERR_STREAM_FRAME', { chunks: ['d'] }],
    ['ERR_STREAM_FRAME', { end: true }],
    ['ERR_STREAM_FAILED', { error: 'x' }],
  ].map(([code, frame]: [string, object]) => [
    `half a chunk and ${JSON.stringify(frame)}`,
    code,
    ({ send }) =>
      [
        { seq: 1, chunks: '["c', more: true },
        { seq: 2, ...frame },
      ].forEach(send),
  ]),
  ['a lost frame', 'ERR_STREAM_GAP', sending({ seq: 2, chunks: ['d'], end: true })],
  [
    'a gap',
    'ERR_STREAM_GAP',
    ({ server, send }) => {
      server.closeAll()
      send({ seq: 1, end: true })
      server.trim('answer:9')
    },
  ],
  [
    'a second stream with its handle',
    'ERR_STREAM_FRAME',
    ({ send, handle }) => send({ id: 'y', seq: 0, start: handle.position }),
  ],
  ['a revocation', 'ERR_STREAM_DENIED', ({ server }) => server.deny('answer:*')],
  ['a rejected login', 'ERR_STREAM_DENIED', ({ server }) => server.revoke()],
  ['close()', 'ERR_STREAM_CLOSED', ({ client }) => client.close()],
  ['disconnect()', 'ERR_STREAM_OFFLINE', ({ client }) => client.disconnect()],
  ['a stopped server', 'ERR_STREAM_OFFLINE', ({ server }) => server.stop()],
  ['silence', 'ERR_STREAM_TIMEOUT', () => {}],
  ...MALFORMED.map((frame) => [JSON.stringify(frame), 'ERR_STREAM_FRAME', sending(frame)]),
])('after %s, a slow reader gets its chunks and then %s', async (cause, outcome, act) => {
  const bed = started()
  const { signal } = new AbortController()
  const stream = readStream(bed.client, bed.handle, { signal })
  await pass(0)
  act(bed)
  await pass(60_000)
  const seen = await watch(stream).settled
  expect(seen).toMatchObject({ chunks: ['a', 'b'], outcome })
  expect(seen.error instanceof StreamError).toBe(outcome !== 'end')
  expect(Object(seen.error).channel).toBe(cause === 'a revocation' ? 'answer:9' : undefined)
  expect([bed.server.subscribers('answer:9'), getEventListeners(signal, 'abort')]).toEqual([0, []])
})

test('times out 15 s after its last frame, whatever another stream sends', async () => {
  const { client, handle, send } = started()
  const seen = watch(readStream(client, handle))
  await pass(10_000)
  send({ seq: 1 })
  await pass(14_999)
  send({ id: 'y', seq: 2, chunks: ['other'] })
  expect(seen.outcome).toBe('reading')
  await pass(1)
  expect(seen).toMatchObject({ chunks: ['a', 'b'], outcome: 'ERR_STREAM_TIMEOUT' })
})

test('silence is a timeout again once a frame has followed a gap', async () => {
  const { server, client, handle, send } = started()
  const seen = watch(readStream(client, handle))
  await pass(0)
  server.closeAll()
  send({ id: 'y', seq: 1 })
  server.trim('answer:9')
  await pass(5000)
  send({ seq: 1, chunks: ['c'] })
  await pass(15_000)
  expect(seen).toMatchObject({ chunks: ['a', 'b', 'c'], outcome: 'ERR_STREAM_TIMEOUT' })
})

test.each([
  [6900, 'end'],
  [8000, 'ERR_STREAM_TIMEOUT'],
])('a producer that is back %i ms after its reader leads to %s', async (ms, outcome) => {
  const { server, client, handle, send } = started()
  const seen = watch(readStream(client, handle))
  await pass(4000)
  server.stop()
  await pass(10_000)
  server.start()
  client.retry()
  await pass(ms)
  send({ seq: 1, end: true })
  await pass(0)
  expect(seen.outcome).toBe(outcome)
})

test('repeated reconnects do not hide a silent producer', async () => {
  const { server, client, handle } = started()
  const seen = watch(readStream(client, handle))
  for (let count = 0; count < 12; count++) {
    await pass(2000)
    server.closeAll()
    await pass(0)
    client.retry()
  }
  expect(seen.outcome).toBe('ERR_STREAM_TIMEOUT')
})

test.each([
  ['a quiet source', () => {}],
  ['an outage', (server) => server.stop()],
])('outlasts ten minutes of %s', async (_, act) => {
  const { server, client } = streamBed()
  const source = manualSource()
  const handle = await publishStream(server, 'answer:9', source.chunks)
  const seen = watch(readStream(client, handle, { offlineMs: Infinity }))
  await pass(0)
  act(server)
  await pass(600_000)
  server.start()
  source.write('a')
  source.end()
  await pass(60_000)
  expect(seen).toMatchObject({ chunks: ['a'], outcome: 'end' })
})

test.each([
  [
    'its first frame was evicted',
    'ERR_STREAM_EXPIRED',
    0,
    ({ send }) => send({ seq: 1, end: true }),
  ],
  ['its epoch is unknown', 'ERR_STREAM_EXPIRED', 0, ({ handle }) => (handle.position = '77-0')],
  [
    'no stream starts at its handle',
    'ERR_STREAM_EXPIRED',
    15_000,
    ({ handle }) => (handle.channel += '0'),
  ],
  [
    'its channel has no rule',
    'ERR_STREAM_NO_HISTORY',
    0,
    ({ handle }) => (handle.channel = 'other'),
  ],
  ['its channel is denied', 'ERR_STREAM_DENIED', 0, ({ server }) => server.deny('*')],
  ['its client is closed', 'ERR_STREAM_CLOSED', 0, ({ client }) => client.close()],
])('a late reader gets no chunk if %s, but %s', async (_, outcome, ms, act) => {
  const bed = started({ count: 1 })
  act(bed)
  const seen = watch(readStream(bed.client, bed.handle))
  await pass(ms)
  expect(seen).toMatchObject({ chunks: [], outcome })
  bed.client.close()
  expect(vi.getTimerCount()).toBe(0)
})

test.each([
  undefined,
  null,
  '{"channel":"a","position":"1-0"}',
  {},
  Promise.resolve(),
  { channel: '', position: '1-0' },
  ...[undefined, 5, '', '5', '0-0', 'start', 'now', '$', '1-0\n', { last: 1 }].map((position) => ({
    channel: 'a',
    position,
  })),
])('rejects the handle %j', (handle) => {
  expect(() => readStream(streamBed().client, handle)).toThrow(
    expect.objectContaining({ code: 'ERR_STREAM_HANDLE' }),
  )
})

test.each([
  { timeoutMs: 0 },
  { timeoutMs: '5' },
  { offlineMs: NaN },
  { signal: new AbortController() },
])('rejects the option %o', (options) => {
  const { client, handle } = started()
  expect(() => readStream(client, handle, options)).toThrow(`${Object.keys(options)[0]} must be`)
  client.close()
  expect(vi.getTimerCount()).toBe(0)
})

test.each(['before', 'during', 'after'])(
  'an abort %s the stream discards unread chunks',
  async (when) => {
    const { server, client, handle, send } = started()
    const abort = new AbortController()
    if (when === 'before') abort.abort('enough')
    if (when === 'after') send({ seq: 1, end: true })
    const stream = readStream(client, handle, abort)
    await pass(0)
    abort.abort('enough')
    await pass(0)
    expect(await watch(stream).settled).toMatchObject({ chunks: [], error: 'enough' })
    expect(server.subscribers('answer:9')).toBe(0)
  },
)

class NotIterable extends ReadableStream {
  [Symbol.asyncIterator] = undefined
}

test.each([ReadableStream, NotIterable])('leaving a loop unsubscribes, with %o', async (Stream) => {
  vi.stubGlobal('ReadableStream', Stream)
  const { server, client, handle } = started()
  for await (const chunk of readStream(client, handle)) if (chunk === 'b') break
  await pass(0)
  expect(server.subscribers('answer:9')).toBe(0)
})
