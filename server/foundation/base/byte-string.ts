const PRINTABLE_ASCII = /^[ -~]*$/

/** The UTF-8 bytes of `text` as a byte string: one UTF-16 unit (0-255) per byte. */
export function toByteString(text: string): string {
  if (PRINTABLE_ASCII.test(text)) return text
  return Buffer.from(text, 'utf8').toString('latin1')
}

/** The text whose UTF-8 bytes `bytes` holds; bytes that are not UTF-8 become U+FFFD. */
export function fromByteString(bytes: string): string {
  return Buffer.from(bytes, 'latin1').toString('utf8')
}
