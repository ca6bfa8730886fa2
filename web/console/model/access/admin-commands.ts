import type { RespValue } from '../../../../shared/protocol/resp/types.ts'
import type { Command } from '../commands.ts'
import { errorText, isApplied } from '../errors.ts'
import { fieldsOf, listOf, recordOf, textOf } from '../reply.ts'

/** An entry of RESPCAST AUDIT COMMANDS. */
export interface AdminCommand {
  readonly atMs: number
  readonly by: string
  readonly address: string
  /** The command and its arguments, with secrets redacted. */
  readonly words: readonly string[]
  /** `ok`, an error code, or `unknown`. */
  readonly result: string
  readonly warnings: readonly string[]
}

const UNKNOWN =
  'The audit log could not say whether this change reaches all gateways and survives a restart'

/** Reads the reply of RESPCAST AUDIT COMMANDS. */
export function readAdminCommands(reply: RespValue): AdminCommand[] {
  return listOf(reply).map((record) => {
    const text = fieldsOf(record)
    const texts = (name: string) => listOf(recordOf(record).get(name)).map((each) => textOf(each))
    return {
      atMs: Number(text('at')),
      by: text('by'),
      address: text('address'),
      words: [...text('command').toUpperCase().split('|'), ...texts('arguments')],
      result: text('result'),
      warnings: texts('warnings'),
    }
  })
}

/**
 * Sends a change. Some error replies mean that it was made: reporting those as failures would invite a second one.
 *
 * @returns The reply, or else a sentence about where the change is missing.
 * @throws {RespcastError} The change was not made, or that is unknown.
 */
export async function sendChange(
  session: { send(command: Command): Promise<RespValue> },
  command: Command,
): Promise<{ readonly reply?: RespValue; readonly caveat: string }> {
  try {
    return { reply: await session.send(command), caveat: '' }
  } catch (error) {
    if (!isApplied(error)) throw error
    return { caveat: errorText(error) }
  }
}

/**
 * Sends an edit of a user or directive.
 *
 * @returns The server's warnings about it, which are only in the audit log because the reply is that of Redis.
 * @throws {RespcastError} The edit failed.
 */
export async function sendEdit(
  session: { readonly user: string; send(command: Command): Promise<RespValue> },
  command: Command,
): Promise<readonly string[]> {
  const { caveat } = await sendChange(session, command)
  const entries = await session
    .send(['RESPCAST', 'AUDIT', 'COMMANDS', 'COUNT', '20'])
    .then(readAdminCommands, () => [])
  const own = entries.find(
    ({ by, words }) =>
      by === session.user && command.slice(0, 3).every((word, at) => word === words[at]),
  )
  return [...(caveat ? [caveat] : []), ...(own?.warnings ?? [UNKNOWN])]
}
