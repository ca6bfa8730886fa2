// The password and the tokens with which a command logs in at a URL.

import { randomBytes } from 'node:crypto'
import { resolve } from 'node:path'
import { createBackend } from '../../../backend/index.ts'
import { BackendError } from '../../../../shared/operations/error.ts'
import { fromByteString } from '../../../foundation/base/byte-string.ts'
import { readPasswordFile } from '../../../fleet/upstream/settings.ts'
import type { Invocation } from './arguments.ts'
import { variable } from './target.ts'
import type { Remote } from './url.ts'

/** An ACL user and its password. */
export interface Login {
  readonly username: string
  readonly password: string
  /** The flag or variable of the password. */
  readonly source: string
}

/** The remedy for a rejected token. */
export const TOKEN_ADVICE =
  "RESPCAST_JWT_SECRET, RESPCAST_JWT_ISSUER and RESPCAST_JWT_AUDIENCE must match the server's secret, jwt-issuer and jwt-audience."

/** @returns Undefined if no password is set. @throws RespcastError The password file cannot be used. */
export function loginOf(
  { isAdmin }: Remote,
  { user, passwordFile }: Invocation,
): Login | undefined {
  const username = user ?? variable('RESPCAST_USERNAME') ?? 'backend'
  if (passwordFile !== undefined) {
    const source = '--password-file'
    const bytes = readPasswordFile(source, resolve(process.cwd(), passwordFile))
    return { username, password: fromByteString(bytes), source }
  }
  const admin = exported('admin', 'RESPCAST_ADMIN_PASSWORD')
  const backend = exported(username, 'RESPCAST_PASSWORD')
  return isAdmin ? (admin ?? backend) : (backend ?? admin)
}

/** The error for a login that {@link loginOf} did not find. */
export function noLogin(
  { isAdmin, urls }: Remote,
  publicVariable = 'RESPCAST_PASSWORD',
): BackendError {
  const name = isAdmin ? 'RESPCAST_ADMIN_PASSWORD' : publicVariable
  const message = `no login for ${urls.join(', ')}. Set ${name}, or pass --user <name> --password-file <path>.`
  return new BackendError({ code: 'CONFIG', message, retry: false })
}

/** The remedy for a rejected password. */
export function passwordAdvice({ isAdmin }: Remote, { username, source }: Login): string {
  const users = isAdmin
    ? 'This URL admits only admin, with RESPCAST_ADMIN_PASSWORD.'
    : 'A public listener admits only the users in http-api-users.'
  return `Check that ${source} has the password of ${username}. ${users}`
}

/**
 * Returns a function that mints tokens for one random subject, or undefined without `RESPCAST_JWT_SECRET`.
 *
 * @param subscribe The patterns that the tokens grant.
 */
export function tokenSource(
  command: string,
  subscribe: readonly string[],
): (() => Promise<string>) | undefined {
  if (variable('RESPCAST_JWT_SECRET') === undefined) return undefined
  const subject = `${command}-${randomBytes(6).toString('hex')}`
  return () => createBackend().token(subject, { subscribe }).catch(rethrowForShell)
}

/** The message of `respcast/backend` is for a program. The cause has only the problem. */
function rethrowForShell(error: unknown): never {
  if (!(error instanceof BackendError && error.cause instanceof Error)) throw error
  const message = `cannot mint a token with RESPCAST_JWT_SECRET: ${error.cause.message}`
  throw new BackendError({ ...error.toJSON(), message })
}

function exported(username: string, source: string): Login | undefined {
  const password = variable(source)
  return password === undefined ? undefined : { username, password, source }
}
