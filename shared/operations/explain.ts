import { LEASE_EXPIRED } from '../protocol/texts.ts'
import { showId } from '../base/id.ts'
import { fieldsOf, listOf, numberOf, recordOf, tableOf, textOf } from '../protocol/resp/shape.ts'
import { isError, type RespValue } from '../protocol/resp/types.ts'
import { isSubscribed } from '../protocol/subscriptions.ts'
import { BackendError, badArgument } from './error.ts'
import { CHANNEL, counted, NAMES, namesOf, USER, yesOrNo } from './fields.ts'
import { call, operation, type Link } from './operation.ts'
import { listRevocations, REVOCATION, rowOf, warningOf } from './revocations.ts'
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
import { shownSubscriptions, SUBSCRIPTIONS, subscriptionsOf } from './subscriptions.ts'

const SESSIONS_PER_GATEWAY = 20

/** The kinds of revocations that can reject any of a user's tokens. */
const LOGIN_KINDS = ['sub', 'group', 'role', 'kid', 'key', 'issuer', 'all']

const VERDICT = object(
  {
    client: orNull(integer('The id of the session. Null for a token.')),
    allowed: boolean('The outcome.'),
    rule: orNull(string('The rule that decides, or why the token is rejected.')),
    role: orNull(string('The role that has this rule.')),
    ceiling: orNull(string('The ceiling that denies, or those that apply.')),
    revocation: orNull(string('The revocation that denies.')),
    fix: orNull(string('The smallest change that would allow it.')),
    fixAdmits: orNull(string('The other users whom that change admits.')),
  },
  {
    hook: string('The publish hook that checks such a message, if there is one.'),
    sender: boolean(
      'History records the sender of such a message. Present for an allowed publish to a channel with history.',
    ),
    declared: boolean(
      "The token lacks a declared channel: no open page has asked for it, or the application's callback has denied it. Absent otherwise.",
    ),
    subscribed: boolean(
      'The session subscribes to the channel, follows it, or has a pattern that matches it. Absent for a token, or if the caller may not run RESPCAST SUBSCRIPTIONS.',
    ),
    subscriptions: {
      ...SUBSCRIPTIONS,
      description: 'Those of the session. Present with subscribed.',
    },
  },
)

type Verdict = ValueOf<typeof VERDICT>

export const explain = operation({
  summary: 'Explains why a user or a token can or cannot use a channel.',
  commands: [
    'token|explain',
    'token|revocations',
    'respcast|fleet',
    'respcast|clients',
    'respcast|subscriptions',
  ],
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
  result: object(
    {
      user: orNull(NAMES.user),
      subject: orNull(NAMES.subject),
      verdicts: list(
        `For the token, or for up to ${SESSIONS_PER_GATEWAY} of the user's sessions at each gateway.`,
        VERDICT,
      ),
      revocations: list('Those that may apply to the user in this channel.', REVOCATION),
    },
    {
      allowed: orNull(
        boolean(
          'True if any verdict allows it. Null if the user is not connected. Absent if only the callback of a declared channel can tell.',
        ),
      ),
      sessions: integer(
        "The user's sessions on all gateways; 0 if not connected. Absent for a token.",
      ),
      maxTokenBytes: integer("The server's jwt-max-token-size. Present for a token, over HTTP."),
    },
  ),
  example: { user: '42', channel: 'room:7' },
  exampleResult: {
    user: 'jwt:42',
    subject: '42',
    allowed: true,
    sessions: 1,
    verdicts: [
      {
        client: 5,
        allowed: true,
        rule: '&room:7',
        role: null,
        ceiling: null,
        revocation: null,
        fix: null,
        fixAdmits: null,
        subscribed: true,
        subscriptions: {
          channels: ['room:7'],
          patterns: [],
          shardChannels: [],
          followed: [],
          total: 1,
        },
      },
    ],
    revocations: [],
  },
  errors: { TRYAGAIN: 'A gateway did not list its sessions.' },
  waitMs: () => 5_000,
  async run(link, { user, token, channel, action = 'subscribe' }) {
    if (user !== undefined && token !== undefined)
      throw badArgument('token', 'cannot be combined with user')
    if (user === undefined && token === undefined) throw badArgument('user', 'or token is required')
    const question = action === 'publish' ? ['PUBLISH', channel, ''] : ['SUBSCRIBE', channel]
    const ofToken =
      token === undefined ? null : await call(link, 'TOKEN', 'EXPLAIN', token, ...question)
    const name = user ?? fieldsOf(ofToken)('user')
    const { verdicts, ...count } = ofToken
      ? { verdicts: [verdictOf(ofToken, null)] }
      : await ofSessions(link, namesOf(name).user, channel, question)
    const allowed = verdicts.length === 0 ? null : verdicts.some((each) => each.allowed)
    const isOpen = !ofToken && !allowed && verdicts.some(({ declared }) => declared)
    return {
      ...(name === '' ? { user: null, subject: null } : namesOf(name)),
      ...(!isOpen && { allowed }),
      ...count,
      ...(ofToken && link.maxTokenBytes && { maxTokenBytes: link.maxTokenBytes }),
      verdicts,
      revocations:
        name === ''
          ? []
          : [
              ...(await listRevocations(link, ['USER', name], { kinds: LOGIN_KINDS })),
              ...(await listRevocations(link, ['USER', name, 'CHANNEL', channel])),
            ],
    }
  },
  show({ user, allowed, sessions, verdicts, revocations }, { channel, action = 'subscribe' }) {
    if (allowed === null) {
      const found = revocations.length === 0 ? '' : ' These revocations may apply.'
      return {
        rows: revocations.map(rowOf),
        text: `${user} is not connected.${found}${warningOf(revocations)} Pass a token to check its grants.`,
      }
    }
    const connected = sessions ? ` It is connected, with ${counted(sessions, 'session')}.` : ''
    if (allowed === undefined) {
      return {
        rows: revocations.map(rowOf),
        text: `No session of ${user} has a grant to ${action} to ${channel}: either no open page has asked for it, or the application's callback has denied it.${connected}${warningOf(revocations)}`,
      }
    }
    const clause =
      sessions && allowed && action === 'subscribe' ? subscriptionClause(verdicts, sessions) : ''
    return {
      rows: verdicts.map(
        ({
          client,
          allowed: isAllowed,
          fix,
          fixAdmits,
          subscribed,
          subscriptions,
          hook,
          sender: _sender,
          declared: _declared,
          ...causes
        }) => ({
          client: client === null ? null : showId(client),
          allowed: yesOrNo(isAllowed),
          ...causes,
          ...(hook && { hook }),
          fix: fixAdmits ? `${fix} (admits ${fixAdmits})` : fix,
          subscribed: subscribed === undefined ? null : yesOrNo(subscribed),
          subscriptions: subscriptions ? shownSubscriptions(subscriptions) : null,
        }),
      ),
      text: `${user ?? 'The token'} ${allowed ? 'can' : 'cannot'} ${action} to ${channel}${clause}.${connected}${warningOf(revocations)}`,
    }
  },
})

