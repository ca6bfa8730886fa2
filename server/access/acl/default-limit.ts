import { isWider } from './impact.ts'
import { hashPassword } from './password.ts'
import type { User } from './user.ts'

/** Applies `requirepass` to the `default` user, as the server does at its start. An empty password changes nothing. */
export function withRequiredPassword(user: User, password: string): User {
  if (password === '') return user
  const { name, enabled, selectors } = user
  return { name, enabled, noPassword: false, passwords: [hashPassword(password)], selectors }
}

/**
 * Restricts the fleet's `default` user to what the local configuration allows. Where their passwords or permissions have nothing in
 * common, the local ones apply.
 *
 * @returns `shared` itself if it is no more open than `local`.
 */
export function limitDefault(shared: User, local: User): User {
  const enabled = shared.enabled && local.enabled
  const common = shared.passwords.filter((hash) => local.passwords.includes(hash))
  const hasExtraLogin =
    !local.noPassword && (shared.noPassword || common.length < shared.passwords.length)
  const hasExtraPermission = isWider({ ...local, enabled: true }, shared)
  if (enabled === shared.enabled && !hasExtraLogin && !hasExtraPermission) return shared
  const passwords = common.length > 0 ? common : local.passwords
  return {
    name: shared.name,
    enabled,
    noPassword: shared.noPassword && !hasExtraLogin,
    passwords: hasExtraLogin ? passwords : shared.passwords,
    selectors: hasExtraPermission ? local.selectors : shared.selectors,
  }
}
