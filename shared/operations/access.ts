import * as task from './access-tasks.ts'
import { CONFIRM_MS } from '../protocol/fleet.ts'
import { textOf } from '../protocol/resp/shape.ts'
import type { RespValue } from '../protocol/resp/types.ts'
import { PATTERN, PATTERN_ERRORS, revokeTarget, TARGET } from './channel-target.ts'
import {
  CONFIRM_ERRORS,
  confirmed,
  countSessions,
  futureCutoffWarning,
  previewed,
  requireAll,
  WARNING,
} from './confirmed.ts'
import { cutoffOf, type CutoffInput } from './cutoff.ts'
import { counted, DRY_RUN, MAX_NAME_BYTES, NAMES, namesOf, USER } from './fields.ts'
import { operation, type Display, type Link } from './operation.ts'
import { warningOf } from './revocations.ts'
import { boolean, integer, object, text } from './schema.ts'

const REMOVAL = {
  reason: text('A note for the audit log.', MAX_NAME_BYTES, { minLength: 0 }),
  message: text('Text for the affected clients.', MAX_NAME_BYTES, { minLength: 0 }),
  dryRun: DRY_RUN,
}

const TIMED = {
  seconds: integer('The duration. Default: until it is lifted.', {
    minimum: 1,
    maximum: task.MAX_TTL_SECONDS,
  }),
  ...REMOVAL,
}

const CUTOFF = {
  ...REMOVAL,
  beforeMs: integer(
    'Affects tokens issued up to this Unix time, on the clock that mints them. Default: now.',
    {
      minimum: 1e12,
      maximum: 1e13,
      'x-expected': 'a Unix time in whole milliseconds',
    },
  ),
  live: boolean(
    'Also affects live sessions whose tokens are later than beforeMs, as from a host whose clock is ahead.',
  ),
}

const { message: _message, ...RECHECK } = CUTOFF

const SESSIONS = { sessions: integer('The number of affected sessions, on all gateways.') }
const LIFTED = { lifted: integer('The number of lifted revocations; 0 if there was none.') }

const UP_TO_NOW = { beforeMs: 'now', dryRun: true } as const

const waitMs = (): number => CONFIRM_MS

const REVOKE_ERRORS = {
  TRYAGAIN: 'The quota of active revocations of this kind is full.',
  ...CONFIRM_ERRORS,
}
const EXAMPLE_NAMES = { user: 'jwt:42', subject: '42' }

const OF_USER = {
  commands: ['token|revoke|sub'],
  result: object({ ...NAMES, ...SESSIONS }),
  exampleResult: { ...EXAMPLE_NAMES, sessions: 1 },
  errors: REVOKE_ERRORS,
  waitMs,
}
const OF_MEMBER = {
  commands: ['token|revoke|channel'],
  result: object({ ...NAMES, ...SESSIONS }, WARNING),
  exampleResult: OF_USER.exampleResult,
  errors: { ...PATTERN_ERRORS, ...REVOKE_ERRORS },
  waitMs,
}
const LIFTING = {
  commands: ['token|lift'],
  result: object({ ...NAMES, ...LIFTED }, WARNING),
  exampleResult: { ...EXAMPLE_NAMES, lifted: 1 },
  errors: {
    NOPERM: 'Another user made a revocation that still applies, and you may lift only your own.',
    STILLREVOKED: 'A wider revocation still applies. The message has its id, for undo.',
    ...CONFIRM_ERRORS,
  },
  waitMs,
}

export const signOut = operation({
  ...OF_USER,
  summary: "Ends a user's current tokens. A new sign-in works at once.",
  input: object({ user: USER }, CUTOFF),
  result: object({ ...NAMES, ...SESSIONS }, WARNING),
  positional: ['user'],
  example: { user: '42' },
  run: (link, input) => endTokens(link, task.signOut, input),
  show: (result, input) => removal(result.user, 'signed out', result, input),
})

