import type { PublishHook } from '../../shared/publish-hook.ts'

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

/** The publishing methods of `app.respcast`: Pub/Sub from within an application that embeds the server. */
// Not an interface: only a type literal matches the index signature of `TestDouble`.
export type RespcastHandle = {
  /**
   * PUBLISH. Texts are encoded as UTF-8.
   *
   * @returns The receivers, as PUBLISH counts them. It rejects with `ERR_NOT_PUBLISHED` while the upstream cannot be reached.
   */
  publish: Publish
  /** SPUBLISH. */
  spublish: Publish
}

/** All of `app.respcast`. */
export interface RespcastDecorator extends RespcastHandle {
  /**
   * Has a function decide about each message that a token session publishes to the channels of a glob. The first matching hook applies;
   * those of `publish-hook` come first.
   *
   * @throws TypeError The pattern is empty, or the hook is not a function.
   */
  onPublish(pattern: string, hook: PublishHook): void
  /**
   * XPOSITION: the position from which a page receives everything that is published to a channel afterwards.
   *
   * @returns It rejects with `ERR_NO_POSITION` if the channel has no `history` rule, or the history is not available.
   */
  position(channel: string | Uint8Array): Promise<string>
}

/**
 * What a test may pass to `decorate('respcast', ...)`, which takes the type of `app.respcast`. Its index signatures let it lack
 * `onPublish` and `position` without making those methods optional.
 */
type TestDouble = RespcastHandle & {
  [name: `onPublish${string}`]: RespcastDecorator['onPublish']
  [name: `position${string}`]: RespcastDecorator['position']
}

declare module 'fastify' {
  interface FastifyInstance {
    readonly respcast: RespcastDecorator | TestDouble
  }
}
