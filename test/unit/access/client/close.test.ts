import { describe, expect, test } from 'vitest'
import { CLOSE_CODES, parseCloseReason } from '../../../../shared/protocol/close-codes.ts'
import {
  CLOSE_NAMES,
  CLOSES,
  closeWith,
  type CloseCause,
} from '../../../../server/access/client/close.ts'

const ALL: readonly CloseCause[] = Object.values(CLOSES)

describe('The table of closes', () => {
  test.each([
    ['quit', 'quit', 'flush', undefined],
    ['peerClosed', 'peer-closed', 'drop', undefined],
    ['peerEnded', 'peer-closed', 'flush', undefined],
    ['idle', 'idle', 'drop', undefined],
    ['killed', 'killed', 'drop', undefined],
    ['shutdown', 'shutdown', 'drop', undefined],
    ['queryBuffer', 'query-buffer', 'drop', undefined],
    ['crossProtocol', 'cross-protocol', 'drop', undefined],
    ['pingFlood', 'ping-flood', 'drop', 1008],
    ['badFrame', 'bad-frame', 'drop', undefined],
    ['upstreamGap', 'upstream-gap', 'flush', 1013],
    ['protocolError', 'protocol-error', 'flush', 4400],
    ['notLoggedIn', 'unauthorized', 'flush', 4401],
    ['invalidToken', 'unauthorized', 'flush', 4401],
    ['tokenExpired', 'unauthorized', 'flush', 4401],
    ['permissionsChanged', 'permissions-changed', 'drop', 4403],
    ['userDeleted', 'permissions-changed', 'drop', 4403],
    ['tokenRevoked', 'revoked', 'flush', 4403],
    ['sessionRevoked', 'revoked', 'drop', 4403],
    ['keyRemoved', 'revoked', 'drop', 4403],
    ['issuerChanged', 'revoked', 'drop', 4403],
    ['subjectDisabled', 'forbidden', 'flush', 4403],
    ['authTimeout', 'auth-timeout', 'flush', 4408],
    ['requestTooLarge', 'too-large', 'flush', 4413],
    ['messageTooLarge', 'too-large', 'drop', 4413],
    ['backlogTooLarge', 'too-large', 'flush', 4413],
    ['tooFast', 'rate-limited', 'flush', 4429],
    ['tooManyConnections', 'rate-limited', 'flush', 4429],
    ['outputLimit', 'slow-consumer', 'drop', 4450],
    ['noPong', 'slow-consumer', 'drop', 4450],
    ['evicted', 'slow-consumer', 'drop', 4450],
    ['serverError', 'server-error', 'drop', 4500],
    ['draining', 'draining', 'flush', 4503],
  ] as const)('%s counts as %s, and the queue is handled by %s', (key, name, output, code) => {
    const cause: CloseCause = CLOSES[key]
    expect([cause.name, cause.output]).toEqual([name, output])
    expect(cause.close?.code).toBe(code)
  })

  test.each(Object.values(CLOSES).filter((cause) => 'text' in cause))(
    'a browser can read the name and the whole text of $close.reason',
    ({ name, text, close }) => {
      expect(parseCloseReason(close.reason)).toMatchObject({ name, text })
    },
  )

  // Released bindings show any other text to the user, as a moderator's message.
  test.each([
    ['tokenRevoked', 'token revoked'],
    ['sessionRevoked', ''],
    ['permissionsChanged', 'permissions changed'],
    ['userDeleted', 'the user was deleted'],
    ['keyRemoved', 'token signing key removed'],
    ['issuerChanged', 'token issuer changed'],
  ] as const)('%s has the text that the bindings recognize', (key, text) => {
    expect(CLOSES[key].text).toBe(text)
  })

  test('uses each name that browsers know', () => {
    const used = new Set(ALL.map(({ name }) => name))
    expect(CLOSE_CODES.filter(({ name }) => !used.has(name))).toEqual([])
  })

  test('sends what is queued before each close that promises a browser that nothing is missing', () => {
    const promised = new Set(['unauthorized', 'auth-timeout', 'draining', 'unavailable'])
    const broken = ALL.filter(({ name, output }) => promised.has(name) && output === 'drop')
    expect(broken).toEqual([])
  })
})

test('The labels of the metric are the names of the table, those with a code first', () => {
  expect(CLOSE_NAMES).toEqual([
    ...CLOSE_CODES.map(({ name }) => name),
    'quit',
    'peer-closed',
    'idle',
    'killed',
    'shutdown',
    'query-buffer',
    'cross-protocol',
    'ping-flood',
    'bad-frame',
    'upstream-gap',
  ])
})

describe('A close with details', () => {
  test('has a text of its own, and the hint when to come back', () => {
    const cause = closeWith(CLOSES.outputLimit, { text: 'reads too slowly', retryMs: 5_000 })
    expect(cause).toMatchObject({
      name: 'slow-consumer',
      output: 'drop',
      close: { code: 4450, reason: 'slow-consumer|5000|reads too slowly' },
    })
  })

  test('keeps the text of the table where it gets none', () => {
    const { close } = closeWith(CLOSES.draining, { retryMs: 700 })
    expect(parseCloseReason(close.reason)).toEqual({
      name: 'draining',
      retryMs: 700,
      text: CLOSES.draining.text,
    })
  })
})
