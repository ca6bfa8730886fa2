import { afterEach, beforeEach, expect, test, vi } from 'vitest'
import { hasChanged } from '../../../../server/backend/answers/changes.ts'

beforeEach(() => void vi.useFakeTimers())
afterEach(() => void vi.useRealTimers())

/** Waits for 300 chat logs, of which every seventh has a new entry. */
async function waitForAll(failing?, code?) {
  const reads = []
  async function read(positions) {
    const channels = Object.keys(positions)
    reads.push(channels.length)
    if (channels.includes(failing)) throw Object.assign(new Error(code), { code, retry: false })
    return { messages: channels.filter((name) => name % 7 === 0).map((channel) => ({ channel })) }
  }
  const backend = { read }
  const waits = Array.from({ length: 300 }, (_, at) =>
    hasChanged(backend, `${at}`, '1-1', 5000, undefined).catch((error) => error.code),
  )
  await vi.advanceTimersByTimeAsync(500)
  return { reads, outcomes: await Promise.all(waits) }
}

const CHANGED = Array.from({ length: 300 }, (_, at) => at % 7 === 0)

test('waits beyond the long polls share their reads', async () => {
  expect(await waitForAll()).toEqual({
    reads: [...Array(16).fill(1), 128, 128, 28],
    outcomes: CHANGED,
  })
})

test.each([
  ['GAP', true],
  ['NOPERM', 'NOPERM'],
])('%s of one channel affects no other', async (code, outcome) => {
  expect((await waitForAll('100', code)).outcomes).toEqual(CHANGED.with(100, outcome))
})
