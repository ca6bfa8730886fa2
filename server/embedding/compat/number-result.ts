// Released programs use the result of `publish` as a number, without `await`.

import { RespcastError } from '../../base/errors.ts'

/** The `this` type of an overload that applies only where the caller expects a number. */
type OnlyAsNumber<Expected> = [Expected] extends [number | undefined] ? unknown : never

/**
 * A method that publishes one message. Strings are encoded as UTF-8.
 *
 * It returns a promise of the receiver count. A standalone server knows the count at once, so there the promise also converts to
 * that number in arithmetic, strings and JSON. With an upstream, such a conversion throws `ERR_NOT_AWAITED`.
 */
export interface Publish<Options extends unknown[] = []> {
  // Not `Promise<number> & number`: TypeScript does not unwrap that type on `await`.
  /** @deprecated Await the result. Without that it only converts to a number: `===` and truth tests see a promise. */
  <Expected = unknown>(
    this: OnlyAsNumber<Expected>,
    channel: string | Uint8Array,
    payload: string | Uint8Array,
  ): Expected
  // The same type parameter keeps test doubles compiling, whether they return a number or a promise.
  <Expected = unknown>(
    channel: string | Uint8Array,
    payload: string | Uint8Array,
    ...options: Options
  ): [Expected] extends [number] ? Expected : Promise<number>
}

/** Gives a promise the conversions and methods of a number. @param count Undefined if the upstream has yet to answer. */
export function withCount(promise: Promise<number>, count: number | undefined): Promise<number> {
  const valueOf = (): number => {
    if (count !== undefined) return count
    throw new RespcastError(
      'ERR_NOT_AWAITED',
      'the receiver count comes from the upstream: await the result of app.respcast.publish() or spublish()',
    )
  }
  return Object.assign(promise, {
    valueOf,
    toJSON: valueOf,
    toString: (radix?: number) => valueOf().toString(radix),
    toFixed: (digits?: number) => valueOf().toFixed(digits),
    toExponential: (digits?: number) => valueOf().toExponential(digits),
    toPrecision: (digits?: number) => valueOf().toPrecision(digits),
    toLocaleString: (locales?: Intl.LocalesArgument, options?: Intl.NumberFormatOptions) =>
      valueOf().toLocaleString(locales, options),
  })
}
