import { hasLoneSurrogate, LONE_SURROGATE, utf8Length } from '../base/bytes.ts'
import { badArgument } from './error.ts'
import type { JsonSchema } from './schema.ts'

/**
 * Validates flat arguments where the server's validator is not at hand.
 *
 * @param path Precedes an argument's name in errors.
 * @throws {BackendError}
 */
export function checkFields(
  { properties = {}, required = [] }: JsonSchema,
  fields: Readonly<Record<string, unknown>>,
  path = '',
): void {
  for (const [name, value] of Object.entries(fields)) {
    const schema = Object.hasOwn(properties, name) ? properties[name] : undefined
    const problem = schema
      ? problemOf(schema, value)
      : `is not an argument; expected ${Object.keys(properties).join(', ')}`
    if (problem !== undefined) throw badArgument(path + name, problem)
  }
  const missing = required.find((name) => fields[name] === undefined)
  if (missing !== undefined) throw badArgument(path + missing, 'is required')
}

function problemOf(schema: JsonSchema, value: unknown): string | undefined {
  const { type, pattern, minLength = 0, 'x-max-bytes': most = Infinity } = schema
  const expected = schema['x-expected']
  if (type === 'integer' ? !Number.isInteger(value) : typeof value !== type)
    return `must be ${expected ?? (type === 'integer' ? 'an integer' : `a ${String(type)}`)}`
  if (typeof value !== 'string') return undefined
  if (value.length < minLength) return 'must not be empty'
  if (hasLoneSurrogate(value)) return LONE_SURROGATE
  if (utf8Length(value) > most) return `must be at most ${most} bytes`
  return pattern === undefined || new RegExp(pattern, 'u').test(value)
    ? undefined
    : `must be ${expected}`
}
