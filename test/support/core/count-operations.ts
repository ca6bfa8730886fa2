type Method = (this: { readonly length?: number }, ...args: unknown[]) => unknown

/** Methods with a callback: each call of the callback counts. */
const VISITING = ['some', 'every', 'find', 'findIndex', 'filter', 'map', 'flatMap', 'forEach']
/** Methods that may touch the whole array: its length counts. */
const SCANNING = ['includes', 'indexOf', 'slice', 'concat', 'splice', 'join']

/** Iterators of maps and sets: each step counts. */
const ITERATORS = [new Map().values(), new Set().values()].map(
  (iterator) => Object.getPrototypeOf(iterator) as object,
)

/** Counts the array elements, set operations and map operations of synchronous code: a measure of work that does not depend on time. */
export function countOperations(run: () => void): number {
  let count = 0
  const visiting = (original: Method): Method =>
    function (callback, ...rest) {
      const counted = (...args: unknown[]): unknown => {
        count++
        return (callback as (...args: unknown[]) => unknown)(...args)
      }
      return original.call(this, counted, ...rest)
    }
  const scanning = (original: Method): Method =>
    function (...args) {
      count += this.length ?? 1
      return original.apply(this, args)
    }
  const patches = [
    ...VISITING.map((name) => ({ owner: Array.prototype, name, wrap: visiting })),
    ...SCANNING.map((name) => ({ owner: Array.prototype, name, wrap: scanning })),
    ...['add', 'has'].map((name) => ({ owner: Set.prototype, name, wrap: scanning })),
    ...['set', 'get'].map((name) => ({ owner: Map.prototype, name, wrap: scanning })),
    ...ITERATORS.map((owner) => ({ owner, name: 'next', wrap: scanning })),
  ].map((patch) => ({ ...patch, original: Reflect.get(patch.owner, patch.name) as Method }))
  for (const { owner, name, wrap, original } of patches) Reflect.set(owner, name, wrap(original))
  try {
    run()
  } finally {
    for (const { owner, name, original } of patches) Reflect.set(owner, name, original)
  }
  return count
}
