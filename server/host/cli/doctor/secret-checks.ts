import { findPlaceholder } from '../../../foundation/config/warnings/placeholders.ts'
import type { Login } from '../remote/credentials.ts'
import { variable } from '../remote/target.ts'
import { failed, type Check } from './finding.ts'

const VARIABLES = [
  'RESPCAST_PASSWORD',
  'RESPCAST_ADMIN_PASSWORD',
  'RESPCAST_JWT_SECRET',
  'RESPCAST_HOOK_SECRET',
]

const REMEDY =
  'Set the real secret. If the server has the same text, replace it there too: respcast init --env generates secrets.'

/** Fails for each of this command's own secrets that is a placeholder. */
export function* secretChecks(login: Login | undefined): Generator<Check> {
  const secrets = new Map(VARIABLES.map((name) => [name, variable(name)]))
  if (login) secrets.set(login.source, login.password)
  for (const [source, secret = ''] of secrets) {
    const problem = findPlaceholder(secret)
    if (problem) yield ['secrets', failed(`the secret in ${source} ${problem}`, REMEDY)]
  }
}
