import type { AnyChannels, WithChannels } from '../library/channels/types.ts'
import type { Backend } from '../library/index.ts'
import type { PublishOptions } from '../../shared/operations/methods.ts'
import type { PublishHook } from '../../shared/protocol/hook/publish-hook.ts'

/** The `this` type of an overload that applies only where the caller expects a number. */
type OnlyAsNumber<Expected> = [Expected] extends [number | undefined] ? unknown : never

/**
 * A method that publishes one message. Strings are encoded as UTF-8.
 *
 * It returns a promise of the receiver count. A standalone server knows the count at once, so there the promise also converts to
 * that number in arithmetic, strings and JSON. With an upstream, such a conversion throws `ERR_NOT_AWAITED`.
 */
interface Publish<Options extends unknown[] = []> {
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

/** The publishing methods of `app.respcast`: Pub/Sub from within an application that embeds the server. */
export interface RespcastHandle {
  /**
   * PUBLISH. Texts are encoded as UTF-8.
   *
   * @returns The receivers, as PUBLISH counts them. It rejects with `ERR_NOT_PUBLISHED` while the upstream cannot be reached.
   */
  publish: Publish<[options?: PublishOptions]>
  /** SPUBLISH. */
  spublish: Publish
}

// An interface matches index signatures, as in `Record<string, unknown>`, only if it merges with a namespace that has a value.
export declare namespace RespcastHandle {
  export const indexable: never
}

/** The publishing methods of `app.respcast`, with `onPublish` and `position`. */
export interface RespcastDecorator extends RespcastHandle {
  /**
   * Has a function decide about each message that a token session publishes to the channels of a glob or of a declared template.
   * The first matching hook applies; those of `publish-hook` come first.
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

/** The methods of the backend API that {@link RespcastDecorator} lacks. */
type BackendMethods = Omit<Backend, keyof RespcastDecorator>

/** All of `app.respcast`. */
export interface RespcastMethods extends RespcastDecorator, BackendMethods {}

/**
 * What a test may pass to `decorate('respcast', ...)`, which takes the type of `app.respcast`. Its index signatures let it lack
 * the other methods without making them optional.
 */
type TestDouble = RespcastHandle & {
  [
    Name in Exclude<keyof RespcastMethods, keyof RespcastHandle> as `${Name}${string}`
  ]: RespcastMethods[Name]
}

/** The same for a class or an interface, which matches no index signature. `& void` keeps `undefined` out of an optional method's type. */
type DeclaredDouble<Others = Partial<Omit<RespcastMethods, keyof RespcastHandle>>> =
  RespcastHandle & {
    [Name in keyof Others]: NonNullable<Others[Name]> | (NonNullable<Others[Name]> & void)
  }

/**
 * Types `app.respcast` by the plugin's option `channels`.
 *
 * @example
 * declare module 'respcast' {
 *   interface Register { channels: typeof channels }
 * }
 */
// oxlint-disable-next-line typescript/no-empty-object-type -- Applications add to it.
export interface Register {}

declare module 'fastify' {
  interface FastifyInstance {
    readonly respcast: Register extends { channels: infer Of extends AnyChannels }
      ? WithChannels<RespcastMethods, Of>
      : RespcastMethods | TestDouble | DeclaredDouble
  }
}
