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
  [{ rejected: null }],
  [{ reject: null, Reject: null }],
  [{ drop: 'yes' }],
  [{ payload: false }],
  [{ payload: '\ud83d' }],
  [{ payload: '', drop: false, reject: '' }],
  [{ Payload: '', Drop: false }],
  [{ payload: '', b64payload: null }],
  [{ Payload: 'a', Drop: true, Reject: null }],
  [{ payload: { text: 'hi' } }],
  [{ b64payload: 'not base64!' }],
  [{ payload: 'a', reject: 'b' }],
])('%j is malformed', (answer) => {
  expect(() => verdictOf(answer)).toThrow(/^the answer /)
})

/** A result object with no member set, as each serializer writes it. */
const RESULTS = {
  'Python dataclass or Pydantic': { payload: null, b64_payload: null, drop: false, reject: null },
  'Jackson or ASP.NET': { payload: null, b64Payload: null, drop: null, reject: null },
  'System.Text.Json': { Payload: null, B64Payload: null, Drop: false, Reject: null },
  'Go with tags': { payload: '', b64payload: '', drop: false, reject: '' },
  'Go without tags': { Payload: '', B64Payload: null, Drop: false, Reject: '' },
}

test.each(Object.entries(RESULTS))('reads the answers of %s', (serializer, unset) => {
  const plain = [{ payload: 'a' }, { b64payload: '/w==' }, { drop: true }, { reject: 'no' }]
  const names = Object.keys(unset)
  for (const [at, answer] of plain.entries())
    expect(verdictOf({ ...unset, [names[at]!]: Object.values(answer)[0] })).toEqual(
      verdictOf(answer),
    )
  const rest = () => [unset, { ...unset, [names[0]!]: '' }].map((one) => verdictOf(one).outcome)
  if (serializer.startsWith('Go')) expect(rest).toThrow('omitempty')
  else expect(rest()).toEqual(['passed', 'replaced'])
})

test('the text of a rejection is bounded, and stays on one line', () => {
  const { answer } = verdictOf({ reject: `a\r\n+OK\0${'é'.repeat(10_000)}` })
  expect(answer).toMatch(/^REJECTED a[ -\xff]{200,255}$/)
})
