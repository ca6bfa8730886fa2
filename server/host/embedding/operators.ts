// The logins with which operators and jobs reach an embedded server. Each needs only a variable, as with `--platform`.

import type { Environment, OnMistake } from '../../foundation/config/environment.ts'
import type { Statement } from '../../foundation/config/parse.ts'
import type { Settings } from '../../foundation/config/settings.ts'
import { Defaults } from '../../foundation/config/starter/defaults.ts'
import { passwordRuleOf, passwordVariableOf } from '../../foundation/config/starter/platform.ts'
import { starterUsers } from '../../foundation/config/starter/users.ts'

/** They would end Respcast for good in a process that goes on. */
const APPLICATIONS_OWN = ['-shutdown', '-respcast|drain']

/** Closes the admin listener unless it is asked for, and adds `admin` for it and `backend` for `http-api`. */
export function operatorDefaults(
  given: Settings,
  env: Environment,
  onMistake: OnMistake,
): Statement[] {
  const defaults = new Defaults(given, env, onMistake, 'option', 'the embedding application')
  const isWanted = {
    admin: defaults.isSet('admin-port') && given.integer('admin-port') > 0,
    backend: given.boolean('http-api') && admitsBackend(given, env),
  }
  defaults.set({ 'admin-port': '0' })
  if (given.text('aclfile') !== '') return defaults.statements
  const passwordOf = (user: keyof typeof isWanted): string | undefined => {
    const isOpen = given.lines('user').every(([name]) => name !== user)
    const isAdded = isWanted[user] && isOpen && env[passwordVariableOf(user)]
    return isAdded ? passwordRuleOf(user, defaults.variables) : undefined
  }
  const [admin, backend = ''] = [passwordOf('admin'), passwordOf('backend')]
  const added: string[] = []
  for (const [name = '', ...rules] of starterUsers({ channels: ['*'], admin, backend })) {
    if (name !== 'admin' && !(name === 'backend' && backend)) continue
    defaults.add('user', [name, ...rules, ...APPLICATIONS_OWN], passwordVariableOf(name))
    added.push(name)
  }
  // A developer's process must not change the passwords of the fleet that it joins.
  if (added.length > 0)
    defaults.add('upstream-local-users', [...given.list('upstream-local-users'), ...added])
  return defaults.statements
}

/** Otherwise the password in the variable is that of another user. */
function admitsBackend(given: Settings, env: Environment): boolean {
  const users = given.list('http-api-users')
  const isNamed = (env['RESPCAST_USERNAME'] || 'backend') === 'backend'
  return isNamed && (users.length === 0 || users.includes('backend'))
}
