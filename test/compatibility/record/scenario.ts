import { createHash } from 'node:crypto'
import { setTimeout as sleep } from 'node:timers/promises'
import type { PlainMap } from '../../support/wire/ask.ts'
import type { Server } from '../support/server.ts'
import { issuerSecret, stateOf, type Probe } from '../support/state.ts'

const msOf = (year: number): string => String(Date.UTC(year, 0))
const secondsOf = (year: number): number => Date.UTC(year, 0) / 1000

/** Values for CONFIG SET, one of each type. */
export const SETTINGS = {
  maxclients: '512',
  'maxmemory-clients': '64mb',
  'ws-revocation': 'unsubscribe',
  'ws-token-query': 'yes',
  'ws-allowed-origins': 'https://app.example https://admin.example',
  'jwt-leeway': '7',
  'client-output-buffer-limit': 'pubsub 16mb 4mb 30',
}

const USER_EDITS = [
  'SETUSER publisher on >first >second resetchannels &news:* &caf\xc3\xa9 +publish +client|setname',
  'SETUSER monitor on nopass resetchannels -@all +info (+subscribe &status:*)',
  'SETUSER role:member &user:{sub}:*',
  'SETUSER role:member +psubscribe',
  'SETUSER role:guest off resetchannels +subscribe &lobby',
  'SETUSER role:removed off allchannels +subscribe',
  'DELUSER role:removed',
].map((line) => line.split(' '))

/** About 66 years: more than the longest lifetime of a token. */
const LONG_TTL = ['TTL', '2100000000']

const REVOCATIONS = [
  ['ALL', 'BEFORE', msOf(2021), 'PERSIST'],
  ['ISSUER', 'partner', 'BEFORE', msOf(2022), 'PERSIST'],
  ['SUB', 'logged-out', 'BEFORE', msOf(2023), 'PERSIST'],
  ['SUB', 'banned', 'HARD', 'PERSIST', 'REASON', 'a "quoted" caf\xc3\xa9\n', 'MESSAGE', 'banned'],
  ['SUB', 'suspended', 'HARD', ...LONG_TTL],
  ['SUB', 'banned-at-partner', 'FROM', 'partner', 'HARD', 'PERSIST'],
  ['JTI', 'stolen', 'PERSIST'],
  ['GROUP', 'tenant:gone', 'HARD', 'PERSIST'],
  ['ROLE', 'guest', 'HARD', 'PERSIST'],
  ['KID', 'leaked', 'FROM', 'by-kid'],
  ['CHANNEL', 'room:closed*', 'PERSIST', 'MESSAGE', 'closed'],
  ['CHANNEL', 'room:muted', 'FOR', 'SUB', 'muted', 'ONLY', 'PUBLISH', ...LONG_TTL],
  ['CHANNEL', 'room:staff', 'FOR', 'ROLE', 'member', 'ONLY', 'SUBSCRIBE', 'PERSIST'],
  ['CHANNEL', 'room:paid', 'FOR', 'GROUP', 'tenant:free', 'FROM', 'default', 'PERSIST'],
  // Subjects that look like user names.
  ['SUB', 'jwt:lit', 'HARD', 'PERSIST'],
  ['CHANNEL', 'room:literal', 'FOR', 'SUB', 'jwt:lit2', 'PERSIST'],
  ['CHANNEL', 'room:expired', 'TTL', '1'],
  ['SUB', 'lifted', 'HARD', 'PERSIST'],
  ['CHANNEL', 'room:lifted', 'PERSIST'],
]

const OPERATIONS = [
  ['signOut', { user: 'api-signed-out', beforeMs: Date.UTC(2023, 0) }],
  ['ban', { user: 'api-banned', reason: 'spam', message: 'Banned for spam' }],
  ['ban', { user: 'api-suspended', seconds: 1_000_000_000 }],
  ['ban', { user: 'api-ban-over', seconds: 1 }],
  ['ban', { user: 'api-unbanned' }],
  ['unban', { user: 'api-unbanned' }],
  ['removeMember', { channel: 'room:api', user: 'api-removed', beforeMs: Date.UTC(2023, 0) }],
  ['mute', { channel: 'room:api', user: 'api-muted' }],
  ['closeChannel', { channel: 'room:literal-*', message: 'Closed' }],
] as const

