import { listensOnTcp, servesTheWorld } from '../../foundation/config/listeners.ts'
import type { Settings } from '../../foundation/config/settings.ts'
import { withRequiredPassword } from './default-limit.ts'
import type { User } from './user.ts'

/** The error of {@link configuredUsers}. */
export const OPEN_DEFAULT =
  'requirepass: http-bind is on a public interface and the default user has no password, so any local process that reaches ' +
  'the RESP port has full access. Set requirepass, or set user default off and define other users, or use ' +
  'port 0 and a unixsocket.'

/**
 * Builds a server's users from those that its ACL file or `user` lines define: `default` always exists, and has the password of
 * `requirepass`. Startup and ACL LOAD apply this result, and a gateway syncs it with the fleet.
 */
export function configuredUsers(
  defined: readonly User[],
  builtInDefault: User,
  settings: Settings,
): { readonly users: readonly User[] } | { readonly error: typeof OPEN_DEFAULT } {
  const declared = defined.find(({ name }) => name === 'default') ?? builtInDefault
  const user = withRequiredPassword(declared, settings.text('requirepass'))
  if (user.enabled && user.noPassword && servesTheWorld(settings) && listensOnTcp(settings)) {
    return { error: OPEN_DEFAULT }
  }
  return { users: [user, ...defined.filter((each) => each !== declared)] }
}
