import { byteString, bytesIn } from '../base/bytes.ts'
import { optionNames } from '../base/options.ts'
import { strictText } from '../protocol/resp/shape.ts'
import { badArgument } from './error.ts'
import type { JsonSchema } from './schema.ts'

type Fields = Record<string, unknown>

/** The arguments that databases often have as numbers. */
const IDS = ['user', 'sender', 'id']

/** As forms and databases have them. */
const BOOLEANS = new Map<unknown, boolean>([
  ...['true', 'on', '1', 1].map((each) => [each, true] as const),
  ...['false', 'off', '0', 0].map((each) => [each, false] as const),
])

/** With a time zone, as JSON has a `Date`. */
const ISO_TIME = /^\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d(\.\d{1,9})?(Z|[+-]\d\d:\d\d)$/

/**
 * Converts arguments that have only one meaning to the types of their schema. Every entrance calls it, and the validator rejects the rest.
 *
 * @throws {BackendError}
 */
export function normalized(schema: JsonSchema, value: unknown, name = ''): unknown {
  const { type, items } = schema
  if (type === 'object') {
    // PHP encodes an empty map as an array.
    if (Array.isArray(value) && value.length === 0) return {}
    return isFields(value) ? normalizedFields(schema, value) : value
  }
  if (items && Array.isArray(value)) {
    return value.map((item: unknown) => normalized(items, item))
  }
  if (type === 'boolean') return BOOLEANS.get(value) ?? value
  if (type === 'integer') return integerOf(value, name === 'beforeMs' || name === 'sinceMs')
  // A number in place of a channel is a mistake, such as 7 for room:7. In place of a position, 0 is the start.
  if (IDS.includes(name) || (name === '' && value === 0)) return idAsText(value)
  const bytes = name === 'channel' ? bytesIn(value) : undefined
  return (bytes && strictText(bytes)) ?? value
}

/** A numeric id as text. A number beyond 2^53 has lost digits and may name another user, so it stays as it is, like any other value. */
export function idAsText(value: unknown): unknown {
  return typeof value === 'bigint' || Number.isSafeInteger(value) ? String(value) : value
}

/** Reports whether a value can hold named arguments. */
export function isFields(value: unknown): value is Fields {
  return Object.prototype.toString.call(value) === '[object Object]'
}

/** A plain copy, with inherited options. */
export function fieldsOf(options: Fields): Fields {
  const fields: Fields = {}
  for (const name of optionNames(options)) setField(fields, name, options[name])
  return fields
}

/** Several times faster than `Object.fromEntries`. An assignment to `__proto__` would change the prototype. */
function setField(fields: Fields, name: string, value: unknown): void {
  if (name === '__proto__') Object.defineProperty(fields, name, { value, enumerable: true })
  else fields[name] = value
}

function normalizedFields(
  { properties = {}, additionalProperties }: JsonSchema,
  fields: Fields,
): Fields {
  const result: Fields = {}
  for (const name of optionNames(fields)) {
    const value = fields[name]
    const schema = Object.hasOwn(properties, name) ? properties[name] : undefined
    if (additionalProperties) setField(result, name, normalized(additionalProperties, value))
    else if (value === undefined || (value === null && schema)) {
      if (schema?.['x-rejects-null']) throw badArgument(name, `is ${value}`)
    } else {
      const bytes = name === 'payload' && schema && !fields['b64payload'] && bytesIn(value)
      if (bytes) setField(result, 'b64payload', btoa(byteString(bytes)))
      else setField(result, name, schema ? normalized(schema, value, name) : value)
    }
  }
  return result
}

function integerOf(value: unknown, isTime: boolean): unknown {
  const isDate = Object.prototype.toString.call(value) === '[object Date]'
  if (typeof value === 'bigint' || (isTime && isDate)) return Number(value)
  if (typeof value !== 'string') return value
  if (isTime && ISO_TIME.test(value)) return Date.parse(value)
  return /^\d{1,15}$/.test(value) ? Number(value) : value
}