/** Each is called with three cutoffs. The latest is not the last, so only the merged record has it. */
const REPEATED = [
  ['recheck', { user: 'rechecked' }],
  ['signOut', { user: 'often-signed-out' }],
  ['removeMember', { user: 'often-removed', channel: 'room:team:1' }],
  ['removeMember', { user: 'removed-by-pattern', channel: 'room:team:*', pattern: true }],
] as const

const RECHECKED_CHANNEL = ['recheckChannel', { channel: 'room:team:2' }] as const

/** Rechecks by command. The operations make the other revocations that have a purpose. */
const PURPOSES = [
  ['SUB', 'rechecked-by-command'],
  ['CHANNEL', 'room:rechecked:by-command'],
].map((target) => [...target, 'BEFORE', msOf(2023), 'PURPOSE', 'RECHECK', 'PERSIST'])

const KEY_DIGEST = createHash('sha256').update(issuerSecret('by-key')).digest('hex')

/** Makes every kind of stored change, at each of the servers in turn. */
export async function playScenario(servers: readonly Server[]): Promise<void> {
  let turn = 0
  const next = (): Server => servers[turn++ % servers.length] as Server
  for (const edit of USER_EDITS) await next().run('ACL', ...edit)
  for (const revocation of REVOCATIONS) await next().run('TOKEN', 'REVOKE', ...revocation)
  await next().run('TOKEN', 'REVOKE', 'KEY', KEY_DIGEST)
  const isLifted = ({ target }: PlainMap): boolean =>
    target === 'lifted' || target === 'room:lifted'
  for (const { id } of (await stateOf(next())).revocations.filter(isLifted)) {
    await next().run('TOKEN', 'UNREVOKE', String(Number(id)))
  }
  for (const [name, input] of OPERATIONS) await next().operate(name, input)
  for (const [name, input] of [...REPEATED, RECHECKED_CHANNEL]) {
    for (const year of [2022, 2024, 2023])
      await next().operate(name, { ...input, beforeMs: Date.UTC(year, 0) })
  }
  for (const words of PURPOSES) await next().run('TOKEN', 'REVOKE', ...words)
  const input = { channel: 'room:rechecked:by-api', beforeMs: Date.UTC(2023, 0) }
  await next().operate('recheckChannel', input)
  // The revocations of one second expire.
  await sleep(1500)
}

const member = { roles: ['member'] }
const everything = { channels: ['*'] }

function login(name: string, claims: Probe['claims'], more: Partial<Probe> = {}): Probe {
  return { name, claims: { sub: '42', ...claims }, ...more }
}

function command(line: string, sub: string, respcast: object): Probe {
  const name = `${line} by ${sub} with ${JSON.stringify(respcast)}`
  return { name, claims: { sub, respcast }, command: line.split(' ') }
}

