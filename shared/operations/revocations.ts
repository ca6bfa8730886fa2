import * as task from './access-tasks.ts'
import { CONFIRM_MS } from '../protocol/fleet.ts'
import { parseId, showId } from '../base/id.ts'
import { fieldsOf, listOf, textOf } from '../protocol/resp/shape.ts'
import type { RespValue } from '../protocol/resp/types.ts'
import { userOf } from '../protocol/subject.ts'
import { CONFIRM_ERRORS, confirmed, futureCutoffWarning, WARNING } from './confirmed.ts'
import { badArgument } from './error.ts'
import { CHANNEL, counted, NAMES, namesOf, shownTime, USER } from './fields.ts'
import { accepted, call, operation, option, type Link } from './operation.ts'
import {
  boolean,
  choice,
  integer,
  list,
  object,
  orNull,
  string,
  text,
  type Schema,
  type ValueOf,
} from './schema.ts'

const RECORD = {
  id: integer('The id of the revocation, for undo.'),
  kind: string('The type of its target, such as sub, role or channel.'),
  target: string('The name or channel pattern.'),
  by: string('The ACL user who ran the command.'),
  at: integer('When, in Unix milliseconds.'),
  reason: string('The note for the audit log.'),
  message: string('The text for clients.'),
}

const EXAMPLE_RECORD = {
  id: 12,
  kind: 'sub',
  target: '42',
  by: 'backend',
  at: 1798261200000,
  reason: 'spam',
  message: '',
}

export const REVOCATION = object(
  {
    ...RECORD,
    operation: choice(
      'The operation with this effect, or revoke if there is none.',
      'signOut',
      'ban',
      'removeMember',
      'mute',
      'closeChannel',
      'revoke',
    ),
    user: orNull(NAMES.user),
    subject: orNull(NAMES.subject),
    for: orNull(string('The sessions that lose the channel, such as "role member".')),
    only: orNull(string('publish or subscribe, if only one is denied.')),
    beforeMs: orNull(integer('The cutoff. Later tokens are not affected.')),
    untilMs: orNull(integer('Its end. Tokens from before a ban stay revoked after it.')),
    sessions: integer('The number of sessions that it ended.'),
  },
  WARNING,
)

/** An active revocation. */
export type Revocation = ValueOf<typeof REVOCATION>

export const revocations = operation({
  summary: 'Lists the active revocations.',
  commands: ['token|revocations'],
  input: object(
    {},
    {
      user: USER,
      channel: CHANNEL,
      count: integer('Return one page of this size. Default: all revocations.', {
        minimum: 1,
        maximum: task.MAX_REVOCATION_PAGE,
      }),
      cursor: orNull(
        text('The cursor of the previous page.', 33, {
          pattern: '^\\d{1,16}-\\d{1,16}$',
          'x-expected': 'the cursor of the previous page',
        }),
      ),
    },
  ),
  positional: ['user'],
  result: object(
    { revocations: list('Oldest first.', REVOCATION) },
    { cursor: orNull(string('With count: selects the next page. Null after the last.')) },
  ),
  example: { user: '42' },
  exampleResult: {
    revocations: [
      {
        ...EXAMPLE_RECORD,
        operation: 'ban',
        user: 'jwt:42',
        subject: '42',
        for: null,
        only: null,
        beforeMs: null,
        untilMs: EXAMPLE_RECORD.at + 3_600_000,
        sessions: 1,
      },
    ],
  },
  errors: {},
  waitMs: ({ user, channel, count }) => ((user ?? channel ?? count) === undefined ? 60_000 : 0),
  async run(link, { user, channel, count, cursor = null }) {
    const filter = [...option('SUB', user), ...option('CHANNEL', channel)]
    if (count !== undefined) return pageOf(await link.send(pageCommand(filter, count, cursor)))
    return { revocations: await listRevocations(link, filter, { cursor, spill: link.spill }) }
  },
  show: ({ revocations: found, cursor }) => ({
    rows: found.map(rowOf),
    text: `${counted(found.length, 'revocation')}.${warningOf(found)}${cursor ? ` The cursor of the next page is ${cursor}` : ''}`,
  }),
})

/** Small enough to decode without delaying other clients. */
const PAGE = 250

interface ListOptions extends Pick<Link, 'spill'> {
  readonly cursor?: string | null
  readonly kinds?: readonly string[]
}

/** Reads all pages of TOKEN REVOCATIONS. */
export async function listRevocations(
  link: Link,
  filter: readonly string[],
  { cursor = null, kinds, spill }: ListOptions = {},
): Promise<Revocation[]> {
  const words = [...filter, ...option('KIND', kinds?.join())]
  const found: Revocation[] = []
  let next = cursor
  do {
    const page = pageOf(await link.send(pageCommand(words, PAGE, next)))
    found.push(...page.revocations)
    next = page.cursor
    if (next !== null) await spill?.(found)
  } while (next !== null)
  return found
}

function pageCommand(filter: readonly string[], count: number, cursor: string | null): string[] {
  return [
    'TOKEN',
    'REVOCATIONS',
    ...filter,
    'COUNT',
    `${count}`,
    ...option('CURSOR', cursor ?? undefined),
  ]
}

function pageOf(reply: RespValue): { revocations: Revocation[]; cursor: string | null } {
  const [cursor, entries] = listOf(accepted(reply))
  return { revocations: listOf(entries).map(revocationOf), cursor: textOf(cursor) || null }
}