async function ofSessions(
  link: Link,
  user: string,
  channel: string,
  question: readonly string[],
): Promise<{ sessions: number; verdicts: Verdict[] }> {
  const ask = async (...words: string[]): Promise<ReadonlyMap<string, RespValue>[]> =>
    listOf(await call(link, 'RESPCAST', 'FLEET', ...words)).map(recordOf)
  // The verdicts do not depend on this permission. After a denial, another attempt would only add to the ACL log.
  let isDenied = false
  const subscriptionsAt = async (node: string[], id: string): Promise<RespValue | undefined> => {
    if (isDenied) return undefined
    const answers = await link.send(['RESPCAST', 'FLEET', ...node, 'RESPCAST', 'SUBSCRIPTIONS', id])
    isDenied = isError(answers)
    return isDenied ? undefined : listOf(answers).map(recordOf)[0]?.get('reply')
  }
  const verdicts: Verdict[] = []
  let unlisted = 0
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
    if (clients === undefined) throw noAnswer(gateway)
    unlisted += Math.max(0, (numberOf(recordOf(clients).get('total')) ?? 0) - SESSIONS_PER_GATEWAY)
    for (const cell of tableOf(clients)) {
      const id = textOf(cell('id'))
      const node = ['NODE', textOf(gateway.get('number'))]
      const [answer] = await ask(...node, 'TOKEN', 'EXPLAIN', 'CLIENT', id, ...question)
      if (answer?.has('failure')) throw noAnswer(gateway)
      // The session may have ended since it was listed.
      const reply = answer?.get('reply')
      if (reply === undefined) continue
      const held = await subscriptionsAt(node, id)
      verdicts.push({
        ...verdictOf(reply, Number(id)),
        ...(held !== undefined && {
          subscribed: isSubscribed(held, channel),
          subscriptions: subscriptionsOf(held),
        }),
      })
    }
  }
  return { sessions: verdicts.length + unlisted, verdicts }
}

function noAnswer(gateway: ReadonlyMap<string, RespValue>): BackendError {
  const message = `the gateway ${textOf(gateway.get('name'))} did not list its sessions`
  return new BackendError({ code: 'TRYAGAIN', message, retry: true })
}

/** Continues "can subscribe to a channel", which alone is also true of a page that receives nothing. */
function subscriptionClause(verdicts: readonly Verdict[], sessions: number): string {
  const subscribers = verdicts.filter(({ allowed, subscribed }) => allowed && subscribed).length
  if (subscribers > 0) return `, and is subscribed to it in ${counted(subscribers, 'session')}`
  const known = verdicts.filter(({ subscribed }) => subscribed !== undefined).length
  if (known === 0)
    return ', but its subscriptions could not be read (that needs +respcast|subscriptions)'
  const scope = known < sessions ? ` in the ${counted(known, 'session')} checked` : ''
  return `, but is not subscribed to it${scope}`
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
    ...(field('hook') && { hook: field('hook') }),
    ...(field('declared') && { declared: true }),
    ...(field('sender') && { sender: field('sender') === 'yes' }),
  }
}
