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
  ['problemIn', ['for is required', 'for'], 'is required'],
  ['withoutBatchIndex', ['messages[12]: denied'], 'denied'],
  ['withoutBatchIndex', ['unknown: messages[0]: lost'], 'unknown: lost'],
  ['isTooLargeBeforeLogin', ['ERR Protocol error: unauthenticated multibulk length'], true],
  ['isTooLargeBeforeLogin', ['ERR Protocol error: unauthenticated bulk length'], true],
  ['isTooLargeBeforeLogin', ['NOHISTORY no rule for unauthenticated'], false],
  ['isChannelDenied', ['NOPERM No permissions to access a channel: "a". To allow it'], true],
  ['isChannelDenied', ["NOPERM User channel has no permissions to run the 'xtrim' command"], false],
  ['isCommandDenied', ["NOPERM User ann has no permissions to run the 'xtrim' command"], true],
  ['isCommandDenied', ["NOPERM this user has no permissions to run the 'publish' command"], true],
  ['isCommandDenied', ['NOPERM No permissions to access a channel'], false],
  [
    'isCutOff',
    [
      'TRYAGAIN this gateway is disconnected from the upstream and rejects logins until revocations are synced',
    ],
    true,
  ],
  ['isCutOff', ['TRYAGAIN issuer keys are temporarily unavailable'], false],
  ['isUpstreamProblem', ['upstream: this gateway is still syncing users and revocations'], true],
  ['isUpstreamProblem', ['no keys for issuer default: not loaded yet'], false],
])('%s reads %j of a released server', (reader, args, result) => {
  expect(texts[reader](...args)).toBe(result)
})
