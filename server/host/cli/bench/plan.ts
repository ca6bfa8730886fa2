// Checks the login, the permissions and the history rule before any load is generated.

import { randomBytes } from 'node:crypto'
import { errorPrefix } from '../../../../shared/protocol/error-prefix.ts'
import { isError } from '../../../../shared/protocol/resp/types.ts'
import { isChannelDenied } from '../../../../shared/protocol/texts.ts'
import { HistoryRules } from '../../../history/rules.ts'
import { nodeText } from '../../../fleet/upstream/node.ts'
import { readPasswordFile } from '../../../fleet/upstream/settings.ts'
import { Connection } from '../remote/connection.ts'
import type { Target } from '../remote/target.ts'
import { isFile } from '../server-arguments.ts'
import type { Deployment } from './deployment.ts'
import { failure, missingRules } from './failures.ts'
import type { Options } from './options.ts'

/** How a run uses a deployment. */
export interface Plan {
  /** Random, so that no user and no other run has the same channels or subjects. */
  readonly run: string
  /** A channel's name without its number. */
  readonly stem: string
  /** Matches the channels of all runs. */
  readonly glob: string
  readonly mode: NonNullable<Options['mode']>
  readonly publisher: Target
  /** Where to erase the messages, if they are recorded. */
  readonly eraser: Target | undefined
}

/** @throws {BackendError} The message names what is missing, and how to add it. */
export async function makePlan(
  deployment: Deployment,
  { prefix = '', mode }: Options,
  report: (note: string) => void,
): Promise<Plan> {
  const run = randomBytes(6).toString('hex')
  const [stem, glob] = [`${prefix}bench:${run}:`, `${prefix}bench:*`]
  const gateway = await logIn(deployment, report)
  const rules = HistoryRules.of(deployment.config)
  // The server knows best whether it records the channel, but tells only a user who may erase it.
  const error = await errorOf(gateway, 'XTRIM', `${stem}0`, 'MAXLEN', '0')
  const isRecorded = error?.startsWith('NOPERM')
    ? mode === 'follow' || rules.match(`${stem}0`) !== undefined
    : !error?.startsWith('NOHISTORY')
  if (isChannelDenied(error ?? '') && (isRecorded || !deployment.upstream)) {
    // The ceiling usually lacks the channels too.
    const grants = [gateway.user, deployment.ceiling]
      .filter(Boolean)
      .map((user) => `ACL SETUSER ${user} '&${glob}'`)
    throw failure(
      'NOPERM',
      `${gateway.user} may not use the channels ${glob}. Pass a --prefix that it may use, or as an admin, run: ${grants.join(' and ')}`,
    )
  }
  if (isRecorded && error !== undefined)
    throw rejected(gateway, 'XTRIM', error, missingRules(error, glob, '+publish +xtrim +xscan'))
  if (!isRecorded) {
    const advice = `no history rule matches ${glob}. To measure followers, add "history ${glob}" to each server's configuration and restart, or use an existing rule, as in --prefix room:`
    if (mode === 'follow') throw failure('NOHISTORY', advice)
    if (mode === undefined && rules.all.length > 0) report(advice)
  }
  return {
    run,
    stem,
    glob,
    mode: mode ?? (isRecorded ? 'follow' : 'subscribe'),
    publisher: deployment.upstream ?? gateway,
    eraser: isRecorded ? gateway : undefined,
  }
}

/** The failure for an error reply. @param rules The ACL rules that would allow the command. */
export function rejected(
  { node, user }: Target,
  command: string,
  error: string,
  rules: string,
): Error {
  const code = errorPrefix(error)
  const remedy = code === 'NOPERM' ? `. As an admin there, run: ACL SETUSER ${user} ${rules}` : ''
  return failure(code, `${nodeText(node)} rejected ${command}: ${error}${remedy}`)
}

async function logIn(
  { gateway, backendPasswordFile: path }: Deployment,
  report: (note: string) => void,
): Promise<Target> {
  if (!(await errorOf(gateway, 'PING'))?.startsWith('NOAUTH')) return gateway
  if (path === undefined || !isFile(path))
    throw failure(
      'NOAUTH',
      `${nodeText(gateway.node)} requires a login. Pass --user <name> --password-file <path>.`,
    )
  report(`logging in as backend, with ${path}`)
  return {
    ...gateway,
    user: 'backend',
    password: Buffer.from(readPasswordFile('password file', path), 'latin1'),
  }
}

async function errorOf(target: Target, ...command: string[]): Promise<string | undefined> {
  const connection = new Connection(() => target, { isRepeatable: true })
  const reply = await connection.send(command).finally(() => connection.close())
  return isError(reply) ? reply.message : undefined
}
