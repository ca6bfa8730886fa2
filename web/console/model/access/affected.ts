import type { RespValue } from '../../../../shared/protocol/resp/types.ts'
import { isPasswordRule } from './acl-rules.ts'
import { parseClient } from '../client-list.ts'
import type { ConnectionRow } from '../client-list.ts'
import type { CommandSource } from '../command-log.ts'
import type { Command } from '../commands.ts'
import { readUpstream } from '../monitor/upstream.ts'
import { listOf, numberOf, recordOf, textOf } from '../reply.ts'
import type { Session } from '../session.ts'

/** The live connections that a change affects. */
export interface Affected {
  readonly count: number
  /** Some of them. */
  readonly sample: readonly ConnectionRow[]
}

export const SAMPLE_SIZE = 10

/**
 * Runs a TOKEN REVOKE ... DRYRUN on all gateways.
 *
 * @throws {RespcastError} As {@link Session.send}.
 */
export async function previewOf(
  { fleet }: Session,
  dryRun: Command,
  source?: CommandSource,
): Promise<Affected> {
  const previews = (await fleet.askAll(dryRun, source)).map(({ reply }) => recordOf(reply))
  return {
    count: totalOf(previews.map((fields) => fields.get('sessions') ?? 0)),
    sample: sampleOf(previews),
  }
}

/** The effect of an edit of a user on the live connections that depend on it. The sample has those that lose something. */
export interface Impact extends Pick<Affected, 'sample'> {
  readonly kept: number
  readonly closed: number
  /** They stay open, and lose subscriptions. */
  readonly unsubscribed: number
  /** The names of the gateways that gave no count. */
  readonly missing: readonly string[]
}

/**
 * Asks all gateways what replacing the rules of a user would do, or without rules deleting it.
 *
 * @returns Undefined if that cannot be determined, which does not prevent the change.
 */
export async function impactOf(
  { fleet }: Session,
  name: string,
  rules?: readonly string[],
): Promise<Impact | undefined> {
  // Passwords close no connection, and must not travel through the upstream.
  const edit = rules ? ['reset', ...rules.filter((rule) => !isPasswordRule(rule))] : []
  const answers = await fleet.askAll(['RESPCAST', 'IMPACT', name, ...edit]).catch(() => undefined)
  if (!answers) return undefined
  const all = answers.map(({ reply }) => recordOf(reply))
  const [kept = 0, closed = 0, unsubscribed = 0] = ['kept', 'closed', 'unsubscribed'].map((field) =>
    totalOf(all.map((fields) => fields.get(field) ?? 0)),
  )
  const missing = (fleet.isOn.peek() ? fleet.gateways.peek() : [])
    .filter(({ id, isFenced }) => !isFenced && !answers.some(({ gateway }) => gateway.id === id))
    .map((gateway) => gateway.name)
  return { kept, closed, unsubscribed, missing, sample: sampleOf(all) }
}

function sampleOf(replies: readonly ReadonlyMap<string, RespValue>[]): ConnectionRow[] {
  const lines = replies.flatMap((fields) => listOf(fields.get('sample') ?? []))
  return lines.slice(0, SAMPLE_SIZE).map((line) => parseClient(textOf(line)))
}

/** Qualifies a count of connections that does not cover all gateways. */
export function coverageOf({ fleet, sampler }: Session): string {
  if (fleet.isOn.value)
    return fleet.failures.value.length > 0 ? ' on the gateways that responded' : ''
  return readUpstream(sampler.fields.value) === undefined ? '' : ' on this gateway'
}

export function totalOf(replies: readonly RespValue[]): number {
  return replies.reduce<number>((sum, reply) => sum + (numberOf(reply) ?? 0), 0)
}
