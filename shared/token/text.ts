import { hasInvisible } from '../base/words.ts'
import { utf8ByteString } from '../base/bytes.ts'

/**
 * White space and separators of Unicode, which no name in a token may contain, and no {@link hasInvisible} characters either:
 * two names that look alike must be one. Halves of surrogate pairs cannot be encoded, so two names could become the same bytes.
 */
const BLANK = /[\p{White_Space}\p{Z}]/u

/** Nearly all names: their bytes are their characters, and none of them is blank or invisible. */
const PLAIN = /^[!-~]+$/

/** A JSON object as `JSON.parse` returns it; only its own keys may be read. */
export type JsonObject = Readonly<Record<string, unknown>>

/** Reports whether a parsed JSON value is an object, not an array and not null. */
export function isJsonObject(value: unknown): value is JsonObject {
  return typeof value === 'object' && value !== null && !Array.isArray(value)
}

/** Returns undefined for invalid JSON, and for any value that is not an object. */
export function parseJsonObject(text: string): JsonObject | undefined {
  try {
    const value: unknown = JSON.parse(text)
    return isJsonObject(value) ? value : undefined
  } catch {
    return undefined
  }
}

/**
 * Converts a name in a token to its UTF-8 byte string.
 *
 * @returns `undefined` unless `value` is a string of 1 to `maxBytes` bytes of well-formed UTF-8 without white
 *   space, control or separator characters, and without characters that do not show or that reorder others.
 */
export function plainName(value: unknown, maxBytes: number): string | undefined {
  // A UTF-16 unit takes at least one byte, so that a long string is refused before it is searched.
  if (typeof value !== 'string' || value.length === 0 || value.length > maxBytes) return undefined
  if (PLAIN.test(value)) return value
  if (BLANK.test(value) || hasInvisible(value)) return undefined
  const bytes = utf8ByteString(value)
  return bytes.length <= maxBytes ? bytes : undefined
}

/**
 * Looks up a path in a JSON object: the whole path as an own key first (some providers demand URL-shaped claim
 * names), then as a dotted path of own keys. A key on the path may itself contain dots; shorter keys are tried first.
 *
 * @returns The value in an object of its own; `undefined` where a key is absent; `'broken'` where the dotted path
 *   runs through a value that is not an object.
 */
export function lookUp(root: JsonObject, path: string): { value: unknown } | 'broken' | undefined {
  return Object.hasOwn(root, path) ? { value: root[path] } : descend(root, path)
}

function descend(parent: JsonObject, path: string): ReturnType<typeof lookUp> {
  let isBroken = false
  for (let dot = path.indexOf('.'); dot >= 0; dot = path.indexOf('.', dot + 1)) {
    const key = path.slice(0, dot)
    if (!Object.hasOwn(parent, key)) continue
    const child = parent[key]
    const found = isJsonObject(child) ? descend(child, path.slice(dot + 1)) : 'broken'
    if (typeof found === 'object') return found
    isBroken ||= found === 'broken'
  }
  if (Object.hasOwn(parent, path)) return { value: parent[path] }
  return isBroken ? 'broken' : undefined
}
