// The channel of a task is a literal name by default. These checks catch a pattern that was passed as one.

import * as task from './access-tasks.ts'
import { previewed } from './confirmed.ts'
import { badArgument, type BackendError } from './error.ts'
import { CHANNEL } from './fields.ts'
import type { Link } from './operation.ts'
import { boolean } from './schema.ts'

export const TARGET = { ...CHANNEL, description: 'A literal channel name, unless pattern is set.' }

export const PATTERN = {
  pattern: boolean('Treat the channel as a glob, such as org:12:*.'),
}

/** The error of {@link revokeTarget}. */
export const PATTERN_ERRORS = {
  BADREQUEST: 'The channel looks like a pattern, and pattern is not set.',
}

/** Ends the error about a name that looks like a pattern. */
export const PATTERN_REMEDY =
  'Set pattern to true (--pattern) for all channels that match it, or to false (--no-pattern) for the literal name'

interface Target extends task.TargetOptions {
  readonly channel: string
  readonly user?: string
  readonly dryRun?: boolean | undefined
}

/** Reports whether a whole segment is `*`, as in `org:12:*`. A name without colons may end in one, as in `org.12.*`. */
export function hasStarSegment(channel: string): boolean {
  return channel.split(':').includes('*') || /^[^:]*[./]\*$/.test(channel)
}

/**
 * Runs a revocation of a target. A name with a `*` segment is probably meant as a pattern, so the call fails. But a user may have chosen
 * it for a room, and must not escape the revocation that way, so the literal name is revoked first.
 *
 * @throws {BackendError} `BADREQUEST` if the name looks like a pattern, and `pattern` is not set.
 */
export async function revokeTarget<Result>(
  link: Link,
  target: Target,
  revoke: () => Promise<Result>,
): Promise<Result> {
  if (target.pattern !== undefined) return revoke()
  if (!hasStarSegment(target.channel)) {
    await rejectEvidentPattern(link, target)
    return revoke()
  }
  await revoke()
  throw onlyLiteralError(target.channel, target.dryRun)
}

/** The error after the revocation of a name with a `*` segment. */
export function onlyLiteralError(channel: string, isDryRun = false): BackendError {
  const effect = `only this literal name ${isDryRun ? 'would be' : 'was'} revoked`
  return badArgument(
    'channel',
    `${JSON.stringify(channel)} looks like a pattern, but ${effect}. ${PATTERN_REMEDY}`,
  )
}

/** @throws {BackendError} If sessions use channels that the name matches as a pattern, and none uses or is granted the name itself. */
async function rejectEvidentPattern(link: Link, target: Target): Promise<void> {
  const { channel, user } = target
  if (!/[*?[]/.test(channel)) return
  const count = async (
    name: string,
    pattern: boolean,
  ): Promise<{ sessions: number; isGranted: boolean }> => {
    const options = { pattern, dryRun: true }
    const dryRun =
      user === undefined
        ? task.closeChannel(name, options)
        : task.removeMember(name, user, { ...options, beforeMs: 'now' })
    const reply = await previewed(link, dryRun)
    return { sessions: Number(reply.get('sessions')), isGranted: reply.has('literal-holders') }
  }
  if ((await count(channel, true)).sessions === 0) return
  const literal = await count(channel, false)
  // Pattern subscribers count for any name that they match, so an unused one is the baseline.
  const unused = channel.replaceAll(/[*?[]/g, '\x7f')
  if (literal.isGranted || literal.sessions > (await count(unused, false)).sessions) return
  throw badArgument(
    'channel',
    `${JSON.stringify(channel)} looks like a pattern: sessions use channels that match it, and none uses this name. ${PATTERN_REMEDY}`,
  )
}
