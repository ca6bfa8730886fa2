import { expect, test } from 'vitest'
import * as texts from '../../../../shared/protocol/texts.ts'

const { CHANNEL_DENIED, SUMMARY_REASONS, withDenialCause } = texts

// The previous release or stored data depends on these texts. If a row fails, restore the text.
test.each<[reader: string, actual: unknown, released: unknown]>([
  ['backends retry without an id', texts.NOT_PUBLISHED, 'TRYAGAIN not published'],
  ['clients do not publish twice', texts.MAYBE_PUBLISHED, 'TRYAGAIN unknown whether published'],
  ['clients report an unknown outcome', texts.INTERNAL_ERROR, 'ERR internal error'],
  ['tabs read the replies of a shared fallback', texts.proxyResponse(502), 'HTTP 502'],
  ['clients retry a login', texts.TOO_MANY_CONNECTIONS, 'ERR too many connections of this user'],
  [
    'backends reconnect after a rate limit',
    texts.TOO_MANY_NEW_CONNECTIONS,
    'ERR too many new connections from this address',
  ],
  ['backends reconnect to a full server', texts.MAX_CLIENTS, 'ERR max number of clients reached'],
  ['bench names the limit', texts.TOO_MANY_UNAUTHENTICATED, 'too many unauthenticated connections'],
  [
    'the command line asks for a login',
    texts.tooLargeBeforeLogin('bulk'),
    'unauthenticated bulk length',
  ],
  [
    'the fallback finds the names that do not fit',
    texts.tooManyNames(3, 'patterns'),
    'ERR at most 3 patterns are allowed on this connection',
  ],
  ['the command line adds a remedy', CHANNEL_DENIED, 'NOPERM No permissions to access a channel'],
  [
    'clients subscribe without history',
    texts.commandDenied('ann', 'xsubscribe'),
    "NOPERM User ann has no permissions to run the 'xsubscribe' command",
  ],
  ["pages show a moderator's message", withDenialCause('NOPERM x', 'Muted'), 'NOPERM x: Muted'],
  ['pages hide a hint about roles', texts.roleHint('no role'), 'the token has no role'],
  ['the fallback reports a revocation', texts.TOKEN_REVOKED, 'WRONGPASS token revoked'],
  [
    "pages tell these from a moderator's message",
    texts.REVOCATION_TEXTS,
    {
      channel: 'channel revoked',
      token: 'token revoked',
      permissions: 'permissions changed',
      user: 'the user was deleted',
      key: 'token signing key removed',
      issuer: 'token issuer changed',
    },
  ],
  [
    'gateways find the summaries in stored data',
    SUMMARY_REASONS,
    {
      repeats: 'earlier calls, merged',
      widened: 'earlier sign-outs and removals, merged at the limit',
    },
  ],
  ['readers continue after a gap', texts.gapLine('a\0b', '7-1'), 'GAP a b 7-1'],
  ['the command line skips a fenced gateway', texts.LEASE_EXPIRED, 'its lease has expired'],
  [
    'doctor blames the upstream',
    texts.cutOff('logins'),
    'TRYAGAIN this gateway is disconnected from the upstream and rejects logins until revocations are synced',
  ],
  [
    'applications accept a durable revocation',
    [true, false].map((isDurable) => texts.notReplicated(isDurable, 'x')),
    ['NOREPLICAS durable, x', 'NOREPLICAS not durable, x'],
  ],
  [
    'the console finds the gateway of a connection',
    [texts.NO_SUCH_CLIENT, texts.NO_SUCH_CLIENT_ID],
    ['ERR No such client', 'ERR No such client ID'],
  ],
  ['Redis clients detect an unknown option', texts.SYNTAX_ERROR, 'ERR syntax error'],
  ['the command line names a flag', texts.argumentText('for', 'is required'), 'for is required'],
  ['backends split a failed batch', texts.withBatchIndex(3, 'denied'), 'messages[3]: denied'],
  ['publishStream detects a missing command', texts.unknownCommandText('X'), "unknown command 'X'"],
])('a text is fixed because %s', (_, actual, released) => {
  expect(actual).toEqual(released)
})

const problemOfFor = (message: string) => texts.problemIn(message, 'for')
const lacksPosition = (line: string) => texts.isUnknownCommand(line, 'XPOSITION')

test.each<[read: (line: string) => unknown, line: string, result: unknown]>([
  [texts.isNotPublished, texts.NOT_PUBLISHED, true],
  [texts.isNotPublished, texts.MAYBE_PUBLISHED, false],
  [texts.isUnknownOutcome, texts.MAYBE_PUBLISHED, true],
  [texts.isUnknownOutcome, texts.INTERNAL_ERROR, true],
  [texts.isUnknownOutcome, `TRYAGAIN ${texts.proxyResponse(502)}`, true],
  [texts.isUnknownOutcome, `TRYAGAIN ${texts.proxyResponse(429)}`, false],
  [texts.isConnectionLimit, texts.TOO_MANY_CONNECTIONS, true],
  [texts.isConnectionLimit, texts.TOO_MANY_NEW_CONNECTIONS, true],
  [texts.isConnectionLimit, texts.MAX_CLIENTS, true],
  [texts.isTooManyNames, texts.tooManyNames(1, 'names in one command'), true],
  [texts.deniedUserIn, texts.commandDenied('ann', 'token|revoke'), 'ann'],
  [texts.revocationTextIn, withDenialCause(CHANNEL_DENIED, 'Muted: spam'), 'Muted: spam'],
  [texts.revocationTextIn, withDenialCause(CHANNEL_DENIED, texts.roleHint('x')), undefined],
  [texts.parseGap, texts.gapLine('a b', '7-1'), { channel: 'a b', position: '7-1' }],
  [problemOfFor, texts.argumentText('for', 'is required'), 'is required'],
  [texts.withoutBatchIndex, texts.withBatchIndex(12, 'denied'), 'denied'],
  [texts.withoutBatchIndex, `unknown: ${texts.withBatchIndex(0, 'lost')}`, 'unknown: lost'],
  [
    texts.isTooLargeBeforeLogin,
    `ERR Protocol error: ${texts.tooLargeBeforeLogin('multibulk')}`,
    true,
  ],
  [texts.isTooLargeBeforeLogin, 'NOHISTORY no rule for unauthenticated', false],
  [texts.isChannelDenied, withDenialCause(CHANNEL_DENIED, 'Muted'), true],
  [texts.isChannelDenied, texts.commandDenied('channel', 'xtrim'), false],
  [texts.isCommandDenied, texts.commandDenied('ann', 'xtrim'), true],
  [texts.isCommandDenied, "NOPERM this user has no permissions to run the 'publish' command", true],
  [texts.isCommandDenied, CHANNEL_DENIED, false],
  [texts.isCutOff, texts.cutOff('logins'), true],
  [texts.isCutOff, 'TRYAGAIN issuer keys are temporarily unavailable', false],
  [texts.isNoSuchClient, texts.NO_SUCH_CLIENT_ID, true],
  [lacksPosition, `ERR ${texts.unknownCommandText('xposition')}`, true],
  [lacksPosition, 'ERR unknown command `XPOSITION`, with args beginning with: ', true],
  [lacksPosition, `ERR ${texts.unknownCommandText('XREVRANGE')}`, false],
])('%o reads %s as %o', (read, line, result) => {
  expect(read(line)).toEqual(result)
})
