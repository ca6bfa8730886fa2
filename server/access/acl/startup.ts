import { RespcastError } from '../../foundation/base/errors.ts'
import type { Logger } from '../../foundation/base/log.ts'
import type { Settings } from '../../foundation/config/settings.ts'
import type { Lines } from '../../foundation/config/values.ts'
import type { CommandCatalog } from './catalog.ts'
import { configuredUsers, OPEN_DEFAULT } from './configured-users.ts'
import { usersOfConfig, type AclFile } from './file.ts'
import type { SharedUsers } from './shared-users.ts'
import type { UserTable } from './users.ts'

interface UserSources {
  readonly aclFile: AclFile
  readonly config: Settings
  readonly control: { readonly isAlone: boolean }
  readonly log: Logger
  readonly sharedUsers: SharedUsers
  readonly table: { readonly catalog: CommandCatalog }
  readonly users: UserTable
}

/**
 * Fills the user table at startup, from the ACL file or the `user` lines.
 *
 * @throws RespcastError `ERR_ACL_FILE`, `ERR_CONFIG`
 */
export function loadUsers(sources: UserSources): void {
  readUsers(sources)
  const tooLarge = sources.control.isAlone ? undefined : sources.sharedUsers.sizeProblem
  if (tooLarge !== undefined)
    throw new RespcastError('ERR_CONFIG', `upstream: ${tooLarge}`, { directives: ['upstream'] })
}

/** As {@link loadUsers}, without the limits of shared users. */
export function readUsers({
  aclFile,
  config,
  log,
  table,
  users,
}: Omit<UserSources, 'control'>): void {
  if (config.text('aclfile') !== '') {
    const error = aclFile.load()
    if (error === OPEN_DEFAULT) throw openDefault()
    if (error !== undefined)
      throw new RespcastError('ERR_ACL_FILE', `aclfile: ${error}`, { directives: ['aclfile'] })
    return
  }
  const defined = definedUsers(config.lines('user'), { table, users })
  const configured = configuredUsers(defined.users, users.builtInDefault, config)
  if ('error' in configured) throw openDefault()
  users.replaceAll(configured.users)
  // The platform's `default` is off on purpose.
  if (!config.boolean('platform')) for (const notice of defined.notices) log.info(notice)
}

function openDefault(): RespcastError {
  const directives = ['requirepass', 'http-bind', 'user', 'port', 'unixsocket']
  return new RespcastError('ERR_CONFIG', OPEN_DEFAULT, { directives })
}

/** Makes the users of `user` lines. @throws RespcastError `ERR_CONFIG` */
export function definedUsers(
  words: Lines,
  { table, users }: Pick<UserSources, 'table' | 'users'>,
): Exclude<ReturnType<typeof usersOfConfig>, { error: string }> {
  const lines = words.map(([name = '', ...rules]) => ({ name, rules }))
  const defined = usersOfConfig(table.catalog, lines, users.ruleOptions)
  if (!('error' in defined)) return defined
  const isPasted = lines.some(({ name }) => name === 'user' || name.startsWith('#'))
  const hint = isPasted
    ? '. Write one name and its rules in each line, without the word user or a comment'
    : ''
  throw new RespcastError('ERR_CONFIG', `user: ${defined.error}${hint}`, { directives: ['user'] })
}