/** A token that each revocation rejects, and a similar one that it does not. */
export const PROBES: readonly Probe[] = [
  login('a fresh token', {}),
  login('issued before ALL', { iat: secondsOf(2020) }),
  login('issued after ALL', { iat: secondsOf(2021) + 1 }),
  login('issued before ISSUER', { iat: secondsOf(2021) + 1 }, { issuer: 'partner' }),
  login('issued after ISSUER', {}, { issuer: 'partner' }),
  login('issued before SUB', { sub: 'logged-out', iat: secondsOf(2022) }),
  login('issued after SUB', { sub: 'logged-out' }),
  login('SUB HARD PERSIST', { sub: 'banned' }),
  login('SUB HARD TTL', { sub: 'suspended' }),
  login('SUB FROM its issuer', { sub: 'banned-at-partner' }, { issuer: 'partner' }),
  login('SUB FROM another issuer', { sub: 'banned-at-partner' }),
  login('SUB that was lifted', { sub: 'lifted' }),
  login('SUB that begins with jwt:', { sub: 'jwt:lit' }),
  login('that SUB without jwt:', { sub: 'lit' }),
  login('JTI', { jti: 'stolen' }),
  login('another JTI', { jti: 'kept' }),
  login('GROUP', { respcast: { group: 'tenant:gone' } }),
  login('another GROUP', { respcast: { group: 'tenant:free' } }),
  login('ROLE', { respcast: { roles: ['guest'] } }),
  login('another KID', {}, { issuer: 'by-kid', kid: 'current' }),
  login('KID', {}, { issuer: 'by-kid', kid: 'leaked' }),
  login(
    'another KID, after a login with the revoked one',
    {},
    { issuer: 'by-kid', kid: 'current' },
  ),
  login('KEY', {}, { issuer: 'by-key' }),
  command('SUBSCRIBE user:42:inbox', '42', member),
  command('SUBSCRIBE user:43:inbox', '42', member),
  command('SUBSCRIBE news', '42', { roles: ['removed'] }),
  command('SUBSCRIBE room:closed:1', '42', member),
  command('PUBLISH room:muted hello', 'muted', member),
  command('SUBSCRIBE room:muted', 'muted', member),
  command('PUBLISH room:muted hello', '42', member),
  command('SUBSCRIBE room:staff', '42', member),
  command('PUBLISH room:staff hello', '42', member),
  command('SUBSCRIBE room:staff', '42', everything),
  command('SUBSCRIBE room:paid', '42', { ...everything, group: 'tenant:free' }),
  command('SUBSCRIBE room:paid', '42', everything),
  command('SUBSCRIBE room:literal', 'jwt:lit2', everything),
  command('SUBSCRIBE room:literal', 'lit2', everything),
  command('SUBSCRIBE room:expired', '42', member),
  command('SUBSCRIBE room:lifted', '42', member),
  ...['api-signed-out', 'api-banned', 'api-suspended', 'api-unbanned'].flatMap((sub) => [
    login(`an old token of ${sub}`, { sub, iat: secondsOf(2022) }),
    login(`a fresh token of ${sub}`, { sub }),
  ]),
  login('a token from before a ban that is over', { sub: 'api-ban-over', iat: secondsOf(2022) }),
  login(
    'an old token of a removed member',
    { sub: 'api-removed', iat: secondsOf(2022), respcast: member },
    { command: ['SUBSCRIBE', 'room:api'] },
  ),
  command('SUBSCRIBE room:api', 'api-removed', member),
  command('SUBSCRIBE room:api', 'api-muted', member),
  command('PUBLISH room:api hello', 'api-muted', member),
  command('SUBSCRIBE room:literal-*', '42', member),
  command('SUBSCRIBE room:literal-1', '42', member),
  ...[2022, 2024].flatMap((year) => [
    login(`a token of rechecked-by-command from ${year}`, {
      sub: 'rechecked-by-command',
      iat: secondsOf(year) + 60,
    }),
    ...['room:rechecked:by-command', 'room:rechecked:by-api'].map((channel) =>
      login(
        `a token for ${channel} from ${year}`,
        { iat: secondsOf(year) + 60, respcast: member },
        { command: ['SUBSCRIBE', channel] },
      ),
    ),
  ]),
  ...[2022, 2023, 2024].map((year) =>
    login(
      `a token for a channel with merged rechecks from ${year}`,
      { iat: secondsOf(year) + 60, respcast: member },
      { command: ['SUBSCRIBE', RECHECKED_CHANNEL[1].channel] },
    ),
  ),
  ...REPEATED.flatMap(([, { user: sub }]) =>
    [2022, 2023, 2024].map((year) =>
      login(
        `a token of ${sub} from ${year}`,
        { sub, iat: secondsOf(year) + 60, respcast: member },
        { command: ['SUBSCRIBE', 'room:team:1'] },
      ),
    ),
  ),
]
