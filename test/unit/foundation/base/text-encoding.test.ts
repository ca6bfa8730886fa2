import { describe, expect, it } from 'vitest'
import { decodeTextFile, toUtf8 } from '../../../../server/foundation/base/text-encoding.ts'
import { SAVED_FORMS, UNSUPPORTED_FORMS } from '../../../support/saved-forms.ts'

const bytes = (text: string): Buffer => Buffer.from(text, 'latin1')

describe('decodeTextFile', () => {
  it.each(SAVED_FORMS)('reads %s', (_name, save) => {
    const text = '# Grüße 🎉\n\nport 1\n'
    expect(decodeTextFile(save(text), 'a.conf')).toBe(Buffer.from(text).toString('latin1'))
  })

  it.each([
    ['keeps bytes that are not UTF-8', 'a\xff\xfe\n', 'a\xff\xfe\n'],
    ['keeps a CR inside a line', 'a "b\rc"\n', 'a "b\rc"\n'],
    ['reads CR line ends with an appended LF line', 'a\rb\rc\n', 'a\nb\nc\n'],
    ['reads line ends that were converted twice', 'a\r\r\nb\r\r\n', 'a\nb\n'],
    ['drops the BOM of a concatenated file', 'a\n\xef\xbb\xbfb\n', 'a\nb\n'],
    ['reads an empty file', '', ''],
  ])('%s', (_name, saved, text) => {
    expect(decodeTextFile(bytes(saved), 'a.conf')).toBe(text)
  })

  it.each([
    ...UNSUPPORTED_FORMS.map(([name, save]) => [name, save('# Grüße\nport 1\n')]),
    ['truncated UTF-16', bytes('\xff\xfea\0b')],
    ['UTF-8 with appended UTF-16', bytes('# a\n\xff\xfe#\0\n\0')],
  ])('rejects %s with the name and the remedy', (_name, saved) => {
    expect(() => decodeTextFile(saved, 'a.conf')).toThrow(/^a\.conf: .* Save it as UTF-8\.$/)
  })
})

describe('toUtf8', () => {
  it('keeps line ends, and does not change its argument', () => {
    const saved = bytes('\xfe\xff\0a\0\r\0\n')
    expect(toUtf8(saved, 'a.conf').toString()).toBe('a\r\n')
    expect(saved).toEqual(bytes('\xfe\xff\0a\0\r\0\n'))
  })
})
