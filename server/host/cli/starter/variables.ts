import { variableOf } from '../../../foundation/config/environment.ts'
import type { InitOptions } from './options.ts'

/** The secrets that `respcast init` generates. */
export interface Secrets {
  readonly admin: string
  readonly backend: string
  readonly jwt: string
  readonly hook: string | undefined
}

/** The name of the file with the environment of `respcast/backend`. */
export const BACKEND_ENV = 'backend.env'

/** Formats that file for `node --env-file` and for shells. No value may contain a quote. */
export function backendEnvText(
  { issuer, audience }: InitOptions,
  { backend, jwt, hook }: Secrets,
): string {
  return `# For respcast/backend: node --env-file=${BACKEND_ENV}, or in a shell: set -a; . ./${BACKEND_ENV}; set +a
# The server does not read this file. When you replace backend-password or jwt-secret, update its copy here.
${assignments({
  RESPCAST_URL: 'http://127.0.0.1:8080',
  RESPCAST_USERNAME: 'backend',
  RESPCAST_PASSWORD: backend,
  RESPCAST_JWT_SECRET: jwt,
  RESPCAST_JWT_ISSUER: issuer,
  RESPCAST_JWT_AUDIENCE: audience,
  RESPCAST_HOOK_SECRET: hook,
})}`
}

/** Formats the variables of `respcast --platform`, one line for each. */
export function platformEnvText(
  { issuer, audience, origins, channels, rules }: InitOptions,
  { backend, jwt, hook }: Secrets,
): string {
  const directives = Object.entries(rules).flatMap(([name, lines]) =>
    lines.map((line, at) => [variableOf(name, at + 1), line] as const),
  )
  return assignments({
    RESPCAST_JWT_SECRET: jwt,
    RESPCAST_PASSWORD: backend,
    RESPCAST_ORIGINS: origins.join(',') || 'http://localhost:3000',
    RESPCAST_CHANNELS: channels.join(','),
    RESPCAST_JWT_ISSUER: issuer === 'respcast' ? undefined : issuer,
    RESPCAST_JWT_AUDIENCE: audience === 'respcast' ? undefined : audience,
    RESPCAST_HOOK_SECRET: hook,
    ...Object.fromEntries(directives),
  })
}

function assignments(values: Readonly<Record<string, string | undefined>>): string {
  return Object.entries(values)
    .map(([name, value]) => (value === undefined ? '' : `${name}=${quoted(value)}\n`))
    .join('')
}

/** Only where needed, because `docker run --env-file` keeps quotes. */
export function quoted(value: string): string {
  return /^[\w:/.@+*,=-]+$/.test(value) ? value : `'${value}'`
}
