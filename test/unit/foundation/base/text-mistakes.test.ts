import { expect, test } from 'vitest'
import { findTextMistake } from '../../../../server/foundation/base/text-mistakes.ts'

test.each([
  ['\ufeffsecret', 'starts with a UTF-8 byte order mark (BOM)'],
  ['"secret" ', 'is enclosed in quotes'],
  ['“secret”', 'is enclosed in quotes'],
  ['secret\r', 'ends with a line break or blank line'],
  ['secret\u00a0', 'ends with white space'],
  ['\tsecret', 'starts with white space'],
  ['one\rtwo', 'has CR line ends'],
  ['JWT_SECRET=secret', 'starts with a variable name and ='],
  ['secret\u200b', 'contains an invisible character'],
])('%j %s', (text, mistake) => {
  expect(findTextMistake(Buffer.from(text))).toBe(mistake)
})

test.each([
  '',
  'two words',
  'wrapped\nbase64==',
  'A_B=',
  '\x01\x9c ',
  '"\xfe"',
  '\xff\xfe\x81\x93',
])('%j is clean text or binary data', (bytes) => {
  expect(findTextMistake(Buffer.from(bytes, 'latin1'))).toBeUndefined()
})
