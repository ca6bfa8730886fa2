import { resolve } from 'node:path'
import { RespcastError } from '../../../foundation/base/errors.ts'
import { loadConfig } from '../../../foundation/config/load.ts'
import { Config } from '../../../foundation/config/store.ts'
import type { Node } from '../../../fleet/upstream/node.ts'
import { readPasswordFile, type UpstreamTls } from '../../../fleet/upstream/settings.ts'
import { devPassword, hasDevKey } from '../dev-profile.ts'
import { localHost, localTls } from '../local-server.ts'
import { tokenConfiguration } from '../token/configuration.ts'
import type { Invocation } from './arguments.ts'

/** A server's address, and the login there. */
export interface Target {
  readonly node: Node
  readonly tls: UpstreamTls | undefined
  readonly user: string
  /** Empty if no password is set. */
  readonly password: Buffer
  /** Its configuration has an upstream. */
  readonly hasUpstream?: boolean
}

/**
 * Finds the server that a command line means, and the arguments that load its configuration.
 *
 * @param report Gets a note if it is not obvious which configuration applies.
 * @throws RespcastError `ERR_CONFIG`: the configuration, or a file that it names, cannot be used.
 */
export function findTarget(
  invocation: Invocation,
  report: (note: string) => void,
): Target & Pick<Invocation, 'argv'> {
  const { argv: given, user, passwordFile } = invocation
  const { argv, config } = localConfiguration(invocation, report)
  const isTls = config.integer('port') === 0 || given.some((arg) => arg.startsWith('--tls-port='))
  const port = config.integer(isTls ? 'tls-port' : 'port')
  if (port === 0)
    throw new RespcastError(
      'ERR_CONFIG',
      'the configuration has no RESP port: set port or tls-port',
    )
  const password =
    passwordFile === undefined
      ? config.text('requirepass') || (config.isConfigured || user ? '' : devPassword(config.cwd))
      : readPasswordFile('--password-file', resolve(process.cwd(), passwordFile))
  return {
    argv,
    node: { host: localHost(config.list('bind')), port },
    tls: isTls ? localTls(config) : undefined,
    hasUpstream: config.text('upstream') !== '',
    user: user ?? 'default',
    password: Buffer.from(password, 'latin1'),
    ...(passwordFile === undefined && exportedLogin()),
  }
}

/** Loads the configuration that {@link findTarget} uses. */
export function localConfiguration(
  { argv: given, passwordFile }: Invocation,
  report: (note: string) => void,
): Pick<Invocation, 'argv'> & { readonly config: Config } {
  const cwd = process.cwd()
  const isForDev = passwordFile === undefined && exportedLogin() === undefined && hasDevKey(cwd)
  const { argv, note, isAmbiguous } = tokenConfiguration(given, isForDev)
  if (note !== undefined && isAmbiguous) report(note)
  return { argv, config: new Config(loadConfig({ argv, env: process.env, cwd })) }
}

/** An environment variable, unless it is empty. A shell that sources a file with CRLF keeps the CR. */
export function variable(name: string): string | undefined {
  return process.env[name]?.replace(/[\r\n]+$/, '') || undefined
}

/** The login of `backend.env`. It needs both variables, because applications set the password alone for their Redis client. */
function exportedLogin(): Pick<Target, 'user' | 'password'> | undefined {
  const [user, password] = ['RESPCAST_USERNAME', 'RESPCAST_PASSWORD'].map(variable)
  return user && password ? { user, password: Buffer.from(password) } : undefined
}
