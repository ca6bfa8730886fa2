import { signOut } from '../../../shared/operations/access-tasks.ts'
import { coverageOf, previewOf, SAMPLE_SIZE, totalOf } from '../model/access/affected.ts'
import type { ConnectionRow } from '../model/client-list.ts'
import type { Command } from '../model/commands.ts'
import { plural } from '../model/format.ts'
import { announceError, announceOutcome, confirm } from '../model/messages.ts'
import type { Session } from '../model/session.ts'
import { Sample } from './affected.tsx'

/**
 * Asks, with the affected connections, then signs token users out.
 *
 * @returns True if the commands were sent.
 */
export async function signOutUsers(session: Session, users: readonly string[]): Promise<boolean> {
  const commands = users.map((user) => signOut(user))
  const previews = await Promise.all(
    users.map((user) => previewOf(session, signOut(user, { dryRun: true }))),
  ).catch(announceError)
  if (!previews) return false
  const count = previews.reduce((sum, each) => sum + each.count, 0)
  const sample = previews.flatMap((each) => each.sample).slice(0, SAMPLE_SIZE)
  const confirmed = await confirm({
    title: `Sign out ${plural(users.length, 'user')}?`,
    body: (
      <>
        <p>
          This closes {plural(count, 'session')}
          {coverageOf(session)} and revokes their current tokens. They can return within seconds if
          your application issues a new token.
        </p>
        <Sample affected={{ count, sample }} />
      </>
    ),
    commands,
    action: 'Sign out',
    isDanger: true,
  })
  if (!confirmed) return false
  await announceOutcome(
    async () => `Signed out: ${plural(totalOf(await session.sendAll(commands)), 'session')} closed`,
  )
  return true
}

/**
 * Asks, then kills connections one by one, by their id.
 *
 * @returns True if the commands were sent.
 */
export async function killConnections(
  session: Session,
  victims: readonly ConnectionRow[],
): Promise<boolean> {
  const commands = victims.map(({ id }): Command => ['CLIENT', 'KILL', 'ID', id])
  const confirmed = await confirm({
    title: `Kill ${plural(victims.length, 'connection')}?`,
    body: (
      <>
        <p>
          Killed connections close immediately and their queued output is discarded. Most clients
          reconnect.
        </p>
        <Sample affected={{ count: victims.length, sample: victims.slice(0, SAMPLE_SIZE) }} />
      </>
    ),
    commands,
    action: 'Kill',
    isDanger: true,
  })
  if (!confirmed) return false
  await announceOutcome(async () => {
    const killed = totalOf(await session.sendAll(commands))
    return `${plural(killed, 'connection')} killed`
  })
  return true
}
