import { getEventListeners } from 'node:events'
import { Readable } from 'node:stream'
import { afterEach, beforeEach, expect, test, vi } from 'vitest'
import { publishStream } from '../../../../web/ai/stream/index.ts'
import { manualSource } from '../../../support/client/streams.ts'

beforeEach(() => void vi.useFakeTimers())
afterEach(() => void vi.useRealTimers().restoreAllMocks())
const pass = (ms: number) => vi.advanceTimersByTimeAsync(ms)

function recorder() {
  const publish = vi.fn<(channel: string, payload: string) => unknown>()
  const frames = () =>
    publish.mock.calls.map(([, payload]) => ({ ...JSON.parse(payload), id: undefined }))
  return { position: '5-7', publish, frames }
}

async function start(options = {}) {
  const [target, source] = [recorder(), manualSource()]
  return { target, source, handle: await publishStream(target, 'answer:9', source.chunks, options) }
}

test('sends the first chunk at once, merges the next for 40 ms, and ends without a wait', async () => {
  const { signal } = new AbortController()
  const { target, source, handle } = await start({ signal })
  expect(JSON.stringify(handle)).toBe('{"channel":"answer:9","position":"5-7"}')
  source.write('a')
  await pass(0)
  source.write('b')
  await pass(39)
  expect(target.frames()).toEqual([
    { seq: 0, start: '5-7' },
    { seq: 1, chunks: ['a'] },
  ])
  source.write('c')
  await pass(1)
  source.write('d')
  source.end()
  await handle.done
  expect(target.frames().slice(2)).toEqual([
    { seq: 2, chunks: ['b', 'c'] },
    { seq: 3, chunks: ['d'], end: true },
  ])
  expect([vi.getTimerCount(), getEventListeners(signal, 'abort')]).toEqual([0, []])
})

test('sends heartbeats in a pause, and the whole burst after it without a wait', async () => {
  const { target, source } = await start()
  source.write('start')
  await pass(10_001)
  source.write('step', 'text', 'word')
  await pass(1)
  expect(target.frames().slice(2)).toEqual([
    { seq: 2 },
    { seq: 3 },
    { seq: 4, chunks: ['step', 'text', 'word'] },
  ])
})

test('keeps a large chunk whole by default, so that it is one message of the history', async () => {
  const [target, large] = [recorder(), 'x'.repeat(150_000)]
  const { done } = await publishStream(target, 'answer:9', [large])
  await Promise.all([done, pass(1000)])
  expect(target.frames().flatMap(({ chunks = [] }) => chunks)).toEqual([large])
})

test.each(['x', '語', '😀', '\ud83d', '"', '\\', '\0'])(
  'splits a large chunk of %j into strings that fit a request',
  async (unit) => {
    const [target, large] = [recorder(), unit.repeat(150_000)]
    const { done } = await publishStream(target, 'answer:9', ['a', 'b', large], { split: true })
    await Promise.all([done, pass(1000)])
    for (const call of target.publish.mock.calls)
      expect(Buffer.byteLength(JSON.stringify(call))).toBeLessThan(61_000)
    const sent = target.frames().map(({ chunks }) => chunks)
    expect(sent.filter(Array.isArray).flat()).toEqual(['a', 'b'])
    expect(sent.filter((chunks) => typeof chunks === 'string').join('')).toBe(
      JSON.stringify([large]),
    )
  },
)

const rejecting = (message) => () => Promise.reject(new Error(message))

test.each([
  ['a gap', rejecting('GAP lost'), '5-9', 'ERR_STREAM_PUBLISH'],
  ['a new epoch', rejecting('GAP lost'), '6-9', undefined],
  ['a denial', rejecting('NOPERM xread'), '5-9', undefined],
  ['no reply', () => new Promise(() => {}), '5-9', undefined],
])('ends the stream if the check of a large chunk meets %s', async (_, reply, position, code) => {
  const { target, source, handle } = await start()
  const read = () => {
    target.position = position
    return reply()
  }
  Object.assign(target, { read })
  const failure = handle.done.catch((error) => error.code)
  source.write('x'.repeat(100_000))
  source.end()
  await pass(10_000)
  expect([await failure, target.frames().at(-1).end]).toEqual([code, true])
})

function* reused() {
  for (const chunk = { n: 1 }; chunk.n < 4; chunk.n++) yield chunk
}
const THREE = [{ n: 1 }, { n: 2 }, { n: 3 }]

test.each([
  ['an array', () => THREE],
  ['a generator that reuses its object', reused],
  [
    'an async generator',
    async function* () {
      yield* THREE
    },
  ],
  ['a Node.js stream', () => Readable.from(THREE)],
])('reads %s', async (_, make) => {
  const target = recorder()
  await (
    await publishStream(target, 'answer:9', make())
  ).done
  expect(target.frames().flatMap(({ chunks = [] }) => chunks)).toEqual(THREE)
})

