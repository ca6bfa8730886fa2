/** A value after `JSON.stringify` and `JSON.parse`, which turn a date into a string. */
export type AsJson<Value> = Value extends string | number
  ? Value
  : Value extends { toJSON(): infer Json }
    ? Json
    : Value extends object
      ? { [Key in keyof Value]: AsJson<Value[Key]> }
      : Value

/**
 * `JSON.stringify` that loses no data unnoticed. It applies `toJSON`, and omits undefined properties.
 *
 * @param converts For `publish`: of nested values, it rejects only bytes, a promise, and a `Set` or `Map` with items. The rest converts as in JSON.
 * @throws {TypeError} With the path of the value. The message continues a sentence, as in "The payload ...".
 */
export function jsonOf(root: unknown, converts = false): string {
  const paths = new Map<unknown, string>()
  let problem: string | undefined
  function check(this: Record<string, unknown>, key: string, value: unknown): unknown {
    const [parent, isItem] = [paths.get(this), Array.isArray(this)]
    const isRoot = parent === undefined
    const path = isItem ? `${parent}[${key}]` : parent ? `${parent}.${key}` : key
    const isConverted = converts && (isRoot ? typeof value === 'number' : typeof value !== 'bigint')
    const isOmitted = value === undefined && !isItem && !isRoot
    // Reading `this[key]` runs a getter again, such as the query of a lazy relation.
    const lost = isConverted
      ? containerKind(value, () => this[key])
      : !isOmitted && lostKind(this[key], value)
    if (lost) throw new TypeError((problem = `, got ${lost}${path && ` at ${path}`}`))
    if (typeof value === 'object') paths.set(value, path)
    return value
  }
  try {
    return JSON.stringify(root, check)
  } catch (cause) {
    const why = problem ?? `: ${cause instanceof Error ? cause.message : String(cause)}`
    throw new TypeError(`must be a JSON value${why}`, { cause })
  }
}

/** Names bytes, a promise, or a `Set` or `Map` with items. @param given Returns the value before its `toJSON`, which a `Buffer` has. */
function containerKind(value: unknown, given: () => unknown): string | undefined {
  if (typeof value !== 'object' || value === null) return undefined
  if (isThenable(value)) return 'Promise'
  const tag = tagOf(value)
  if (tag === 'Set' || tag === 'Map')
    return (value as ReadonlySet<unknown>).size === 0 ? undefined : tag
  if (ArrayBuffer.isView(value) || /^((Shared)?ArrayBuffer|Blob|File)$/.test(tag)) return tag
  const isBuffer = Reflect.getOwnPropertyDescriptor(value, 'type')?.value === 'Buffer'
  return isBuffer && ArrayBuffer.isView(given()) ? 'Buffer' : undefined
}

/** Names a value that JSON would drop, empty or distort. @param value The result of its `toJSON`, if it has one. */
function lostKind(given: unknown, value: unknown): string | undefined {
  if (typeof value === 'string' || typeof value === 'boolean') return undefined
  if (typeof value === 'number') return Number.isFinite(value) ? undefined : String(value)
  if (ArrayBuffer.isView(given)) return tagOf(given)
  if (value === null) return tagOf(given) === 'Date' ? 'Invalid Date' : undefined
  if (Array.isArray(value)) return undefined
  const tag = tagOf(value)
  if (typeof value !== 'object') return tag
  if (isThenable(value)) return 'Promise'
  const prototype = Reflect.getPrototypeOf(value)
  if (tag === 'Object' && !(prototype && Reflect.getPrototypeOf(prototype))) return undefined
  if (/^(String|Number|Boolean)$/.test(tag)) return lostKind(given, value.valueOf())
  if (/^(Map|Set|Error)$/.test(tag)) return tag
  if (Object.keys(value).length > 0) return undefined
  if (tag !== 'Object') return tag
  // Its data is private, or inherited.
  const hasMembers = Reflect.ownKeys(prototype ?? {}).some((name) => name !== 'constructor')
  return hasMembers ? 'an instance without own properties' : undefined
}

/** A query builder is one too, and has properties of its own. */
function isThenable(value: object): boolean {
  return typeof Reflect.get(value, 'then') === 'function'
}

function tagOf(value: unknown): string {
  return Object.prototype.toString.call(value).slice(8, -1)
}
