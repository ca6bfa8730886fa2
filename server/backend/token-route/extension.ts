// Whatever revokes a token must revoke its extension, and whatever would revoke a new token must too.

import { escapeGlob } from '../../../shared/base/glob.ts'
import { RIGHTS, statusOf } from '../../../shared/token/status.ts'
import type { Template } from '../channels/template.ts'
import type { OwnToken } from '../token-issuer.ts'
import type { Grants } from '../token.ts'

/** An extension needs this much time to reach the server. */
const MIN_LEFT_MS = 1_000

/** The host that minted the token may be this far ahead. */
const SKEW_MS = 5_000

/** The token that a route would mint now. */
export interface Terms {
  readonly route: string
  readonly user: string
  readonly own: Grants
}

/** Reports whether a token is of this route and user, and has the names by which a new one could be revoked. */
export function mayExtend(token: OwnToken, { route, user, own }: Terms): boolean {
  const { payload, grants } = token
  return (
    statusOf(payload).extend === route &&
    payload.sub === user &&
    payload.jti === (own.jti ?? payload.jti) &&
    grants.group === own.group &&
    String(grants.roles) === String(own.roles) &&
    token.leftMs() <= (own.lifetimeSeconds ?? Infinity) * 1000 + SKEW_MS &&
    isCurrent(token)
  )
}

/** Reports whether a token has time left to be extended. */
export function isCurrent(token: OwnToken): boolean {
  return token.leftMs() > MIN_LEFT_MS
}

/** The sum of the {@link RIGHTS} that a token has for a literal name. */
export function rightsIn({ grants }: OwnToken, name: string, { presence }: Template): number {
  const grant = escapeGlob(name)
  const right = (action: keyof typeof RIGHTS): number =>
    [grants.channels, grants[action]].some((list) => list?.includes(grant)) ? RIGHTS[action] : 0
  // Without its presence, the name came from the route's `grants`, and a copy would gain that right.
  const isWhole = !presence || grants.presence?.includes(grant)
  return (isWhole ? right('subscribe') : 0) + right('publish')
}
