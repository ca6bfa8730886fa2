import { afterEach, beforeEach, expect, test, vi } from 'vitest'
import { templatesOf } from '../../../../server/backend/channels/template.ts'
import { checkSetupOnce } from '../../../../server/backend/channels/setup-check.ts'
import { BackendError, defineChannels, payload } from '../../../../server/backend/index.ts'

beforeEach(() => void vi.useFakeTimers())
afterEach(() => void vi.useRealTimers())

const fails =
  (code, retry = false) =>
  () =>
    Promise.reject(new BackendError({ code, message: code, retry }))
const answers = (verdict) => async () => ({ verdicts: [verdict] })

/** Uses a backend for half an hour. */
async function reportsOf(methods, definition = { schema: payload(), publish: () => true }) {
  const templates = templatesOf(defineChannels({ 'room:{id}': definition }))
  const all = { history: fails('NOHISTORY'), token: async () => 'token', ...methods }
  const reports = []
  for (let minute = 0; minute < 30; minute++) {
    checkSetupOnce(templates, all, (text) => reports.push(text))
    await vi.advanceTimersByTimeAsync(60_000)
  }
  return reports
}

test.each([
  [{ history: true, publish: () => true }, false, 1],
  [{ history: { sender: true } }, false, 1],
  [{ history: true, publish: () => true }, true, 0],
  // The channel has no history rule at the server.
  [{ history: true, publish: () => true }, undefined, 0],
  [{ history: { sender: false }, publish: () => true }, false, 0],
  [{ publish: () => true }, false, 0],
])('%o with the sender %s gets %i reports', async (definition, sender, count) => {
  const explain = ({ action }) =>
    answers({ allowed: true, ...(action === 'publish' && { sender }) })()
  expect(await reportsOf({ history: async () => ({}), explain }, definition)).toEqual(
    Array(count).fill(expect.stringContaining('Set sender yes in its history rule for room:*.')),
  )
})

test.each([
  ['a missing hook, which the server reports to pages', { explain: answers({ allowed: true }) }],
  ['an outage', { explain: fails('UNREACHABLE', true) }],
  ['a backend that mints no tokens', { token: fails('CONFIG') }],
  ['a backend that may not ask', { explain: fails('NOPERM') }],
])('does not report %s', async (_name, methods) => {
  expect(await reportsOf(methods)).toEqual([])
})

test('asks again after an outage, and reports a lasting failure once', async () => {
  const explain = vi.fn<() => unknown>(fails('WRONGPASS'))
  explain.mockImplementationOnce(fails('UNREACHABLE', true))
  expect(await reportsOf({ explain })).toEqual([expect.stringContaining('WRONGPASS')])
})
