import { expect, test } from 'vitest'
import { verdictOf } from '../../../server/hook/verdict.ts'

test.each<[unknown, object]>([
  [undefined, { outcome: 'passed' }],
  [{}, { outcome: 'passed' }],
  [{ drop: false, reject: undefined }, { outcome: 'passed' }],
  [{ payload: '' }, { outcome: 'replaced', payload: Buffer.alloc(0) }],
  [
    { payload: 'é', drop: false },
    { outcome: 'replaced', payload: Buffer.from('é') },
  ],
  [{ payload: Uint8Array.of(255) }, { outcome: 'replaced', payload: Buffer.of(255) }],
  [{ b64payload: '/w==' }, { outcome: 'replaced', payload: Buffer.of(255) }],
  [{ drop: true }, { outcome: 'dropped', answer: 0 }],
  [{ reject: 'é' }, { outcome: 'rejected', answer: 'REJECTED \xc3\xa9' }],
  [{ reject: '' }, { outcome: 'rejected', answer: 'REJECTED the message was rejected' }],
])('reads %j', (answer, verdict) => {
  expect(verdictOf(answer)).toEqual(verdict)
})

test.each<[unknown]>([
  [null],
  [false],
  [true],
  ['ok'],
  [[]],
  [new Error('returned instead of thrown')],
  [new Map()],
  [{ rejected: 'typo' }],
  [{ reject: true }],
  [{ reject: null }],
  [{ drop: 'yes' }],
  [{ payload: null }],
  [{ payload: { text: 'hi' } }],
  [{ b64payload: 'not base64!' }],
  [{ payload: 'a', reject: 'b' }],
])('%j is malformed', (answer) => {
  expect(() => verdictOf(answer)).toThrow(/^the answer /)
})

test('the text of a rejection is bounded, and stays on one line', () => {
  const { answer } = verdictOf({ reject: `a\r\n+OK\0${'é'.repeat(10_000)}` })
  expect(answer).toMatch(/^REJECTED a[ -\xff]{200,255}$/)
})
