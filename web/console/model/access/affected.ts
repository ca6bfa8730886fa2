import { signOut } from '../../../../shared/operations/access-tasks.ts'
import type { RespValue } from '../../../../shared/protocol/resp/types.ts'
import { subjectOf } from '../../../../shared/protocol/subject.ts'
import { userKind } from './acl-rules.ts'
import { sumCounts } from '../answers.ts'
import { parseClient, readClients } from '../client-list.ts'
import type { ConnectionRow } from '../client-list.ts'
import type { Command } from '../commands.ts'
import { plural } from '../format.ts'
import { announceFailure, announceOutcome, messageOf, confirm } from '../messages.ts'
import { readUpstream } from '../monitor/upstream.ts'
import { countsOf, listOf, numberOf, recordOf, textOf } from '../reply.ts'
import type { Session } from '../session.ts'

/** The live connections that a change affects. */
export interface Affected {
  readonly count: number
  /** Some of them. */
  readonly sample: readonly ConnectionRow[]
}

const SAMPLE_SIZE = 10

/**
 * Runs a TOKEN REVOKE ... DRYRUN on all gateways.
 *
 * @throws {RespcastError} As {@link Session.send}.
 */
export async function previewOf({ fleet }: Session, dryRun: Command): Promise<Affected> {
  const previews = (await fleet.askAll(dryRun)).map(({ reply }) => recordOf(reply))
  const lines = previews.flatMap((fields) => listOf(fields.get('sample') ?? []))
  return {
    count: totalOf(previews.map((fields) => fields.get('sessions') ?? 0)),
    sample: lines.slice(0, SAMPLE_SIZE).map((line) => parseClient(textOf(line))),
  }
}

/**
 * Finds the live connections of a user, role or ceiling.
 *
 * @throws {RespcastError} As {@link Session.send}.
 */
export async function affectedBy(session: Session, user: string): Promise<Affected> {
  const named = await connectionsNaming(session, user)
  // Any stored user may be an issuer's ceiling, and only RESPCAST USAGE counts the sessions under it.
  const usage = await session.fleet.askAll(['RESPCAST', 'USAGE']).catch((error: unknown) => {
    if (named.count === 0) throw error
    return []
  })
  const count = sumCounts(usage.map(({ reply }) => countsOf(reply))).get(user) ?? 0
  return { ...named, count: Math.max(count, named.count) }
}

/** The connections with this user or role, which need not be stored yet. Those of tokens come from a dry run of a revocation. */
async function connectionsNaming(session: Session, user: string): Promise<Affected> {
  const command = dryRunFor(user)
  if (command) return previewOf(session, command)
  const list = readClients(await session.fleet.askAll(['RESPCAST', 'CLIENTS', 'USER', user]))
  const own = list.filter((row) => row.user === user)
  return { count: own.length, sample: own.slice(0, SAMPLE_SIZE) }
}

function dryRunFor(user: string): Command | undefined {
  const kind = userKind(user)
  if (kind === 'role') return ['TOKEN', 'REVOKE', 'ROLE', user.slice('role:'.length), 'DRYRUN']
  return subjectOf(user) && signOut(user, { dryRun: true })
}

/**
 * Asks, with the number of affected connections, then signs token users out.
 *
 * @returns True if the commands were sent.
 */
export async function signOutUsers(session: Session, users: readonly string[]): Promise<boolean> {
  const commands = users.map((user) => signOut(user))
  const previews = await Promise.all(
    users.map((user) => previewOf(session, signOut(user, { dryRun: true }))),
  ).catch((error: unknown) => announceFailure(messageOf(error)))
  if (!previews) return false
  const count = previews.reduce((sum, each) => sum + each.count, 0)
  const confirmed = await confirm({
    title: `Sign out ${plural(users.length, 'user')}?`,
    body: `This closes ${plural(count, 'session')}${coverageOf(session)} and revokes their current tokens. They can return within seconds if your application issues a new token.`,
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

/** Qualifies a count of connections that does not cover all gateways. */
export function coverageOf({ fleet, sampler }: Session): string {
  if (fleet.isOn.value)
    return fleet.failures.value.length > 0 ? ' on the gateways that responded' : ''
  return readUpstream(sampler.fields.value) === undefined ? '' : ' on this gateway'
}

function totalOf(replies: readonly RespValue[]): number {
  return replies.reduce<number>((sum, reply) => sum + (numberOf(reply) ?? 0), 0)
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
    body: `Killed connections close immediately and their queued output is discarded. Most clients reconnect.`,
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