export const recheck = operation({
  ...OF_USER,
  summary:
    "Ends a user's current tokens, so that their pages keep only what your token route still grants.",
  input: object({ user: USER }, RECHECK),
  result: signOut.result,
  positional: ['user'],
  example: { user: '42' },
  run: (link, input) => endTokens(link, task.recheck, input),
  show: (result, input) => removal(result.user, 'rechecked', result, input),
})

export const recheckChannel = operation({
  ...OF_MEMBER,
  summary:
    'Takes a channel from all current tokens, so that pages keep it only if your token route still grants it.',
  input: object({ channel: TARGET }, { ...PATTERN, ...RECHECK }),
  positional: ['channel'],
  result: object(SESSIONS, WARNING),
  example: { channel: 'room:7' },
  exampleResult: { sessions: 1 },
  async run(link, input) {
    const live = input.live ?? input.beforeMs === undefined
    return revokeTarget(link, input, () =>
      revokeUpTo(link, { ...input, live }, (options) =>
        task.recheckChannel(input.channel, options),
      ),
    )
  },
  show: (result, input) => removal(input.channel, 'rechecked', result, input),
})

export const ban = operation({
  ...OF_USER,
  summary: "Rejects all of a user's tokens, until the ban is lifted or its time is over.",
  input: object({ user: USER }, TIMED),
  positional: ['user'],
  example: { user: '42', seconds: 3600 },
  async run(link, { user, ...options }) {
    return { ...namesOf(user), ...(await revoke(link, task.ban(user, options), options)) }
  },
  show: (result, input) => removal(result.user, `banned ${span(input)}`, result, input),
})

export const unban = operation({
  ...LIFTING,
  summary: "Lifts a user's bans.",
  input: object({ user: USER }),
  positional: ['user'],
  example: { user: '42' },
  async run(link, { user }) {
    return { ...namesOf(user), ...(await lift(link, task.unban(user))) }
  },
  show: (result) => lifting(result.user, 'banned', result),
})

export const removeMember = operation({
  ...OF_MEMBER,
  summary: "Takes a channel from a user's current tokens. A later token can grant it again.",
  input: object({ channel: TARGET, user: USER }, { ...PATTERN, ...CUTOFF }),
  positional: ['channel', 'user'],
  example: { channel: 'room:7', user: '42', message: 'A moderator removed you' },
  async run(link, input) {
    const { channel, user } = input
    const result = await revokeTarget(link, input, () =>
      revokeUpTo(link, input, (options) => task.removeMember(channel, user, options)),
    )
    return { ...namesOf(user), ...result }
  },
  show: (result, input) => removal(result.user, `removed from ${input.channel}`, result, input),
})

export const mute = operation({
  ...OF_MEMBER,
  summary: 'Lets a user read a channel, but not publish to it.',
  input: object({ channel: TARGET, user: USER }, { ...PATTERN, ...TIMED }),
  positional: ['channel', 'user'],
  example: { channel: 'room:7', user: '42', seconds: 600 },
  async run(link, input) {
    const { channel, user, ...options } = input
    await revokeTarget(link, input, () => revoke(link, task.mute(channel, user, options), options))
    // A mute ends no subscription, so its own count is 0. These are the user's sessions in the channel.
    const dryRun = task.removeMember(channel, user, { ...UP_TO_NOW, pattern: options.pattern })
    const sessions = await countSessions(link, dryRun)
    return { ...namesOf(user), sessions }
  },
  show: (result, input) =>
    removal(result.user, `muted in ${input.channel} ${span(input)}`, result, input),
})

export const unmute = operation({
  ...LIFTING,
  summary: "Lifts a user's mutes in a channel.",
  input: object({ channel: TARGET, user: USER }, PATTERN),
  positional: ['channel', 'user'],
  example: { channel: 'room:7', user: '42' },
  async run(link, input) {
    const command = task.unmute(input.channel, input.user, input)
    return { ...namesOf(input.user), ...(await lift(link, command)) }
  },
  show: (result, { channel }) => lifting(result.user, `muted in ${channel}`, result),
})

