/** Deeper arguments probably have a cycle. */
const MAX_DEPTH = 64

/**
 * A text that is the same only for arguments with the same content. Unlike JSON, it tells `undefined` from `null` and `NaN`. The order of
 * properties counts, as it does in a query's `orderBy`.
 *
 * @param other Gives the text for anything but primitives, arrays and plain objects, and for a symbol, also as a property's name.
 * @throws {TypeError} For a cycle.
 */
export function argumentKey(
  args: readonly unknown[],
  other: (value: WeakKey, path: string) => string,
): string {
  function keyOf(value: unknown, path: string, depth: number): string {
    if (typeof value === 'string') return JSON.stringify(value)
    if (typeof value === 'symbol' || typeof value === 'function') return other(value, path)
    if (typeof value === 'bigint') return `${value}n`
    if (typeof value !== 'object' || value === null)
      return Object.is(value, -0) ? '-0' : String(value)
    const prototype = Reflect.getPrototypeOf(value)
    // A plain object of another realm has another `Object.prototype`.
    if (!Array.isArray(value) && prototype && Reflect.getPrototypeOf(prototype))
      return other(value, path)
    if (depth > MAX_DEPTH)
      throw new TypeError('The arguments have a cycle, or are nested too deeply')
    const names = Reflect.ownKeys({ ...value })
    const entries = names.map((name) => {
      const step = Array.isArray(value) ? `[${String(name)}]` : `.${String(name)}`
      const keys = [name, Reflect.get(value, name)].map((each) =>
        keyOf(each, path + step, depth + 1),
      )
      return keys.join(':')
    })
    return `${Array.isArray(value) ? value.length : ''}{${entries.join()}}`
  }
  return keyOf(args, 'arguments', 0)
}
