import { getEventListeners } from 'node:events'
import { afterEach, beforeEach, describe, expect, onTestFinished, test, vi } from 'vitest'
import { prepareOperations } from '../../../server/net/api/run.ts'
import { checkMessage, publish as operation } from '../../../shared/operations/publish.ts'
import { Dice } from '../../support/model/dice.ts'
import {
  after,
  backendOf,
  echoes,
  hangs,
  inTurn,
  messagesOf,
  refuses,
  resets,
  works,
} from './bed.ts'

beforeEach(() => void vi.useFakeTimers())
afterEach(() => void vi.useRealTimers())

const sleep = (ms) => new Promise((resolve) => setTimeout(resolve, ms))
const sizesOf = (requests) => requests.map(({ payloads }) => payloads.length)
const times = (length, make) => Array.from({ length }, (_, at) => make(at))

test.each([
  [1, {}, [1]],
  [300, {}, [128, 128, 44]],
  [3, { autoBatch: false }, [1, 1, 1]],
])(
  '%i concurrent publishes with %j need no timer, and requests of %j',
  async (count, options, sizes) => {
    const { publish, requests } = backendOf([works], options)
    await Promise.all(times(count, () => publish('a', 'x')))
    expect(sizesOf(requests)).toEqual(sizes)
  },
)

test.each([
  [32, [1, 1, 10, 10, 8]],
  [1, [1, 29]],
])(
  'with concurrency %i, a publish each millisecond to another channel of a distant server makes requests of %j',
  async (concurrency, sizes) => {
    const { publish, requests } = backendOf([(init) => sleep(100).then(() => works(init))], {
      concurrency,
    })
    for (let at = 0; at < 30; at++) await after(1, publish(`a${at}`, 'x'))
    await vi.advanceTimersByTimeAsync(1000)
    expect(sizesOf(requests)).toEqual(sizes)
  },
)

describe.each([{}, { autoBatch: false }])('with %j', (options) => {
  test.each([1, 2, 3])("unawaited publishes keep their channel's order (seed %i)", async (seed) => {
    const dice = new Dice(seed)
    const arrived = { a: [], b: [], c: [] }
    async function serve(init) {
      await sleep(dice.below(20))
      if (dice.oneIn(20)) return refuses(init)
      if (init.body.length > 300) return echoes(413)(init)
      for (const { channel, payload } of messagesOf(init)) arrived[channel].push(Number(payload))
      await sleep(dice.below(20))
      return works(init)
    }
    const { publish } = backendOf([serve], options)
    for (let percent = 0; percent <= 100; percent++) {
      const limit = dice.oneIn(5) ? { timeoutMs: 60_000 } : {}
      for (const job of Object.keys(arrived)) void publish(job, `${percent}`, limit)
      await vi.advanceTimersByTimeAsync(dice.below(3))
    }
    await vi.advanceTimersByTimeAsync(60_000)
    expect(Object.values(arrived)).toEqual(times(3, () => times(101, Number)))
  })

  test('a slow publish holds back only its channel, and each call keeps its own limit', async () => {
    const { publish, requests } = backendOf(
      [inTurn((init) => sleep(1500).then(() => works(init)))],
      options,
    )
    await after(1, publish('a', 'slow'))
    const abort = new AbortController()
    const calls = [
      publish('a', 'hurried', { timeoutMs: 100 }),
      publish('a', 'aborted', { signal: abort.signal }),
      publish('b', 'other'),
    ].map((call) => call.catch((error) => error.code ?? error))
    abort.abort('stop')
    expect(await after(100, Promise.all(calls))).toEqual(['TIMEOUT', 'stop', 1])
    const last = publish('a', 'last')
    expect([await after(1300, last), await after(200, last)]).toEqual(['pending', 1])
    expect(requests.flatMap(({ payloads }) => payloads)).toEqual(['slow', 'other', 'last'])
  })
})

const SAMPLES = { string: 'a', integer: 1, boolean: true }
const OPTIONS = Object.entries(operation.input.properties)
  .filter(([name]) => !['channel', 'payload', 'b64payload', 'messages'].includes(name))
  .map(([name, schema]) => ({ [name]: schema.enum?.[0] ?? schema.minimum ?? SAMPLES[schema.type] }))

// The server would reject the batch, and the library would send each message alone, without an error.
test.each(OPTIONS)('the option %j of publish travels in a batch', async (option) => {
  vi.useRealTimers()
  const validate = await prepareOperations()
  const bodies = []
  const backend = backendOf([(init) => (bodies.push(JSON.parse(init.body)), works(init))])
  await Promise.all([backend.publish('a', 'x', option), backend.publish('a', 'y')])
  await Promise.all([backend.emit('a', 'x', 1, option), backend.emit('a', 'y')])
  await backend.publishBatch([
    { channel: 'a', payload: 'x', ...option },
    { channel: 'a', payload: 'y' },
  ])
  expect(bodies).toMatchObject(times(3, () => ({ messages: [option, {}] })))
  for (const body of bodies) {
    validate(operation.input, body)
    body.messages.forEach(checkMessage)
  }
})

