import { expect, test } from 'vitest'
import { CHANNEL_DENIED } from '../../../../../shared/protocol/texts.ts'
import type { ConnectionState, Denial } from '../../../../../web/client/types.ts'
import {
  denialText,
  loginText,
  publishText,
  TEXTS,
} from '../../../../../web/bindings/store/error-text.ts'

const stateOf = (status: string, name = '', text = '') =>
  ({ status, cause: { name, text } }) as ConnectionState

test.each([
  ['NOPERM', undefined, TEXTS.noAccess],
  ['LOST', 'channel revoked', TEXTS.noAccess],
  ['NOPERM', 'NO spam: bye', 'NO spam: bye'],
  ['NOHISTORY', undefined, TEXTS.unavailable],
])('the denial %s with the reason %s reads %j', (code, reason, text) => {
  expect(denialText({ code, reason } as Denial)).toBe(text)
})

test.each([
  ['denied', 'revoked', 'Banned', 'Banned'],
  ['waiting', 'revoked', 'Banned', 'Banned'],
  ['denied', 'revoked', 'token revoked', TEXTS.noAccess],
  ['waiting', 'revoked', 'token revoked', undefined],
  ['denied', 'unauthorized', 'invalid token', TEXTS.noConnection],
  ['waiting', 'lost', '', undefined],
  ['idle', 'disconnected', '', undefined],
])('the state %s (%s, %j) reads %j', (status, name, detail, text) => {
  expect(loginText(stateOf(status, name, detail))).toBe(text)
})

test.each<[object, string, ConnectionState?]>([
  [{ prefix: 'NOPERM', message: CHANNEL_DENIED + ': Muted: spam' }, 'Muted: spam'],
  [
    { prefix: 'NOPERM', message: CHANNEL_DENIED + ': the token has an unknown role: "x"' },
    TEXTS.readOnly,
  ],
  [{ prefix: 'REJECTED', message: 'REJECTED' }, TEXTS.rejected],
  [{ code: 'ERR_LIMIT' }, TEXTS.tooLong],
  [{ code: 'ERR_LOST' }, TEXTS.tooFast, stateOf('waiting', 'rate-limited')],
  [{ code: 'ERR_TIMEOUT', mayBePublished: true }, TEXTS.unconfirmed],
  [{ code: 'ERR_TIMEOUT', mayBePublished: false }, TEXTS.failed],
  [{ code: 'ERR_NOT_ONLINE' }, TEXTS.signedOut, stateOf('idle', 'signed-out')],
])('the publish error %j reads %j', (error, text, state = { status: 'online' }) => {
  expect(publishText(error, state)).toBe(text)
})