test('an endless source yields to timers, waits for a slow target, and is closed when that times out', async () => {
  const target = recorder()
  let [count, isClosed] = [0, false]
  function* endless() {
    try {
      for (;;) yield `${count++}`.padEnd(1000)
    } finally {
      isClosed = true
    }
  }
  const failure = (await publishStream(target, 'answer:9', endless())).done.catch((error) => error)
  await pass(3)
  target.publish.mockReturnValue(new Promise(() => {}))
  const before = count
  await pass(14_000)
  expect(count - before).toBeLessThanOrEqual(2 * 17)
  await pass(2000)
  expect([(await failure).code, isClosed]).toEqual(['ERR_STREAM_PUBLISH', true])
})

test.each([[undefined], [NaN], [1n], [() => {}], [new Uint8Array(1)], [new Map()], [{ n: 1n }]])(
  'fails at the chunk %o, after those before it',
  async (chunk) => {
    const { target, source, handle } = await start()
    source.write('a', chunk, 'b')
    await expect(handle.done).rejects.toThrow(TypeError)
    expect(target.frames().flatMap(({ chunks = [] }) => chunks)).toEqual(['a'])
    expect(target.frames().at(-1)).toHaveProperty('error')
    expect(source.isCancelled).toBe(true)
  },
)

test.each([
  ['The producer of the stream failed', {}],
  ['The producer of the stream failed', { errorMessage: (error) => error.cause.message }],
  ['Error: secret', { errorMessage: String }],
])('reports an error of the source to readers as "%s"', async (error, options) => {
  const { target, source, handle } = await start(options)
  source.fail(new Error('secret'))
  await expect(handle.done).rejects.toThrow('secret')
  expect(target.frames().at(-1)).toEqual({ seq: 1, error })
})

test.each([
  [true, 0],
  [false, 1],
])('if reading done is %s, a failure is logged %i times', async (reads, times) => {
  const log = vi.spyOn(console, 'error').mockReturnValue()
  const handle = await publishStream(recorder(), 'answer:9', [undefined])
  if (reads) handle.done.catch(() => {})
  await pass(1)
  expect(log).toHaveBeenCalledTimes(times)
})

test('an abort cancels a waiting source, and sends what was read', async () => {
  const abort = new AbortController()
  const { target, source, handle } = await start(abort)
  for (const chunk of ['a', 'b']) {
    source.write(chunk)
    await pass(0)
  }
  abort.abort('enough')
  await expect(handle.done).rejects.toBe('enough')
  expect(target.frames().at(-1)).toMatchObject({ chunks: ['b'], aborted: true })
  expect([source.isCancelled, vi.getTimerCount()]).toEqual([true, 0])
})

test('an aborted signal publishes nothing', async () => {
  const [target, source] = [recorder(), manualSource()]
  const signal = AbortSignal.abort('enough')
  await expect(publishStream(target, 'a', source.chunks, { signal })).rejects.toBe('enough')
  expect([target.frames(), source.isCancelled]).toEqual([[], true])
})

test.each([
  ['TRYAGAIN not published', true],
  ['Socket closed unexpectedly', true],
  ['NOPERM No permissions to access a channel', false],
  ['ERR not published: too large', false],
])('after "%s", resending is %s', async (message, resends) => {
  const { target, source, handle } = await start()
  const failure = handle.done.catch((error) => error)
  target.publish.mockRejectedValue(new Error(message))
  source.write('a')
  await pass(14_000)
  expect([target.frames().length > 2, source.isCancelled]).toEqual([resends, !resends])
  await pass(2000)
  expect(await failure).toMatchObject({ code: 'ERR_STREAM_PUBLISH', cause: { message } })
})

test.each([
  [{ isReady: false }, 55_000, undefined],
  [{ status: 'reconnecting' }, 55_000, undefined],
  [{ isReady: false }, 62_000, 'ERR_STREAM_PUBLISH'],
  [{ status: 'ready' }, 16_000, 'ERR_STREAM_PUBLISH'],
])('a client with %j that replies after %i ms gives the error %s', async (state, ms, code) => {
  const { target, source, handle } = await start()
  const failure = handle.done.catch((error) => error.code)
  Object.assign(target, state)
  target.publish.mockReturnValue(new Promise((resolve) => setTimeout(resolve, ms)))
  source.end()
  await pass(ms + 1000)
  expect(await failure).toBe(code)
})

test.each([
  ['node-redis or ioredis', [undefined, 'a', []]],
  ['node-redis or ioredis', [{ publish() {} }, 'a', []]],
  ['signal must be', [recorder(), 'a', [], { signal: new AbortController() }]],
  ['errorMessage must be', [recorder(), 'a', [], { errorMessage: 'Sorry' }]],
  ['not bytes', [recorder(), 'a', Buffer.from('hi')]],
  ['channel must be', [recorder(), '', []]],
  ['chunks must be', [recorder(), 'a', undefined]],
  ['chunks must be', [recorder(), 'a', reused]],
  ['chunks must be', [recorder(), 'a', Promise.resolve([])]],
])('rejects wrong arguments with "%s"', async (message, args) => {
  await expect(publishStream(...args)).rejects.toThrow(message)
})
