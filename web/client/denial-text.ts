import type { Denial } from './types.ts'

export const NO_GRANT = 'the token does not grant it'

/** Replaces Redis' text, which names `presence|watch`, a command that the application never wrote. */
export const NO_PRESENCE_GRANT = `${NO_GRANT}. Check the channel's subscribe callback and presence: true, or the token's presence claim`

/** Redis' error for a command that the user lacks has no code of its own. */
export function isPresenceUngranted({ code, message }: Denial): boolean {
  return code === 'NOPERM' && message.includes("'presence|watch'")
}

/** A denied subscription, watch or publish. */
export type Denied = Denial & { readonly publish?: true }

/** Describes a denial for the developer's console. */
export function deniedLine({ name, presence, publish }: Denied, cause: string): string {
  const action = presence ? 'presence of ' : publish ? 'publishing to ' : ''
  return `Respcast: ${action}${JSON.stringify(name)} is denied: ${cause}`
}
