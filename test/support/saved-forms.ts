const BOM = '\ufeff'

const crlf = (text: string): string => text.replaceAll('\n', '\r\n')

const utf16 = (text: string): Buffer => Buffer.from(text, 'utf16le')

function utf32(text: string): Buffer {
  const points = Array.from(text, (char) => char.codePointAt(0) ?? 0)
  const bytes = Buffer.alloc(points.length * 4)
  points.forEach((point, at) => bytes.writeUInt32LE(point, at * 4))
  return bytes
}

/** The ways in which editors and shells save a text, for `it.each`. */
export const SAVED_FORMS: readonly (readonly [name: string, save: (text: string) => Buffer])[] = [
  ['UTF-8', (text) => Buffer.from(text)],
  ['UTF-8 with CRLF', (text) => Buffer.from(crlf(text))],
  ['UTF-8 with CR', (text) => Buffer.from(text.replaceAll('\n', '\r'))],
  ['UTF-8 with a BOM and CRLF', (text) => Buffer.from(BOM + crlf(text))],
  ['UTF-16LE with a BOM and CRLF', (text) => utf16(BOM + crlf(text))],
  ['UTF-16BE with a BOM', (text) => utf16(BOM + text).swap16()],
]

/** Those that are rejected. */
export const UNSUPPORTED_FORMS: typeof SAVED_FORMS = [
  ['UTF-16LE without a BOM', (text) => utf16(text)],
  ['UTF-16BE without a BOM', (text) => utf16(text).swap16()],
  ['UTF-32LE with a BOM', (text) => utf32(BOM + text)],
  ['UTF-32BE without a BOM', (text) => utf32(text).swap32()],
]
