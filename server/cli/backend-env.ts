/** The name of the file with the environment of `respcast/backend`. */
export const BACKEND_ENV = 'backend.env'

/** Formats that file for `node --env-file` and for shells. No value may contain a quote. */
export function backendEnvText(
  { issuer, audience }: { readonly issuer: string; readonly audience: string },
  password: string,
  secret: string,
): string {
  return `# For respcast/backend: node --env-file=${BACKEND_ENV}, or in a shell: set -a; . ./${BACKEND_ENV}; set +a
# The server does not read this file. When you replace backend-password or jwt-secret, update its copy here.
RESPCAST_URL=http://127.0.0.1:8080
RESPCAST_USERNAME=backend
RESPCAST_PASSWORD=${password}
RESPCAST_JWT_SECRET=${secret}
RESPCAST_JWT_ISSUER=${quoted(issuer)}
RESPCAST_JWT_AUDIENCE=${quoted(audience)}
`
}

/** Only where needed, because `docker run --env-file` keeps quotes. */
function quoted(value: string): string {
  return /^[\w:/.@+-]+$/.test(value) ? value : `'${value}'`
}
