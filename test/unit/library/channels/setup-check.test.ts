import { afterEach, beforeEach, expect, test, vi } from 'vitest'
import { familiesOf } from '../../../../server/library/channels/family.ts'
import { checkSetupOnce } from '../../../../server/library/channels/setup-check.ts'
import { BackendError, defineChannels, payload } from '../../../../server/library/index.ts'

beforeEach(() => void vi.useFakeTimers())
afterEach(() => void vi.useRealTimers())

const fails =
  (code, retry = false) =>
  () =>
    Promise.reject(new BackendError({ code, message: code, retry }))
const answers = (verdict) => async () => ({ verdicts: [verdict] })
const hooked = (hook) => answers({ allowed: true, hook })

/** Uses a backend for half an hour. */
async function reportsOf(methods, definition = { schema: payload(), publish: () => true }) {
  const families = familiesOf(defineChannels({ 'room:{id}': definition }))
  const all = { history: fails('NOHISTORY'), token: async () => 'token', ...methods }
  const reports = []
  for (let minute = 0; minute < 30; minute++) {
    checkSetupOnce(families, all, (text) => reports.push(text))
    await vi.advanceTimersByTimeAsync(60_000)
  }
  return reports
}

test.each([
  ['has no hook', hooked(undefined)],
  ['has a hook for only some names', hooked('room:[a-z]*')],
  [
    'loses its hook',
    vi.fn<() => unknown>(hooked(undefined)).mockImplementationOnce(hooked('room:*')),
  ],
  ['is not configured in the backend', fails('CONFIG')],
  ['denies the question', fails('NOPERM')],
  ['rejects the password', fails('WRONGPASS')],
  ['never answers', fails('UNREACHABLE', true)],
  ['has revoked the probe', answers({ allowed: false, revocation: 'all' })],
  ['has too low a ceiling', answers({ allowed: false, ceiling: 'browsers' })],
])('reports an unvalidated schema once if the server %s', async (_name, explain) => {
  const reports = await reportsOf({ explain })
  expect(reports).toEqual([expect.stringContaining('publish-hook room:* ')])
  expect(reports[0]).toContain('not validated')
})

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
  ...['*', 'room:*', 'room:{id}'].map((hook) => [`the hook ${hook}`, { explain: hooked(hook) }]),
  [
    'a later outage',
    {
      explain: vi.fn<() => unknown>(fails('UNREACHABLE', true)).mockImplementationOnce(hooked('*')),
    },
  ],
  ['a backend that mints no tokens', { token: fails('CONFIG') }],
  ['a family that pages only read', { explain: fails('CONFIG') }, { schema: payload() }],
])('does not report %s', async (_name, methods, definition) => {
  expect(await reportsOf(methods, definition)).toEqual([])
})
