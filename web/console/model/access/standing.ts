import { compileGlob } from '../../../../shared/base/glob.ts'
import type { RespValue } from '../../../../shared/protocol/resp/types.ts'
import type { CommandSource } from '../command-log.ts'
import type { Command } from '../commands.ts'
import { listOf } from '../reply.ts'
import { effectOf, effectText } from './effect.ts'
import { parseRevocation, type Restriction, type RevocationRow } from './revocations.ts'

/** Who is denied what, for however long. */
export type Denial = Pick<Restriction, 'holder' | 'channel' | 'only'>

interface Lister {
  /** The server's time. */
  readonly nowMs: number
  send(command: Command, source?: CommandSource): Promise<RespValue>
}

/**
 * Lists the bans, mutes or closures that are in effect and deny just this, for some or all of its issuers, the longest first.
 * Repeating one adds a record, and each of them keeps the user out. Sign-outs and removals are not among them.
 */
export async function standingLike(
  session: Lister,
  denial: Denial,
  source?: CommandSource,
): Promise<RevocationRow[]> {
  const { holder, channel } = denial
  const filters = [
    ...(holder.kind === 'SUB' ? ['SUB', holder.name] : ['USER', '']),
    'KIND',
    channel === undefined ? holder.kind : 'channel',
    ...(channel === undefined ? [] : ['CHANNEL', nameOf(channel)]),
  ]
  const command: Command = ['TOKEN', 'REVOCATIONS', 'REV', 'COUNT', '1000', ...filters]
  const [, records] = listOf(await session.send(command, source))
  return listOf(records)
    .map(parseRevocation)
    .filter((row) => isStanding(row, session.nowMs) && deniesSame(row, denial))
    .sort((one, other) => endOf(other) - endOf(one) || 0)
}

export function isStanding(restriction: Restriction, nowMs: number): boolean {
  return restriction.beforeMs === undefined && endOf(restriction) > nowMs
}

/** Finds the longest ban, mute or closure that denies all of this. */
export async function longestCovering(
  session: Lister,
  denial: Denial,
  source?: CommandSource,
): Promise<RevocationRow | undefined> {
  return (await standingLike(session, denial, source)).find((row) => covers(row, denial))
}

/** Says what applies after a ban, mute or closure, which may be an earlier and longer one. Undefined if that cannot be listed. */
export async function standingText(session: Lister, denial: Denial): Promise<string | undefined> {
  const longest = await longestCovering(session, denial).catch(() => undefined)
  return longest && textOfStanding(longest, session.nowMs)
}

export function textOfStanding(row: Restriction, nowMs: number): string {
  const effect = effectOf({ ...row, channel: row.channel && nameOf(row.channel) }, nowMs)
  return `${effect.label}: ${effectText(effect)}`
}

/** Reports whether one denial applies to all issuers of another. */
export function covers(wide: Denial, narrow: Denial): boolean {
  return [narrow.holder.issuer, ''].includes(wide.holder.issuer)
}

export function endOf({ hardUntilMs, expiresAtMs }: Restriction): number {
  return hardUntilMs ?? expiresAtMs ?? Infinity
}

function deniesSame(row: Restriction, denial: Denial): boolean {
  const { holder, channel, only } = denial
  return (
    row.holder.kind === holder.kind &&
    row.holder.name === holder.name &&
    (covers(row, denial) || covers(denial, row)) &&
    row.channel === channel &&
    row.only === only
  )
}

/** A literal name without its escapes, or else the pattern. */
function nameOf(glob: string): string {
  const { isLiteral, literalHead } = compileGlob(glob)
  return isLiteral ? literalHead : glob
}
