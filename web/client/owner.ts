import type { Cause } from './types.ts'

/** The provider that has created a client for one user. Only the framework bindings pass one. */
export interface Owner {
  /** The reason not to connect now. The client then stays `idle`, and keeps its subscriptions for later. */
  obstacle(): Cause | undefined
  /** The application has subscribed, or sent a command. */
  used(): void
  /** Reports whether a token names the page's user, so that subscriptions need not wait for {@link Owner.admits}. */
  expects?(token: string): boolean
  /** Checks the user that the server accepted, before anything else is sent. If it returns false, it has disconnected the client. */
  admits(user: string): boolean
  /** Takes an error that has no listener. @returns False to make it an uncaught error. */
  handles(error: unknown): boolean
}

/** Not a plain name, because applications extend the options of `connect` with their own. */
export const OWNER = '~owner'

export interface OwnerOptions {
  readonly [OWNER]?: Owner | undefined
}
