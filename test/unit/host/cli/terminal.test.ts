import { expect, test } from 'vitest'
import { displayText, jsonText } from '../../../../server/host/cli/terminal.ts'

test.each(
  ['\x1b', '\n', '\r', '\x7f', '\x9b', '\u202e', '\u2066', '\u2028', '\u{e0041}'].map((char) => [
    encodeURI(char),
    char,
  ]),
)('%s is escaped in tables, sentences and JSON', (_name, text) => {
  expect(displayText({ rows: [{ text }], text })).toMatch(/^TEXT\n(\\[ -~]+\n){2}$/)
  const value = { [text]: `\\${text}` }
  expect(jsonText(value)).toMatch(/^[ -~]+\n$/)
  expect(JSON.parse(jsonText(value, 2))).toEqual(value)
})

test('a table aligns its columns, and leaves out the empty ones', () => {
  const rows = [
    { user: 'Zoë Ann', state: null, count: 0 },
    { user: 'B', state: '', count: null },
  ]
  expect(displayText({ rows, text: 'Two.' })).toBe('USER     COUNT\nZoë Ann  0\nB\nTwo.\n')
  expect(displayText({ rows: [], text: 'None.' })).toBe('None.\n')
})
