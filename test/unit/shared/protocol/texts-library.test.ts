import { expect, test } from 'vitest'
import * as texts from '../../../../shared/protocol/texts-library.ts'

test.each([
  [texts.argumentText('for', 'is required'), 'for is required'],
  [texts.withBatchIndex(3, 'denied'), 'messages[3]: denied'],
  [texts.TOO_MANY_CONNECTIONS, 'ERR too many connections of this user'],
  [texts.TOO_MANY_UNAUTHENTICATED, 'too many unauthenticated connections'],
  [texts.CHANNEL_DENIED, 'NOPERM No permissions to access a channel'],
])('released peers read %s', (text, released) => {
  expect(text).toBe(released)
})

test.each([
  [texts.problemIn, ['for is required', 'for'], 'is required'],
  [texts.withoutBatchIndex, ['messages[12]: denied'], 'denied'],
  [texts.withoutBatchIndex, ['unknown: messages[0]: lost'], 'unknown: lost'],
  [texts.isTooLargeBeforeLogin, ['ERR Protocol error: unauthenticated multibulk length'], true],
  [texts.isTooLargeBeforeLogin, ['ERR Protocol error: unauthenticated bulk length'], true],
  [texts.isTooLargeBeforeLogin, ['NOHISTORY no rule for unauthenticated'], false],
  [texts.isChannelDenied, ['NOPERM No permissions to access a channel: "a". To allow it'], true],
  [
    texts.isChannelDenied,
    ["NOPERM User channel has no permissions to run the 'xtrim' command"],
    false,
  ],
  [texts.isCommandDenied, ["NOPERM User ann has no permissions to run the 'xtrim' command"], true],
  [
    texts.isCommandDenied,
    ["NOPERM this user has no permissions to run the 'publish' command"],
    true,
  ],
  [texts.isCommandDenied, ['NOPERM No permissions to access a channel'], false],
  [
    texts.isCutOff,
    [
      'TRYAGAIN this gateway is disconnected from the upstream and rejects logins until revocations are synced',
    ],
    true,
  ],
  [texts.isCutOff, ['TRYAGAIN issuer keys are temporarily unavailable'], false],
  [
    texts.isUpstreamProblem,
    ['upstream: this gateway is still syncing users and revocations'],
    true,
  ],
  [texts.isUpstreamProblem, ['no keys for issuer default: not loaded yet'], false],
])('%o reads %j of a released server', (reader, args, result) => {
  expect(reader(...args)).toBe(result)
})
