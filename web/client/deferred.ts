/** A promise with the functions that settle it. */
export interface Deferred<Value = void> {
  readonly promise: Promise<Value>
  readonly resolve: (value: Value) => void
  readonly reject: (error: unknown) => void
}

/** Its rejection is never unhandled: a page that ignores it learns of a denial by the `denied` event, or in the console. */
export function deferred<Value = void>(): Deferred<Value> {
  let settlers!: Omit<Deferred<Value>, 'promise'>
  const promise = new Promise<Value>((resolve, reject) => {
    settlers = { resolve, reject }
  })
  promise.catch(() => undefined)
  return { promise, ...settlers }
}
