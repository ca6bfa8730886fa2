import { afterEach, beforeEach, expect, test, vi } from 'vitest'
import { templatesOf } from '../../../../server/backend/channels/template.ts'
import { SchemaTimeError } from '../../../../server/backend/channels/schema-time.ts'
import { validating } from '../../../../server/backend/channels/validating.ts'
import { defineChannels } from '../../../../server/backend/index.ts'

/** The time that code has blocked the thread, on top of that of the timers. */
let blockedMs = 0
const block = (ms) => void (blockedMs += ms)
const wait = (ms) => new Promise((resolve) => setTimeout(resolve, ms))

beforeEach(() => {
  vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout', 'Date'] })
  const startMs = Date.now()
  blockedMs = 0
  vi.spyOn(performance, 'now').mockImplementation(() => Date.now() - startMs + blockedMs)
})
afterEach(() => {
  vi.useRealTimers()
  vi.restoreAllMocks()
})

/** @returns A function that sends a message, which `work` gets in the schema. */
function application(work, hook = () => undefined) {
  const validate = (value) => {
    const done = work(value)
    return done ? done.then(() => ({ value })) : { value }
  }
  const schema = { '~standard': { version: 1, validate } }
  const check = validating(templatesOf(defineChannels({ room: { schema } })), hook)
  return (sub, value) =>
    check({ channel: 'room', payload: `${value}`, user: `jwt:${sub}`, sub }).then(
      () => 'passed',
      (error) => (error instanceof SchemaTimeError ? 'later' : error),
    )
}

async function afterPromises(ms) {
  for (let step = 0; step < 20; step++) await Promise.resolve()
  block(ms)
}

test.each([
  ['a user', block, () => 'ann', 0.2],
  ['a user with an asynchronous schema', afterPromises, () => 'ann', 0.2],
  ['guests', block, () => `guest~${Math.random()}`, 0.6],
])('a flood of %s leaves the thread and the schema to others', async (_name, work, sub, share) => {
  const send = application(work)
  const others = new Set()
  while (performance.now() < 30_000) {
    for (let connection = 0; connection < 8; connection++) void send(sub(), 100)
    others.add(await send('bob', 0))
    await vi.advanceTimersByTimeAsync(100)
  }
  expect(blockedMs / performance.now()).toBeLessThan(share)
  expect([...others]).toEqual(['passed'])
})

test('one connection with costly messages is slowed down, and loses none', async () => {
  const send = application(block)
  for (let count = 0; count < 20; count++) {
    const outcome = send('ann', 50)
    await vi.runAllTimersAsync()
    expect(await outcome).toBe('passed')
  }
  expect(blockedMs / performance.now()).toBeLessThan(0.2)
})

test("a schema's wait for I/O, and the time in a hook, cost nothing", async () => {
  const send = application(wait, () => block(5_000))
  for (let count = 0; count < 3; count++) {
    const outcome = send('ann', 5_000)
    await new Promise(setImmediate)
    await vi.runAllTimersAsync()
    expect(await outcome).toBe('passed')
  }
  const atOnce = application(block, () => block(5_000))
  expect([await atOnce('ann', 0), await atOnce('ann', 0)]).toEqual(['passed', 'passed'])
})
