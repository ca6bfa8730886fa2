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
  ...[new Set(), new Map(), new WeakMap(), /a/],
  ...[new Error('a'), new Money(), Object.create({ a: 1 })],
  ...[new Headers({ a: 'b' }), new URLSearchParams('a=b'), [1].values()],
]

/** Collections, bytes and promises, inside an object: a page's `publish` sends bytes as they are. */
export const CONTAINERS: readonly unknown[] = [
  ...[
    new Set('a'),
    new Map([[1, 2]]),
    runInNewContext('new Set([1])'),
    { toJSON: () => new Set('a') },
  ],
  ...[new ArrayBuffer(8), new SharedArrayBuffer(1), new DataView(new ArrayBuffer(1))],
  ...[new Uint8Array(0), Float32Array.of(1), Buffer.of(1), new Blob(['a']), new File(['a'], 'a')],
  // oxlint-disable-next-line unicorn/no-thenable -- A query builder that was not awaited.
  ...[Promise.resolve(1), { table: 'rows', then() {} }],
].map((value) => ({ value }))
