/** A message of a token session, before it is published. */
export interface PublishHookMessage {
  /** Decoded as UTF-8, like `payload` and `id`. */
  readonly channel: string
  readonly payload: string
  /** The ACL user name, such as `jwt:42`. */
  readonly user: string
  /** The token's `sub` claim. */
  readonly sub: string
  /** The same as `sub`. Respcast always sets it; a message that a test builds may omit it. */
  readonly subject?: string
  /** The token's `iss` claim. */
  readonly issuer: string
  /** The token's `respcast.info` claim, of which the type is not checked. Undefined if it has none. */
  readonly info: Readonly<Record<string, unknown>> | undefined
  /** The publisher's id for this message, if it gave one. A retry has the same. Another user may have it too. */
  readonly id: string | undefined
  /** The bytes in base64. Present only if they are not UTF-8: the text then has U+FFFD in their place. */
  readonly b64channel?: string
  readonly b64payload?: string
  readonly b64id?: string
  /** Aborted when the call times out, or the server stops. */
  readonly signal: AbortSignal
}

/** At most one member may be set. None passes the message. */
export interface PublishHookAnswer {
  /** Replaces the payload. */
  readonly payload?: string | Uint8Array | undefined
  readonly b64payload?: string | undefined
  /** Replies 0 and delivers nothing. */
  readonly drop?: boolean | undefined
  /** Replies `REJECTED` with this text. */
  readonly reject?: string | undefined
}

/** Decides about a message. If it throws or times out, nothing is delivered: the publisher gets `TRYAGAIN`, or `REJECTED` once only this message keeps failing. */
export type PublishHook = (
  message: PublishHookMessage,
) => PublishHookAnswer | void | Promise<PublishHookAnswer | void>
