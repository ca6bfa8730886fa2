/** The argument with which a `PING` asks for the push `reload`. */
export const RELOAD_PING = 'respcast-reload'

/** An item of the push `paused`: a kind of subscription, or one plain channel or pattern (byte string). */
export type PausedScope = 'plain' | 'history' | 'presence' | `plain:${string}`
