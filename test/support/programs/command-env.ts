import { vi } from 'vitest'
import { splitWords } from '../../../shared/base/words.ts'
import { commandHere, type Outcome } from '../process.ts'
import { TEST_AUDIENCE, TEST_ISSUER, TEST_SECRET } from '../server.ts'

export type Env = Readonly<Record<string, string>>

export const PASSWORD = 'pässword-of-backend'

/** The `user` line of a backend that may do everything, less these rules. */
export function backendUser(...rules: string[]): string[] {
  return ['backend', 'on', `>${PASSWORD}`, '&*', '+@all', ...rules]
}

/** The variables of `backend.env` for a test's server. */
export function envOf({ url }: { readonly url: string }): Env {
  return {
    RESPCAST_URL: url,
    RESPCAST_PASSWORD: PASSWORD,
    RESPCAST_JWT_SECRET: TEST_SECRET.toString(),
    RESPCAST_JWT_ISSUER: TEST_ISSUER,
    RESPCAST_JWT_AUDIENCE: TEST_AUDIENCE,
  }
}

/** Runs a command line in this process, with these variables. */
export function commandWith(env: Env, line: string, cwd?: string): Promise<Outcome> {
  for (const [name, value] of Object.entries(env)) vi.stubEnv(name, value)
  return commandHere(splitWords(line) ?? [], cwd).finally(() => vi.unstubAllEnvs())
}
