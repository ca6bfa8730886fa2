// Each function returns the command for one of an operator's tasks. `user` is a subject (`42`) of any issuer, or the name that
// Respcast shows (`jwt:42`). `channel` is a literal name, unless `pattern` is set.

import { escapeGlob } from '../base/glob.ts'
import { REVOCATION_TEXTS } from '../protocol/texts.ts'
import { subjectOf } from '../protocol/subject.ts'

/** The longest TTL of a revocation, a hundred years. */
export const MAX_TTL_SECONDS = 3_155_760_000

/** The largest COUNT of TOKEN REVOCATIONS. */
export const MAX_REVOCATION_PAGE = 1_000

/** A command, with its name first. */
export type TaskCommand = readonly [name: string, ...args: string[]]

/** Options of a task with a channel. */
export interface TargetOptions {
  /** The channel is a glob. */
  readonly pattern?: boolean | undefined
}

/** Options of every task that removes access. */
export interface TaskOptions extends TargetOptions {
  /** A note for the audit log. */
  readonly reason?: string | undefined
  /** Text for the affected clients. */
  readonly message?: string | undefined
  /** Counts the affected sessions, and changes nothing. */
  readonly dryRun?: boolean | undefined
}

/** Options of a task that lasts for `seconds`, or without them until it is undone. */
export interface TimedOptions extends TaskOptions {
  readonly seconds?: number | undefined
}

/** Options of a task that affects the tokens issued up to `beforeMs`, a Unix time on the clock that mints them. */
export interface CutoffOptions extends TaskOptions {
  /** `now` is the server's time, or the issue time of a matching session's token if that is later. */
  readonly beforeMs: number | 'now'
  /** Raises the cutoff to the issue time of the newest matching session's token. */
  readonly live?: boolean | undefined
}

/** Ends a user's current tokens. Without a cutoff, the server adds `jwt-leeway` to its own time. */
export function signOut(user: string, options: Partial<CutoffOptions> = {}): TaskCommand {
  return revoke([...subject(user), ...cutoff(options)], options)
}

/** A {@link signOut} that tells clients to return with a new token, and to show no error. */
export function recheck(user: string, options: CutoffOptions): TaskCommand {
  return recheckOf(subject(user), options)
}

/** Takes a channel from all current tokens, and tells their clients to get a new one. */
export function recheckChannel(channel: string, options: CutoffOptions): TaskCommand {
  return recheckOf(target(channel, options), options)
}

/** Rejects all of a user's tokens. When a timed ban ends, those from before it stay revoked. */
export function ban(user: string, options: TimedOptions = {}): TaskCommand {
  return revoke([...subject(user), 'HARD', ...duration(options)], options)
}

/** Takes a channel from a user's current tokens. A later token can grant it again. */
export function removeMember(channel: string, user: string, options: CutoffOptions): TaskCommand {
  return revoke([...member(channel, user, options), ...cutoff(options)], options)
}

/** Lets a user read a channel, but not publish to it. */
export function mute(channel: string, user: string, options: TimedOptions = {}): TaskCommand {
  return revoke(
    [...member(channel, user, options), 'ONLY', 'PUBLISH', ...duration(options)],
    options,
  )
}

/** Denies a channel to all token sessions. */
export function closeChannel(channel: string, options: TimedOptions = {}): TaskCommand {
  return revoke([...target(channel, options), ...duration(options)], options)
}

/** Lifts every {@link ban} of a user. */
export function unban(user: string): TaskCommand {
  return ['TOKEN', 'LIFT', ...subject(user)]
}

/** Lifts every {@link mute} of a user in a channel. */
export function unmute(channel: string, user: string, options: TargetOptions = {}): TaskCommand {
  return ['TOKEN', 'LIFT', ...member(channel, user, options), 'ONLY', 'PUBLISH']
}

/** Lifts every {@link closeChannel} of a channel. */
export function openChannel(channel: string, options: TargetOptions = {}): TaskCommand {
  return ['TOKEN', 'LIFT', ...target(channel, options)]
}

/** Lifts the revocation that a task made. */
export function undo(id: number): TaskCommand {
  return ['TOKEN', 'UNREVOKE', String(id)]
}

function recheckOf(words: readonly string[], options: CutoffOptions): TaskCommand {
  return revoke([...words, ...cutoff(options), 'PURPOSE', 'RECHECK'], {
    ...options,
    reason: options.reason ?? 'recheck',
    // Otherwise clients would get the default text, which says that their access is revoked.
    message: REVOCATION_TEXTS.permissions,
  })
}

function revoke(words: readonly string[], { reason, message, dryRun }: TaskOptions): TaskCommand {
  return [
    'TOKEN',
    'REVOKE',
    ...words,
    ...(reason ? ['REASON', reason] : []),
    ...(message ? ['MESSAGE', message] : []),
    ...(dryRun ? ['DRYRUN'] : []),
  ]
}

function subject(user: string): string[] {
  const named = subjectOf(user)
  if (named === undefined) return ['SUB', user]
  // Alone, the subject of `jwt:jwt:42` would also name the user `jwt:42`.
  return ['SUB', subjectOf(named.sub) ? user : named.sub, 'FROM', named.issuer]
}

function target(channel: string, { pattern }: TargetOptions): string[] {
  return ['CHANNEL', pattern ? channel : escapeGlob(channel)]
}

function member(channel: string, user: string, options: TargetOptions): string[] {
  return [...target(channel, options), 'FOR', ...subject(user)]
}

function cutoff({ beforeMs, live }: Partial<CutoffOptions>): string[] {
  if (beforeMs === undefined) return []
  return [
    'BEFORE',
    beforeMs === 'now' ? 'NOW' : String(Math.ceil(beforeMs)),
    ...(live ? ['LIVE'] : []),
  ]
}

function duration({ seconds }: TimedOptions): string[] {
  return seconds === undefined ? ['PERSIST'] : ['TTL', String(seconds)]
}
