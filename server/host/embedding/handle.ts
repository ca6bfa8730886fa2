import type { AnyChannels, WithChannels } from '../../backend/channels/types.ts'
import type { Backend } from '../../backend/index.ts'
import type { PublishOptions } from '../../../shared/operations/methods.ts'
import type { PublishHook } from '../../../shared/protocol/hook/publish-hook.ts'
import type { OrTestDouble } from './test-doubles.ts'

/** The publishing methods of `app.respcast`: Pub/Sub from within an application that embeds the server. */
export interface RespcastHandle {
  /**
   * PUBLISH. Texts are encoded as UTF-8.
   *
   * @returns The receiver count, or undefined with an upstream. It rejects with `ERR_NOT_PUBLISHED` while the upstream cannot be reached.
   */
  publish: (
    channel: string | Uint8Array,
    payload: string | Uint8Array,
    options?: PublishOptions,
  ) => Promise<number | undefined>
  /** SPUBLISH. */
  spublish: (
    channel: string | Uint8Array,
    payload: string | Uint8Array,
  ) => Promise<number | undefined>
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

/** The type of `app.respcast` without registered channels: {@link RespcastMethods}, or a test double. */
export type FastifyRespcast = OrTestDouble<RespcastMethods, RespcastHandle>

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
      : FastifyRespcast
  }
}
