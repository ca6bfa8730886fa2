import { LEASE_EXPIRED } from '../fleet.ts'
import { showId } from '../id.ts'
import { fieldsOf, listOf, recordOf, tableOf, textOf } from '../resp/shape.ts'
import type { RespValue } from '../resp/types.ts'
import { BackendError, badArgument } from './error.ts'
import { CHANNEL, NAMES, namesOf, USER } from './fields.ts'
import { call, operation, type Link } from './operation.ts'
import { REVOCATION, revocationOf, rowOf } from './revocations.ts'
import {
  boolean,
  choice,
  integer,
  list,
  object,
  orNull,
  string,
  text,
  type ValueOf,
} from './schema.ts'

const SESSIONS_PER_GATEWAY = 20

const VERDICT = object({
  client: orNull(integer('The id of the session. Null for a token.')),
  allowed: boolean('The outcome.'),
  rule: orNull(string('The rule that decides, or why the token is rejected.')),
  role: orNull(string('The role that has this rule.')),
  ceiling: orNull(string('The ceiling that denies, or those that apply.')),
  revocation: orNull(string('The revocation that denies.')),
  fix: orNull(string('The smallest change that would allow it.')),
  fixAdmits: orNull(string('The other users whom that change admits.')),
})

type Verdict = ValueOf<typeof VERDICT>

export const explain = operation({
  summary: 'Explains why a user or a token can or cannot use a channel.',
  commands: ['token|explain', 'token|revocations', 'respcast|fleet', 'respcast|clients'],
  input: object(
    { channel: CHANNEL },
    {
      user: USER,
      token: text('A token, instead of user.', 1_048_576, {
        pattern: '\\.',
        'x-expected': 'a JWT',
      }),
      action: choice('Default: subscribe.', 'subscribe', 'publish'),
    },
  ),
  positional: ['user', 'channel'],
  result: object({
    user: orNull(NAMES.user),
    subject: orNull(NAMES.subject),
    allowed: orNull(boolean('True if any verdict allows it. Null if the user is not connected.')),
    verdicts: list(
      `For the token, or for up to ${SESSIONS_PER_GATEWAY} of the user's sessions at each gateway.`,
      VERDICT,
    ),
    revocations: list('Those that may apply to the user in this channel.', REVOCATION),
  }),
  example: { user: '42', channel: 'room:7' },
  waitMs: () => 5_000,
  async run(link, { user, token, channel, action = 'subscribe' }) {
    if (user !== undefined && token !== undefined)
      throw badArgument('token', 'cannot be combined with user')
    if (user === undefined && token === undefined) throw badArgument('user', 'or token is required')
    const question = action === 'publish' ? ['PUBLISH', channel, ''] : ['SUBSCRIBE', channel]
    const ofToken =
      token === undefined ? null : await call(link, 'TOKEN', 'EXPLAIN', token, ...question)
    const name = user ?? fieldsOf(ofToken)('user')
    const verdicts = ofToken
      ? [verdictOf(ofToken, null)]
      : await ofSessions(link, namesOf(name).user, question)
    const listed = async (...filter: string[]): Promise<ValueOf<typeof REVOCATION>[]> =>
      name === ''
        ? []
        : listOf(await call(link, 'TOKEN', 'REVOCATIONS', ...filter)).map(revocationOf)
    return {
      ...(name === '' ? { user: null, subject: null } : namesOf(name)),
      allowed: verdicts.length === 0 ? null : verdicts.some(({ allowed }) => allowed),
      verdicts,
      revocations: [
        ...(await listed('USER', name)).filter(({ kind }) => kind !== 'channel' && kind !== 'jti'),
        ...(await listed('USER', name, 'CHANNEL', channel)),
      ],
    }
  },
  show({ user, allowed, verdicts, revocations }, { channel, action = 'subscribe' }) {
    if (allowed === null) {
      const found = revocations.length === 0 ? '' : ' These revocations may apply.'
      return {
        rows: revocations.map(rowOf),
        text: `${user} is not connected.${found} Pass a token to check its grants.`,
      }
    }
    return {
      rows: verdicts.map(({ client, allowed: isAllowed, fix, fixAdmits, ...causes }) => ({
        client: client === null ? null : showId(client),
        allowed: isAllowed ? 'yes' : 'no',
        ...causes,
        fix: fixAdmits ? `${fix} (admits ${fixAdmits})` : fix,
      })),
      text: `${user ?? 'The token'} ${allowed ? 'can' : 'cannot'} ${action} to ${channel}.`,
    }
  },
})

async function ofSessions(
  link: Link,
  user: string,
  question: readonly string[],
): Promise<Verdict[]> {
  const ask = async (...words: string[]): Promise<ReadonlyMap<string, RespValue>[]> =>
    listOf(await call(link, 'RESPCAST', 'FLEET', ...words)).map(recordOf)
  const verdicts: Verdict[] = []
  for (const gateway of await ask(
    'RESPCAST',
    'CLIENTS',
    'USER',
    user,
    'COUNT',
    `${SESSIONS_PER_GATEWAY}`,
  )) {
    if (textOf(gateway.get('failure')) === LEASE_EXPIRED) continue
    const clients = gateway.get('reply')
    if (clients === undefined) {
      const message = `the gateway ${textOf(gateway.get('name'))} did not list its sessions`
      throw new BackendError({ code: 'TRYAGAIN', message, retry: true })
    }
    for (const cell of tableOf(clients)) {
      const id = textOf(cell('id'))
      const [answer] = await ask(
        'NODE',
        textOf(gateway.get('number')),
        'TOKEN',
        'EXPLAIN',
        'CLIENT',
        id,
        ...question,
      )
      // The session may have ended since it was listed.
      const reply = answer?.get('reply')
      if (reply !== undefined) verdicts.push(verdictOf(reply, Number(id)))
    }
  }
  return verdicts
}

function verdictOf(reply: RespValue, client: number | null): Verdict {
  const field = fieldsOf(reply)
  return {
    client,
    allowed: field('allowed') === '1',
    rule: field('rule') || null,
    role: field('role') || null,
    ceiling: field('ceiling') || null,
    revocation: field('revocation') || null,
    fix: field('fix') || null,
    fixAdmits: field('fix-admits') || null,
  }
}
