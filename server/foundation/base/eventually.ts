/**
 * A value that is mostly there at once, and otherwise promised. Waiting is costly for a connection: its input is copied, its socket
 * paused and resumed, and its reply takes another turn of the event loop.
 */
export type Eventually<T> = T | Promise<T>

/** As `then`, but within the call if the value is there. */
export function andThen<T, U>(
  value: Eventually<T>,
  convert: (value: T) => Eventually<U>,
): Eventually<U> {
  return value instanceof Promise ? value.then(convert) : convert(value)
}

/** Adds numbers, within the call if all are there. */
export function sum(counts: readonly Eventually<number>[]): Eventually<number> {
  return counts.reduce((total, count) => andThen(total, (a) => andThen(count, (b) => a + b)), 0)
}
