import { describe, expect, test } from 'vitest'
import {
  parseHex,
  showPayload,
  showRevocationOptions,
} from '../../../../../web/console/model/format.ts'

const bytes = (text: string): Uint8Array => Buffer.from(text, 'latin1')

test('formats the times of a revocation, and leaves names alone', () => {
  const ms = new Date(2030, 0, 31, 8, 5).getTime()
  expect(showRevocationOptions(`FROM a BEFORE ${ms} TTL 5400`)).toBe(
    'FROM a BEFORE 2030-01-31 08:05:00 TTL 1:30 h',
  )
  expect(showRevocationOptions(`BEFORE ${ms}`)).toBe('BEFORE 2030-01-31 08:05:00')
  const named = 'FOR SUB BEFORE 5 TTL 7 ONLY PUBLISH PERSIST'
  expect(showRevocationOptions(named)).toBe(named)
})

describe('payloads', () => {
  test('a payload is shown as text if it is text, else as hex', () => {
    expect(showPayload(bytes('a\tb\n'), 'auto')).toBe('a\tb\n')
    expect(showPayload(bytes('\xff'), 'auto')).toBe('ff')
    expect(showPayload(bytes('\x1b[2J'), 'auto')).toBe('1b 5b 32 4a')
    expect(showPayload(bytes('[1]'), 'json')).toBe('[\n  1\n]')
    expect(showPayload(bytes('no json'), 'json')).toBe('no json')
  })

  test.each(['auto', 'text', 'json'] as const)(
    'a payload cannot reorder or hide what is shown as %s',
    (format) => {
      const payload = Buffer.from('["\u202egnp.exe\u200b", "\u{1f468}\u200d\u{1f469}"]')
      const shown = showPayload(payload, format).replaceAll(/\s+/g, '')
      expect(shown).toBe('["\\u{202e}gnp.exe\\u{200b}","\u{1f468}\u200d\u{1f469}"]')
    },
  )

  test('hex digits come in pairs', () => {
    expect(parseHex('00 fF\n7')).toBeUndefined()
    expect(parseHex('00 fF\n7a')).toEqual(Uint8Array.of(0, 255, 122))
    expect(parseHex('')).toEqual(new Uint8Array())
    expect(parseHex('0x')).toBeUndefined()
  })
})

test('JSON is indented with its numbers and strings intact', () => {
  const json = String.raw`{"id": 9007199254740993,"a":["x, {\"y\"}",[]]}`
  expect(showPayload(Buffer.from(json), 'json').split('\n')).toEqual([
    '{',
    '  "id": 9007199254740993,',
    '  "a": [',
    String.raw`    "x, {\"y\"}",`,
    '    []',
    '  ]',
    '}',
  ])
})

test('a joiner is escaped unless it joins emoji', () => {
  expect(showPayload(Buffer.from('a\u200db \u{1f469}\u200d\u{1f4bb}'), 'text')).toBe(
    'a\\u{200d}b \u{1f469}\u200d\u{1f4bb}',
  )
})
