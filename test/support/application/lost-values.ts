import { runInNewContext } from 'node:vm'

/** A class whose data JSON cannot see. */
export class Money {
  readonly #cents = 5
  get cents(): number {
    return this.#cents
  }
}

/** Values whose content `JSON.stringify` drops. */
export const LOST: readonly unknown[] = [
  Object(NaN),
  ...[new Set('a'), new Map([[1, 2]]), new WeakMap(), runInNewContext('new Set([1])'), /a/],
  ...[new Error('a'), new Money(), Object.create({ a: 1 })],
  ...[new Blob(['a']), new Headers({ a: 'b' }), new URLSearchParams('a=b'), [1].values()],
  { toJSON: () => new Set('a') },
]

/** More of them, inside an object: a page's `publish` sends bytes as they are, and a schema may await a promise. */
export const NESTED_LOST: readonly unknown[] = [
  new ArrayBuffer(1),
  new Uint8Array(0),
  Promise.resolve(1),
].map((value) => ({ value }))
