import { byteString } from '../../../shared/base/bytes.ts'
import { strictText } from '../../../shared/protocol/resp/shape.ts'
import { isTagged } from '../../../shared/protocol/resp/types.ts'
import type { RespValue, TaggedValue } from '../../../shared/protocol/resp/types.ts'
import { escapeInvisible, hasInvisible, hexEscape } from '../../../shared/base/words.ts'

export * from '../../../shared/protocol/resp/shape.ts'

/** A name for display: as text if it is UTF-8 and all of it shows, else with `\xNN` for what is not printable ASCII. A space at either end does not show. */
export function labelOf(name: Uint8Array): string {
  const text = strictText(name)
  const label =
    text !== undefined && !hasInvisible(text)
      ? text
      : byteString(name).replaceAll(/[^\x20-\x7e]/g, hexEscape)
  return label.replaceAll(/^ | $/g, hexEscape)
}

/** Drops a UTF-8 character that truncation may have split, which would turn the whole text into hex. @param length Before truncation. */
export function wholeCharacters(head: Uint8Array, length: number): Uint8Array {
  if (length === head.length) return head
  const last = head.findLastIndex((byte) => (byte & 0xc0) !== 0x80)
  const isMultiByte = last >= head.length - 3 && (head[last] ?? 0) >= 0xc0
  return isMultiByte ? head.subarray(0, last) : head
}

/** The start of a text, without half of a surrogate pair at its end. */
export function headOf(text: string, length: number): string {
  return text.slice(0, length).replace(/[\ud800-\udbff]$/, '')
}

/** Maximum length of a reply as text. Characters. */
const MAX_CHARACTERS = 4_000

/** Password hashes of ACL LIST and ACL GETUSER. */
const PASSWORD_HASH = /(#?)\b[0-9a-f]{64}\b/g

/** Thrown within this module when the text is complete. */
class LongEnough extends Error {}

/** A reply as redis-cli writes it, cut to a maximum length. */
export function replyText(value: RespValue): string {
  const output = new BoundedText()
  try {
    write(output, value, '')
  } catch (error) {
    if (error instanceof LongEnough) return `${clean(output.text)}\n... (truncated)`
    throw error
  }
  return clean(output.text)
}

function clean(text: string): string {
  return text.replaceAll(PASSWORD_HASH, '$1(hash)')
}

class BoundedText {
  text = ''

  add(piece: string): void {
    this.text += piece.slice(0, MAX_CHARACTERS - this.text.length)
    if (this.text.length >= MAX_CHARACTERS) throw new LongEnough()
  }
}

function write(output: BoundedText, value: RespValue, indent: string): void {
  if (value === null) output.add('(nil)')
  else if (value instanceof Uint8Array)
    output.add(`"${labelOf(wholeCharacters(value.subarray(0, 4 * MAX_CHARACTERS), value.length))}"`)
  else if (typeof value === 'number' || typeof value === 'bigint') output.add(`(integer) ${value}`)
  else if (typeof value === 'boolean') output.add(value ? '(true)' : '(false)')
  else if (typeof value === 'string') output.add(value)
  else if (isTagged(value)) writeTagged(output, value, indent)
  else writeItems(output, value, indent, '(empty array)', ')')
}

function writeTagged(output: BoundedText, value: TaggedValue, indent: string): void {
  switch (value.type) {
    case 'error':
      output.add(`(error) ${escapeInvisible(value.message)}`)
      break
    case 'double':
      output.add(`(double) ${value.value}`)
      break
    case 'big-number':
      output.add(`(big number) ${value.value}`)
      break
    case 'verbatim':
      output.add(new TextDecoder().decode(value.bytes.subarray(0, MAX_CHARACTERS + 1)))
      break
    case 'map':
      writeEntries(output, value.entries, indent)
      break
    case 'set':
      writeItems(output, value.members, indent, '(empty set)', '~')
      break
    case 'push':
      writeItems(output, value.items, indent, '(empty push)', '>')
      break
    case 'attributed':
      write(output, value.value, indent)
      break
  }
}

function writeItems(
  output: BoundedText,
  items: readonly RespValue[],
  indent: string,
  empty: string,
  mark: string,
): void {
  if (items.length === 0) output.add(empty)
  const inner = indent + ' '.repeat(String(items.length).length + 2)
  for (const [at, item] of items.entries()) {
    if (at > 0) output.add(`\n${indent}`)
    output.add(`${String(at + 1).padStart(String(items.length).length)}${mark} `)
    write(output, item, inner)
  }
}

function writeEntries(
  output: BoundedText,
  entries: readonly (readonly [RespValue, RespValue])[],
  indent: string,
): void {
  if (entries.length === 0) output.add('(empty hash)')
  for (const [at, [key, value]] of entries.entries()) {
    if (at > 0) output.add(`\n${indent}`)
    output.add(`${at + 1}# `)
    write(output, key, indent)
    output.add(' => ')
    write(output, value, `${indent}   `)
  }
}
