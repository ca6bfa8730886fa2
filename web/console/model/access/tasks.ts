import { escapeGlob } from '../../../../shared/base/glob.ts'
import {
  ban,
  closeChannel,
  mute,
  removeMember,
  signOut,
  type TaskCommand,
  type TimedOptions,
} from '../../../../shared/operations/access-tasks.ts'
import type { RespValue } from '../../../../shared/protocol/resp/types.ts'
import { subjectOf } from '../../../../shared/protocol/subject.ts'
import { ActionError } from '../errors.ts'
import { numberOf, recordOf } from '../reply.ts'
import type { Holder } from './revocations.ts'
import type { Denial } from './standing.ts'

/** The durations on offer: seconds, or empty for no end, and their labels. */
export const DURATIONS = [
  ['600', '10 minutes'],
  ['3600', '1 hour'],
  ['86400', '1 day'],
  ['604800', '1 week'],
  ['', 'until undone'],
] as const

/** The contents of a task's dialog. */
export interface TaskInput extends TimedOptions {
  readonly user: string
  readonly channel: string
}

type Send = (command: TaskCommand) => Promise<RespValue>

/** An operator's task that removes access. */
export interface Task {
  readonly label: string
  /** Of a task that has a duration: what it denies. An earlier one may outlast it. */
  readonly denial?: (input: TaskInput) => Denial
  readonly asksForRoom: boolean
  readonly command: (input: TaskInput, send: Send) => TaskCommand | Promise<TaskCommand>
  /** The dry run that counts its sessions, if its own does not. */
  readonly count?: (input: TaskInput) => TaskCommand
  /** Says what will happen to `sessions`, such as `2 sessions`. */
  readonly sentence: (input: TaskInput, sessions: string) => string
  /** The result, unless the revocations that apply can be listed. */
  readonly outcome: (input: TaskInput) => string
}

/** The tasks of a user's page and of a channel's page. */
export const TASKS = {
  signOut: {
    label: 'Sign out',
    asksForRoom: false,
    command: (input) => signOut(input.user, input),
    sentence: ({ user }, sessions) =>
      `This closes ${sessions} and revokes the current tokens of ${user}. They can return within seconds if your application issues a new token.`,
    outcome: ({ user }) => `${user} is signed out`,
  },
  ban: {
    label: 'Ban',
    denial: ({ user }) => ({ holder: holderOf(user), channel: undefined, only: '' }),
    asksForRoom: false,
    command: (input) => ban(input.user, input),
    sentence: (input, sessions) =>
      `This closes ${sessions}, and ${input.user} cannot connect ${span(input)}, even with a new token.`,
    outcome: (input) => `${input.user} is banned ${atLeast(input)}`,
  },
  mute: {
    label: 'Mute',
    denial: ({ user, channel }) => ({
      holder: holderOf(user),
      channel: escapeGlob(channel),
      only: 'publish',
    }),
    asksForRoom: true,
    command: (input) => mute(input.channel, input.user, input),
    // A mute ends no subscription, so its own dry run counts 0.
    count: ({ user }) => signOut(user, { dryRun: true }),
    sentence: (input, sessions) =>
      `${input.user} cannot publish to ${input.channel} ${span(input)}, but can still read it. This applies to ${sessions} and to new ones, and closes none.`,
    outcome: (input) => `${input.user} is muted in ${input.channel} ${atLeast(input)}`,
  },
  remove: {
    label: 'Remove from a room',
    asksForRoom: true,
    command: async (input, send) =>
      removeMember(input.channel, input.user, {
        ...input,
        beforeMs: await cutoffOf(input.user, send),
      }),
    sentence: ({ user, channel }, sessions) =>
      `This removes ${sessions} from ${channel}, and the current tokens of ${user} lose the room. A new token can grant it again, so end the membership in your application first.`,
    outcome: ({ user, channel }) => `${user} is removed from ${channel}`,
  },
  close: {
    label: 'Close channel',
    denial: ({ channel }) => ({
      holder: { kind: 'ALL', name: '', issuer: '' },
      channel: escapeGlob(channel),
      only: '',
    }),
    asksForRoom: false,
    command: (input) => closeChannel(input.channel, input),
    sentence: (input, sessions) =>
      `This removes ${sessions} from ${input.channel}, and no token can read or publish to it ${span(input)}. Password users, such as your backend, keep their access.`,
    outcome: (input) => `${input.channel} is closed ${atLeast(input)}`,
  },
} as const satisfies Record<string, Task>

function holderOf(user: string): Holder {
  const { sub = user, issuer = '' } = subjectOf(user) ?? {}
  return { kind: 'SUB', name: sub, issuer }
}

function atLeast(input: TimedOptions): string {
  return input.seconds === undefined ? span(input) : `${span(input)} at least`
}

function span({ seconds }: TimedOptions): string {
  if (seconds === undefined) return 'until you undo it'
  return `for ${DURATIONS.find(([value]) => value === String(seconds))?.[1] ?? `${seconds} s`}`
}

/** A cutoff from a browser whose clock is behind would leave the newest tokens valid. */
async function cutoffOf(user: string, send: Send): Promise<number> {
  const cutoffMs = numberOf(recordOf(await send(['RESPCAST', 'USER', user])).get('cutoff'))
  if (cutoffMs === undefined) throw new ActionError(`The issuer of ${user} is not configured.`)
  return cutoffMs
}
