import { utf8Bytes, utf8Text } from '../../base/bytes.ts'
import { isTagged, type RespValue } from './types.ts'

/** A reply that does not have the documented shape. */
export class ShapeError extends Error {
  override readonly name = 'ShapeError'
}

const strictDecoder = new TextDecoder('utf-8', { fatal: true, ignoreBOM: true })

/** The text of UTF-8 bytes; undefined if they are not UTF-8. */
export function strictText(bytes: Uint8Array): string | undefined {
  try {
    return strictDecoder.decode(bytes)
  } catch {
    return undefined
  }
}

/** A value as text for display: strings, numbers and verbatim texts. Null and undefined are the empty text. */
export function textOf(value: RespValue | undefined): string {
  if (value === undefined || value === null) return ''
  if (value instanceof Uint8Array) return utf8Text(value)
  if (typeof value !== 'object') return String(value)
  if (isTagged(value)) {
    if (value.type === 'verbatim') return utf8Text(value.bytes)
    if (value.type === 'double' || value.type === 'big-number') return String(value.value)
    if (value.type === 'error') return value.message
  }
  throw new ShapeError('Expected text')
}

/** The exact bytes of a string. */
export function bytesOf(value: RespValue | undefined): Uint8Array {
  if (value instanceof Uint8Array) return value
  if (typeof value === 'string') return utf8Bytes(value)
  throw new ShapeError('Expected a string')
}

/** A number, also one written as text; undefined for null and undefined. */
export function numberOf(value: RespValue | undefined): number | undefined {
  if (value === undefined || value === null) return undefined
  const number = Number(textOf(value))
  if (Number.isNaN(number)) throw new ShapeError('Expected a number')
  return number
}

/** The items of an array or set. */
export function listOf(value: RespValue | undefined): readonly RespValue[] {
  if (Array.isArray(value)) return value as readonly RespValue[]
  if (value !== undefined && isTagged(value) && value.type === 'set') return value.members
  throw new ShapeError('Expected an array')
}

/** The pairs of a map, in order; RESP2 writes them as a flat array. */
export function pairsOf(
  value: RespValue | undefined,
): readonly (readonly [key: RespValue, value: RespValue])[] {
  if (value !== undefined && isTagged(value) && value.type === 'map') return value.entries
  const items = listOf(value)
  const pairs: (readonly [RespValue, RespValue])[] = []
  for (let at = 0; at + 1 < items.length; at += 2) {
    pairs.push([items[at] as RespValue, items[at + 1] as RespValue])
  }
  return pairs
}

/** A map with text keys. */
export function recordOf(value: RespValue | undefined): ReadonlyMap<string, RespValue> {
  return new Map(pairsOf(value).map(([key, each]) => [textOf(key), each]))
}

/** Reads the fields of a map as texts. A missing field is the empty text. */
export function fieldsOf(value: RespValue): (name: string) => string {
  const fields = recordOf(value)
  return (name) => textOf(fields.get(name))
}

/** A map of texts to numbers. */
export function countsOf(value: RespValue | undefined): ReadonlyMap<string, number> {
  return new Map(pairsOf(value).map(([key, count]) => [textOf(key), numberOf(count) ?? 0]))
}

/** Reads a reply of `fields` and `rows`: for each row a function that gives a cell by name. */
export function tableOf(value: RespValue): ((name: string) => RespValue | undefined)[] {
  const table = recordOf(value)
  const places = new Map(listOf(table.get('fields')).map((name, at) => [textOf(name), at]))
  return listOf(table.get('rows')).map((row) => (name) => listOf(row)[places.get(name) ?? -1])
}
