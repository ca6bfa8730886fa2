/** The `this` type of an overload that applies only where the caller expects a number. */
type OnlyAsNumber<Expected> = [Expected] extends [number | undefined] ? unknown : never

/**
 * A method that publishes one message. Strings are encoded as UTF-8.
 *
 * It returns a promise of the receiver count. A standalone server knows the count at once, so there the promise also converts to
 * that number in arithmetic, strings and JSON. With an upstream, such a conversion throws `ERR_NOT_AWAITED`.
 */
interface Publish {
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
  ): [Expected] extends [number] ? Expected : Promise<number>
}

/** `app.respcast`: Pub/Sub from within an application that embeds the server. */
export interface RespcastHandle {
  /**
   * PUBLISH. Texts are encoded as UTF-8.
   *
   * @returns The receivers, as PUBLISH counts them. It rejects with `ERR_NOT_PUBLISHED` while the upstream cannot be reached.
   */
  publish: Publish
  /** SPUBLISH. */
  spublish: Publish
}

declare module 'fastify' {
  interface FastifyInstance {
    readonly respcast: RespcastHandle
  }
}