export const closeChannel = operation({
  ...OF_MEMBER,
  summary: 'Denies a channel to all token sessions.',
  input: object({ channel: TARGET }, { ...PATTERN, ...TIMED }),
  positional: ['channel'],
  result: object(SESSIONS, WARNING),
  example: { channel: 'room:7', seconds: 3600 },
  exampleResult: { sessions: 1 },
  async run(link, input) {
    return revokeTarget(link, input, () =>
      revoke(link, task.closeChannel(input.channel, input), input),
    )
  },
  show: (result, input) => removal(input.channel, `closed ${span(input)}`, result, input),
})

export const openChannel = operation({
  ...LIFTING,
  summary: 'Opens a closed channel.',
  input: object({ channel: TARGET }, PATTERN),
  positional: ['channel'],
  result: object(LIFTED, WARNING),
  example: { channel: 'room:7' },
  exampleResult: { lifted: 1 },
  async run(link, input) {
    return lift(link, task.openChannel(input.channel, input))
  },
  show: (result, { channel }) => lifting(channel, 'closed', result),
})

type Warned<Result> = Result & { warning?: string | undefined }

async function endTokens(
  link: Link,
  commandOf: typeof task.recheck,
  { user, ...input }: CutoffInput & { user: string },
): Promise<Warned<ReturnType<typeof namesOf> & { sessions: number }>> {
  return {
    ...namesOf(user),
    ...(await revokeUpTo(link, input, (options) => commandOf(user, options))),
  }
}

async function revokeUpTo(
  link: Link,
  input: CutoffInput,
  commandOf: (options: task.CutoffOptions) => task.TaskCommand,
): Promise<Warned<{ sessions: number }>> {
  const { beforeMs, ...warning } = await cutoffOf(link, input, commandOf)
  return {
    ...warning,
    ...(await revoke(link, commandOf({ ...input, beforeMs, live: false }), input)),
  }
}

async function revoke(
  link: Link,
  command: task.TaskCommand,
  { dryRun }: task.TaskOptions,
): Promise<Warned<{ sessions: number }>> {
  const reply = dryRun
    ? requireAll(await previewed(link, command), 'the sessions could not be counted at')
    : await confirmed(link, command)
  return { sessions: Number(reply.get('sessions')), ...warningIn(reply) }
}

async function lift(link: Link, command: task.TaskCommand): Promise<Warned<{ lifted: number }>> {
  const reply = await confirmed(link, command)
  return { lifted: Number(reply.get('lifted')), ...warningIn(reply) }
}

function warningIn(reply: ReadonlyMap<string, RespValue>): { warning?: string } {
  return futureCutoffWarning(textOf(reply.get('future-cutoff')), textOf(reply.get('future-id')))
}

function removal(
  name: string,
  state: string,
  result: Warned<{ sessions: number }>,
  { dryRun, channel, pattern }: task.TaskOptions & { readonly channel?: string },
): Display {
  const note =
    channel?.includes('*') && !pattern
      ? ' The * is part of the name, and matches no other channel.'
      : ''
  const start = dryRun ? `Dry run: ${name} would be` : `${name} is`
  return {
    text: `${start} ${state} (${counted(result.sessions, 'session')} affected).${note}${warningOf([result])}`,
  }
}

function lifting(name: string, state: string, result: Warned<{ lifted: number }>): Display {
  return {
    text: `${name} ${result.lifted > 0 ? 'is no longer' : 'was not'} ${state}.${warningOf([result])}`,
  }
}

function span({ seconds }: task.TimedOptions): string {
  if (seconds === undefined) return 'indefinitely'
  const units = Object.entries({ day: 86_400, hour: 3_600, minute: 60 })
  const [unit, size] = units.find(([, each]) => seconds % each === 0) ?? ['second', 1]
  return `for ${counted(seconds / size, unit)}`
}