test('a timeout and a signal end only their own call, which is not sent again', async () => {
  const lost = (init) => sleep(100).then(() => resets(init))
  const { publish, requests } = backendOf([
    (init) =>
      (init.body?.includes('late') ? lost : init.body?.includes('kept') ? works : hangs)(init),
  ])
  const [early, late, never] = times(3, () => new AbortController())
  const calls = [
    publish('a', 'early', { signal: early.signal }),
    publish('a', 'late', { signal: late.signal }),
    publish('a', 'kept', { signal: never.signal }),
    publish('b', 'hurried', { timeoutMs: 2 }),
  ].map((call) => call.catch((error) => error.code ?? error))
  early.abort('early')
  setTimeout(() => late.abort('late'), 50)
  expect(await after(50, Promise.all(calls.toSpliced(2, 1)))).toEqual(['early', 'late', 'UNKNOWN'])
  expect(await after(5000, calls[2])).toBe(1)
  const shared = requests.filter(({ payloads }) => payloads.includes('kept'))
  expect(shared.map(({ payloads }) => payloads)).toEqual([['late', 'kept'], ['kept']])
  expect(shared[1].headers['idempotency-key']).toBe(`${shared[0].headers['idempotency-key']}/1`)
  expect(getEventListeners(never.signal, 'abort')).toEqual([])
})

test('on workerd, calls wait for no request of an earlier task', async () => {
  vi.stubGlobal('WebSocketPair', {})
  onTestFinished(() => vi.unstubAllGlobals())
  const { publish, requests } = backendOf([hangs], { concurrency: 1 })
  for (let task = 0; task < 4; task++)
    await after(0, Promise.all(times(3, () => publish('a', 'x'))))
  expect(sizesOf(requests)).toEqual([3, 3, 3, 3])
})

test.each([
  [{}, { code: 'UNKNOWN', retry: false }],
  [{ id: 'mine' }, { code: 'UNREACHABLE', retry: true }],
])('an outage between the parts of a batch with %j gives %j', async (more, error) => {
  const { publishBatch, requests } = backendOf([
    (init) => (requests.length > 1 ? refuses : works)(init),
  ])
  const call = publishBatch(times(300, () => ({ channel: 'a', payload: 'x', ...more })))
  expect(await after(5000, call)).toMatchObject({
    ...error,
    receivers: times(300, (at) => (at < 128 ? 1 : null)),
  })
})

/** Runs the real operation over a store of ids, behind a proxy that loses requests and responses. A payload is its own receiver count. */
function faultyServer(dice) {
  const [ids, arrived] = [new Map(), []]
  async function send([, id, channel, payload]) {
    const fail = (message) => ({ type: 'error', message })
    if (channel === 'denied') return fail('NOPERM denied')
    if (dice.oneIn(40)) return fail('TRYAGAIN not published')
    if (!ids.has(id)) arrived.push(ids.set(id, payload).get(id))
    if (ids.get(id) !== payload) return fail('KEYREUSED')
    return dice.oneIn(40) ? fail('TRYAGAIN no reply') : Number(payload)
  }
  async function serve(init) {
    if (init.method !== 'POST') return works(init)
    await sleep(dice.below(30))
    if (init.body.length > 1500) return echoes(413)(init)
    if (messagesOf(init).some(({ channel }) => channel === 'blocked')) return echoes(403)(init)
    if (dice.oneIn(10)) return dice.pick([refuses, hangs])(init)
    const response = await operation
      .run({ send, defaultId: init.headers['idempotency-key'] }, JSON.parse(init.body))
      .then(
        (result) => Response.json(result),
        (error) => Response.json({ error }, { status: error.retry ? 503 : 400 }),
      )
    return dice.oneIn(6) ? dice.pick([resets, hangs, echoes(502), echoes(429)])(init) : response
  }
  return { serve, arrived }
}

test.each(times(12, (seed) => seed + 1))(
  'under faults, each call has its own outcome, and no message arrives twice (seed %i)',
  async (seed) => {
    const dice = new Dice(seed)
    const random = vi.spyOn(Math, 'random').mockImplementation(() => dice.unit())
    onTestFinished(() => random.mockRestore())
    const { serve, arrived } = faultyServer(dice)
    const { publish } = backendOf([serve, serve, serve], { timeoutMs: 600_000 })
    const starts = times(4, (at) => sleep(at * 7))
    const calls = times(150, async (at) => {
      const kind = dice.oneIn(10) ? dice.pick(['denied', 'blocked', 'invalid', 'aborted']) : 'good'
      const abort = new AbortController()
      if (kind === 'aborted') setTimeout(() => abort.abort({ code: 'aborted' }), dice.below(100))
      await dice.pick(starts)
      const options = { signal: abort.signal, ...(dice.oneIn(5) && { id: `own ${at}` }) }
      const outcome = await publish(kind, kind === 'invalid' ? undefined : `${at}`, options).catch(
        (error) => (error.cause ?? error).code,
      )
      return { at, kind, outcome }
    })
    const outcomes = await after(3_600_000, Promise.all(calls))
    const wrong = outcomes.filter(({ at, kind, outcome }) => {
      const code = { denied: 'NOPERM', blocked: 'BADRESPONSE', invalid: 'BADREQUEST' }[kind]
      if (kind === 'aborted' && outcome === kind) return false
      return outcome !== (code ?? at) || arrived.includes(`${at}`) !== !code
    })
    expect(wrong).toEqual([])
    expect(new Set(arrived).size).toBe(arrived.length)
  },
)