/** The first warning among results, to append to a sentence. */
export function warningOf(results: readonly { readonly warning?: string | undefined }[]): string {
  const warning = results.find((each) => each.warning)?.warning
  return warning ? ` ${warning}` : ''
}

const ID: Schema<string | number> = {
  type: ['string', 'integer'],
  description: 'The id of a revocation, in any form that Respcast shows.',
  'x-expected': 'the id of a revocation, such as 12 or "1:40127"',
}

export const undo = operation({
  summary: 'Lifts one revocation.',
  commands: ['token|unrevoke'],
  input: object({ id: ID }),
  positional: ['id'],
  result: object({ id: RECORD.id }),
  example: { id: 12 },
  exampleResult: { id: 12 },
  errors: { ERR: 'No active revocation has this id.', ...CONFIRM_ERRORS },
  // A repeat would report an unknown id.
  repeat: 'never',
  waitMs: () => CONFIRM_MS,
  async run(link, input) {
    const id = parseId(String(input.id))
    if (id === undefined) throw badArgument('id', `must be ${ID['x-expected']}`)
    await confirmed(link, task.undo(id))
    return { id }
  },
  show: ({ id }) => ({ text: `Revocation ${showId(id)} is lifted.` }),
})

const AUDIT_ENTRIES = 100

export const audit = operation({
  summary: 'Lists who revoked or lifted what, when and why.',
  commands: ['respcast|audit'],
  input: object(
    {},
    {
      count: integer(`The most entries to return. Default: ${AUDIT_ENTRIES}.`, {
        minimum: 1,
        maximum: 1_000,
      }),
      sinceMs: integer('Only entries from this Unix time on.', { minimum: 0, maximum: 1e13 }),
      user: {
        ...USER,
        description: 'Search all stored entries for this subject (42) or name (jwt:42).',
      },
      moderation: boolean('Leave out sign-outs, removals and revocations of single tokens.'),
    },
  ),
  positional: [],
  result: object({
    entries: list(
      'Newest first.',
      object({
        action: string('revoke or unrevoke.'),
        ...RECORD,
        options: string('The options, in the words of TOKEN REVOKE.'),
        address: string('The address that the command came from.'),
      }),
    ),
  }),
  example: { count: 20 },
  exampleResult: {
    entries: [
      { action: 'revoke', ...EXAMPLE_RECORD, options: 'HARD TTL 3600', address: '10.0.0.7:43018' },
    ],
  },
  errors: { ERR: 'The audit log cannot be read.' },
  waitMs: ({ user, moderation }) => (user !== undefined || moderation ? 5_000 : 0),
  async run(link, { count = AUDIT_ENTRIES, sinceMs, user, moderation }) {
    const reply = await call(
      link,
      'RESPCAST',
      'AUDIT',
      ...(moderation ? ['MODERATION'] : []),
      ...option('COUNT', count),
      ...option('SINCE', sinceMs),
      ...option('USER', user),
    )
    return {
      entries: listOf(reply)
        .map(fieldsOf)
        .map((field) => ({
          action: field('action'),
          ...recordFrom(field),
          options: field('options'),
          address: field('address'),
        })),
    }
  },
  show: ({ entries }) => ({
    rows: entries.map(({ at, by, action, id, kind, target, options, reason }) => ({
      time: shownTime(at),
      by,
      action,
      id: showId(id),
      target: `${kind} ${target}`,
      options,
      reason,
    })),
    text: entries.length === 0 ? 'No entries.' : undefined,
  }),
})

type Field = (name: string) => string

function recordFrom(field: Field): Pick<Revocation, keyof typeof RECORD> {
  return {
    id: Number(field('id')),
    kind: field('kind'),
    target: field('target'),
    by: field('by'),
    at: Number(field('at')),
    reason: field('reason'),
    message: field('message'),
  }
}

/** Reads an entry of TOKEN REVOCATIONS. */
export function revocationOf(entry: RespValue): Revocation {
  const field = fieldsOf(entry)
  const sub = field('kind') === 'sub' ? field('target') : /^sub (.*)/s.exec(field('for'))?.[1]
  return {
    ...recordFrom(field),
    operation: operationOf(field, sub !== undefined),
    ...(sub === undefined
      ? { user: null, subject: null }
      : namesOf(field('user') || userOf({ sub, issuer: field('issuer') }))),
    for: field('for') || null,
    only: field('only') || null,
    beforeMs: Number(field('before')) || null,
    untilMs: Number(field('hard-until') || field('expires')) || null,
    sessions: Number(field('hit')),
    ...futureCutoffWarning(field('future-cutoff'), field('id')),
  }
}

function operationOf(field: Field, isOfUser: boolean): Revocation['operation'] {
  const [kind, only, before] = ['kind', 'only', 'before'].map(field)
  if (kind === 'sub') return before ? 'signOut' : 'ban'
  if (isOfUser && before && !only) return 'removeMember'
  if (isOfUser && !before && only === 'publish') return 'mute'
  return kind === 'channel' && !field('for') && !before && !only ? 'closeChannel' : 'revoke'
}

/** A revocation as a row of a table. */
export function rowOf(each: Revocation): Record<string, string | null> {
  return {
    id: showId(each.id),
    operation: each.operation,
    user: each.user ?? each.for,
    target: each.kind === 'sub' ? null : `${each.kind} ${each.target}`,
    until: each.untilMs === null ? 'permanent' : shownTime(each.untilMs),
    by: each.by,
    reason: each.reason,
  }
}
