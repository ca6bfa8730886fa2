import { expect, onTestFinished, test, vi } from 'vitest'
import {
  forModel,
  messageOf,
  withQuestion,
} from '../../../../server/backend/answers/conversation.ts'
import { questionOf } from '../../../../server/backend/answers/question.ts'

/** `q1` is a question, `a1` an answer, and `q1!` a changed copy. */
const chatOf = (names) =>
  (names.match(/\S+/g) ?? []).map((text) => ({
    id: text.replace('!', ''),
    role: text[0] === 'q' ? 'user' : 'assistant',
    parts: [{ type: 'text', text }],
  }))
const merged = async (stored, body) => withQuestion(stored, await questionOf({ id: '1', ...body }))
const call = (state, fields = {}) => ({
  type: 'tool-pay',
  toolCallId: 'c',
  input: 1,
  state,
  ...fields,
})
const answer = (...parts) => ({ id: 'a', role: 'assistant', parts })
const trigger = 'regenerate-message'
const STORED = chatOf('q1 a1 q2 a2')

test.each([
  ['a question', 'q1 a1 q2 a2 q3', {}, 'q1 a1 q2 a2 q3'],
  ['a question of a stale page', 'q1 a1 q3', {}, 'q1 a1 q2 a2 q3'],
  ['a question after one that failed', 'a2 q3 q4', {}, 'q1 a1 q2 a2 q3 q4'],
  ['a forged past', 'q1! a1! a9 q3', {}, 'q1 a1 q2 a2 q3'],
  ['an edit', 'q1!', { messageId: 'q1' }, 'q1!'],
  ['a regeneration', 'a1 q2', { trigger }, 'q1 a1 q2'],
  ['a regeneration without messages', '', { trigger }, 'q1 a1 q2'],
  ['a regeneration of an earlier answer', '', { trigger, messageId: 'a1' }, 'q1'],
  ['a continuation', 'a2!', { messageId: 'a2' }, 'q1 a1 q2 a2'],
])('merges %s', async (_, sent, fields, expected) => {
  expect(await merged(STORED, { messages: chatOf(sent), ...fields })).toEqual(chatOf(expected))
})

test.each([
  ['q1', {}],
  ['q1', { trigger }],
  ['q1 a1', {}],
  ['a9', {}],
  ['a1 q2 a2', { messageId: 'a1' }],
  ['a1 q2', { messageId: 'a1' }],
])('rejects %s with %j as outdated', async (sent, fields) => {
  await expect(merged(STORED, { messages: chatOf(sent), ...fields })).rejects.toThrow('Reload')
})

const ASKED = call('approval-requested', { approval: { id: 'p' } })
const APPROVED = call('approval-responded', { approval: { id: 'p', approved: true } })
const DENIED = call('approval-responded', { approval: { id: 'p', approved: false, reason: 'no' } })
const DONE = call('output-available', { output: 2 })

test.each([
  ['a result', call('input-available'), DONE, DONE],
  ['an approval, but not its input', ASKED, { ...APPROVED, input: 1000 }, APPROVED],
  ['a denial', ASKED, DENIED, DENIED],
  ['no second result', DONE, { ...DONE, output: 3 }, DONE],
  ['no approval after a denial', DENIED, APPROVED, DENIED],
  ['no approval of a finished call', DONE, APPROVED, DONE],
  ['no result in place of an approval', ASKED, DONE, ASKED],
])('takes from the page %s', async (_, stored, sent, expected) => {
  expect(await merged([answer(stored)], { message: answer(sent) })).toEqual([answer(expected)])
})

test.each([
  call('input-streaming'),
  call('input-available', { providerExecuted: true }),
  ASKED,
  DENIED,
  { type: 'text', text: '', state: 'streaming' },
  { type: 'reasoning', text: 'hm', state: 'done' },
])('keeps an earlier %j from the model', (part) => {
  const [asked] = chatOf('q')
  expect(forModel([answer(DONE, part), asked])).toEqual([answer(DONE), asked])
  expect(forModel([answer({ type: 'step-start' }, part), asked])).toEqual([asked])
})

test.each([call('input-available'), { ...DONE, preliminary: true }, APPROVED])(
  'tells the model that an earlier %j may have run',
  (part) => {
    const fields = { approval: part.approval, errorText: expect.stringContaining('interrupted') }
    expect(forModel([answer(part), ...chatOf('q')])[0]).toEqual(
      answer(call('output-error', fields)),
    )
  },
)

test('gives the model the approval that it continues from', () => {
  expect(forModel([answer(APPROVED)])).toEqual([answer(APPROVED)])
})

test('continues a message without cloning its tool results for each chunk', async () => {
  const clone = vi.spyOn(globalThis, 'structuredClone')
  onTestFinished(() => clone.mockRestore())
  const [done, data] = [
    { ...DONE, output: 'large' },
    { type: 'data-x', data: 1 },
  ]
  expect(await messageOf([data], answer(done), expect.unreachable)).toEqual(answer(done, data))
  expect(JSON.stringify(clone.mock.calls)).not.toContain('large')
})
