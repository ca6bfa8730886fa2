/** A value after `JSON.stringify` and `JSON.parse`, which turn a date into a string. */
export type AsJson<Value> = Value extends string | number
  ? Value
  : Value extends { toJSON(): infer Json }
    ? Json
    : Value extends object
      ? { [Key in keyof Value]: AsJson<Value[Key]> }
      : Value

/** Gets the nested objects that a value loses, each as in `Set at rows[1].tags`. */
export type OnLoss = (losses: readonly string[]) => void

/** Paths can contain keys that users choose. */
const MAX_REPORTED = 10
const MAX_REPORTED_LENGTH = 200

/**
 * `JSON.stringify` that loses no data unnoticed. It applies `toJSON`, and omits undefined properties.
 *
 * @param onLoss Makes it convert nested values as JSON does, which programs rely on in `publish`. It is called if an object arrives empty.
 * @throws {TypeError} With the path of the value. The message continues a sentence, as in "The payload ...".
 */
export function jsonOf(root: unknown, onLoss?: OnLoss): string {
  const paths = new Map<unknown, string>()
  const losses: string[] = []
  let problem: string | undefined
  let json: string
  function check(this: Record<string, unknown>, key: string, value: unknown): unknown {
    const [parent, isItem] = [paths.get(this), Array.isArray(this)]
    const isRoot = parent === undefined
    const path = isItem ? `${parent}[${key}]` : parent ? `${parent}.${key}` : key
    const isConverted = onLoss && (isRoot ? typeof value === 'number' : typeof value !== 'bigint')
    if (isConverted) {
      // Reading `this[key]` would run a getter again, such as the query of a lazy relation.
      const lost = typeof value === 'object' && value && lostKind(value, value)
      if (lost && Object.keys(value).length === 0) losses.push(`${lost} at ${path}`)
    } else if (value !== undefined || isItem || isRoot) {
      const lost = lostKind(this[key], value)
      if (lost) throw new TypeError((problem = `, got ${lost}${path && ` at ${path}`}`))
    }
    if (typeof value === 'object') paths.set(value, path)
    return value
  }
  try {
    json = JSON.stringify(root, check)
  } catch (cause) {
    const why = problem ?? `: ${cause instanceof Error ? cause.message : String(cause)}`
    throw new TypeError(`must be a JSON value${why}`, { cause })
  }
  if (losses.length > 0) onLoss?.(losses)
  return json
}

/**
 * Makes an {@link OnLoss} that warns only of new losses, and only of the first few. Paths that differ only in numbers count as one.
 *
 * @param reported The caller keeps it between messages.
 */
export function warnOfNew(reported: Set<string>, warn: (losses: string) => void): OnLoss {
  return (losses) => {
    const fresh: string[] = []
    for (const loss of losses) {
      if (reported.size >= MAX_REPORTED) break
      // Escaped, so that a key cannot forge a log line.
      const text = JSON.stringify(loss.slice(0, MAX_REPORTED_LENGTH)).slice(1, -1)
      const shape = text.replaceAll(/\d+/g, '0')
      if (!reported.has(shape)) fresh.push(text)
      reported.add(shape)
    }
    if (fresh.length > 0) warn(fresh.join(', '))
  }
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
  const prototype = Reflect.getPrototypeOf(value)
  if (tag === 'Object' && !(prototype && Reflect.getPrototypeOf(prototype))) return undefined
  if (/^(String|Number|Boolean)$/.test(tag)) return lostKind(given, value.valueOf())
  if (/^(Map|Set|Error|Promise)$/.test(tag)) return tag
  if (Object.keys(value).length > 0) return undefined
  if (tag !== 'Object') return tag
  // Its data is private, or inherited.
  const hasMembers = Reflect.ownKeys(prototype ?? {}).some((name) => name !== 'constructor')
  return hasMembers ? 'an instance without own properties' : undefined
}

function tagOf(value: unknown): string {
  return Object.prototype.toString.call(value).slice(8, -1)
}
