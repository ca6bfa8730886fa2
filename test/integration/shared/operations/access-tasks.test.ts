import { expect, test } from 'vitest'
import {
  ban,
  closeChannel,
  mute,
  removeMember,
  signOut,
  undo,
} from '../../../../shared/operations/access-tasks.ts'
import { NOW, tokenFor } from '../../../support/token/tokens.ts'
import { closeOf, revocable } from '../../../unit/access/token/revoke/support.ts'

const ROOM = 'room:*'
const beforeMs = NOW * 1000

function bed() {
  const { server, admin, session, token } = revocable()
  /** What a token may do in a channel: `r`ead, `w`rite, or it is `out`. */
  const access = async (sub, iat, channel = ROOM) => {
    const client = await session(undefined, { sub, iat, exp: iat + 86_400 }).catch(() => undefined)
    if (!client) return 'out'
    const may = (...words) => !client.send(...words).startsWith('-')
    return (may('SUBSCRIBE', channel) ? 'r' : '') + (may('PUBLISH', channel, 'x') ? 'w' : '')
  }
  /** For a token from before the task, and for a new one. */
  const both = async (sub) => [
    await access(sub, NOW),
    await access(sub, server.clock.wallMs() / 1000),
  ]
  return { server, admin, token, access, both }
}

test.each([
  [signOut('42'), ['out', 'rw'], ['out', 'rw']],
  [signOut('jwt:42', { beforeMs }), ['out', 'rw'], ['out', 'rw']],
  [ban('jwt:42', { reason: 'DRYRUN', message: 'a b' }), ['out', 'out'], ['out', 'out']],
  [ban('42', { seconds: 3600 }), ['out', 'out'], ['out', 'rw']],
  [removeMember(ROOM, 'jwt:42', { beforeMs }), ['', 'rw'], ['', 'rw']],
  [mute(ROOM, '42', { seconds: 3600 }), ['r', 'r'], ['rw', 'rw']],
  [mute(ROOM, 'jwt:42'), ['r', 'r'], ['r', 'r']],
  [ban('42', { dryRun: true }), ['rw', 'rw'], ['rw', 'rw']],
  [ban('jwt:jwt:42'), ['rw', 'rw'], ['rw', 'rw']],
])('%j leaves old and new tokens %j, and after an hour %j', async (task, during, after) => {
  const { server, admin, both } = bed()
  expect(await admin.sendAndWait(...task)).not.toMatch(/^-/)
  server.clock.advance(3_599_000)
  expect(await both('42')).toEqual(during)
  expect(await both('43')).toEqual(['rw', 'rw'])
  server.clock.advance(2_000)
  expect(await both('42')).toEqual(after)
  server.clock.advance(86_399_000 - 3_601_000)
  expect(await both('42')).toEqual(after)
})

test.each([[closeChannel(ROOM)], [mute(ROOM, '42')], [removeMember(ROOM, '42', { beforeMs })]])(
  '%j takes the channel literally, and can be undone',
  async (task) => {
    const { admin, access } = bed()
    await admin.sendAndWait(...task)
    expect(await access('42', NOW)).not.toContain('w')
    expect(await access('42', NOW, 'room:7')).toBe('rw')
    await admin.sendAndWait(...undo(1))
    expect(await access('42', NOW)).toBe('rw')
  },
)

test('a timed ban lists its end, and that of the older tokens', async () => {
  const { admin, token } = bed()
  await admin.sendAndWait(...ban('42', { seconds: 3600 }))
  const listed = await token('REVOCATIONS')
  expect(listed).toContain(`hard-until\r\n:${beforeMs + 3_600_000}\r\n`)
  expect(listed).toContain(`expires\r\n:${beforeMs + 86_405_000}\r\n`)
})

test('a muted user gets the message at each publish, and a banned one at each login', async () => {
  const { server, admin, session } = revocable()
  const muted = await session()
  await admin.sendAndWait(...mute('room', '42', { message: 'Calm\r\ndown' }))
  expect(muted.send('PUBLISH', 'room', 'x')).toBe(
    '-NOPERM No permissions to access a channel: Calm  down\r\n',
  )
  await admin.sendAndWait(...ban('42', { message: 'No spam' }))
  const banned = server.connect({ transport: 'websocket', token: tokenFor({}) })
  await banned.settled()
  banned.read()
  expect(closeOf(banned)).toEqual({ code: 4403, reason: 'revoked||No spam' })
})
