import { expect, test } from 'vitest'
import { jsonAsUtf8 } from '../../../../../server/net/http/publish/charset.ts'
import { SAVED_FORMS, UNSUPPORTED_FORMS } from '../../../../support/saved-forms.ts'

const bytes = (text: string): Buffer => Buffer.from(text, 'latin1')

test.each(SAVED_FORMS)('JSON in %s is decoded, whatever its label', (_name, save) => {
  for (const json of ['["Grüße 😀"]', '["\ufffd"]']) {
    for (const charset of ['utf-8', 'utf-16', 'ISO-8859-1', 'us-ascii', 'utf8mb4']) {
      expect(jsonAsUtf8(save(json), `application/json; charset=${charset}`)).toEqual(
        Buffer.from(json),
      )
    }
    expect(jsonAsUtf8(save(json))).toEqual(Buffer.from(json))
  }
})

test.each([
  ['application/json; charset=ISO-8859-1', 'Gr\xfc\xdfe', 'Grüße'],
  ['text/plain;a=b;Charset="latin1"', 'Gr\xfc\xdfe', 'Grüße'],
  ['application/json; charset=windows-1252', '\x80', '€'],
  ['application/json; charset=Shift_JIS', '\x93\xfa\x96\x7b', '日本'],
  // These bytes are also valid UTF-8.
  ['application/json; charset=GBK', '\xc2\xa1', '隆'],
])('JSON of type %s is decoded as declared', (type, sent, text) => {
  expect(jsonAsUtf8(bytes(`"${sent}"`), type)).toEqual(Buffer.from(`"${text}"`))
})

test.each([
  ['application/json', '"\xfc"', 400, 'not valid UTF-8'],
  ['charset', '"\xfc"', 400, 'not valid UTF-8'],
  ['application/json; charset=utf-8', '"\xfc"', 400, 'not valid utf-8'],
  ['application/json; charset=latin1', '\xef\xbb\xbf"\xfc"', 400, 'not valid utf-8'],
  ['application/json', '\xff\xfe"\0\0\xd8"\0', 400, 'not valid utf-16le'],
  ['application/json; charset=Shift_JIS', '"\x93', 400, 'not valid Shift_JIS'],
  ['application/json; charset=cp437', '"\x81"', 415, '"cp437" is not supported'],
])('A body of type %s with %j is rejected with the encoding named', (type, sent, status, cause) => {
  expect(jsonAsUtf8(bytes(sent), type)).toMatchObject({
    status,
    message: expect.stringContaining(cause),
  })
})

test.each(UNSUPPORTED_FORMS)('JSON in %s is rejected with the remedy', (_name, save) => {
  expect(jsonAsUtf8(save('["a"]'))).toMatchObject({
    status: 400,
    message: expect.stringContaining('send UTF-8'),
  })
})

test('UTF-16 without a BOM is decoded by its charset', () => {
  const body = Buffer.from('["a"]', 'utf16le')
  expect(jsonAsUtf8(body, 'application/json; charset=utf-16le')).toEqual(Buffer.from('["a"]'))
})
